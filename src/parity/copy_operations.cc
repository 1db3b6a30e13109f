// SPDX-License-Identifier: Apache-2.0
#include "parity/operation.h"
#include "parity/test_stream.h"

#include <fmt/format.h>

// Operations of mirrors and sources.
namespace parity {

namespace {

// A copy that misses its first request asks again only after some seconds.
constexpr auto kCopyTime = std::chrono::seconds(1);

void mirrors(Exercise& test) {
  test.allow(kCopyTime);
  // In a cluster, the origin is on the target, so that the layouts pair it with both versions.
  const char* place = test.cluster().size() > 1 ? ",'placement':{'tags':['server:1']}" : "";
  TestStream origin(test, json(fmt::format("{{'num_replicas':1{}}}", place)));
  origin.fill(12, {"a", "b"});
  origin.call("MSG.DELETE", json("{'seq':3}"));
  TestStream whole(test, json(fmt::format("{{'mirror':{{'name':'{}'}}}}", origin.name())), "M");
  // With replicas, a filtered mirror can pause for several seconds. Source: seen with 2.15.4.
  TestStream part(
      test,
      json(fmt::format(
          "{{'num_replicas':1,'mirror':{{'name':'{}','filter_subject':'{}','opt_start_seq':5}}}}",
          origin.name(),
          origin.subject("b"))),
      "F");
  test.record("stored messages", whole.state("{'last':12}"));
  part.state("{'last':12}");
  origin.fill(9, {"a", "b"});
  origin.publish("b", "text", {{"Tag", "1"}, {"Nats-Msg-Id", "1"}});
  test.record("new messages", whole.state("{'last':22}"));
  test.record("new messages", whole.contents());
  test.record("filtered mirror", part.state("{'last':22}"));
  test.record("filtered mirror", part.contents());
}

void sources(Exercise& test) {
  test.allow(kCopyTime);
  const char* place = test.cluster().size() > 1 ? ",'placement':{'tags':['server:2']}" : "";
  TestStream first(test);
  TestStream second(test, json(fmt::format("{{'num_replicas':1{}}}", place)), "B");
  first.fill(6);
  TestStream both(
      test,
      json(fmt::format("{{'sources':[{{'name':'{}'}},{{'name':'{}','filter_subject':'{}'}}]}}",
                       first.name(),
                       second.name(),
                       second.subject("b"))),
      "S");
  test.record("stored messages", both.state("{'messages':6}"));
  second.fill(12, {"a", "b"});
  test.record("messages of a filtered source", both.state("{'messages':12}"));
  first.fill(5);
  first.publish("c", "text", {{"Tag", "1"}});
  test.record("new messages", both.state("{'messages':18}"));
  test.record("contents", both.contents());
}

// A server that does not know `metadata` would ignore the transform too.
void source_transforms(Exercise& test) {
  test.allow(kCopyTime);
  TestStream origin(test);
  origin.fill(6, {"a.x", "b", "a.y"});
  TestStream copy(test,
                  json(fmt::format("{{'metadata':{{'a':'b'}},'sources':[{{'name':'{}',"
                                   "'subject_transforms':[{{'src':'{}','dest':'copy.>'}}]}}]}}",
                                   origin.name(),
                                   origin.subject("a.>"))),
                  "S");
  test.record("state", copy.state("{'messages':4}"));
  test.record("contents", copy.contents());
}

void external_mirrors(Exercise& test) {
  test.allow(kCopyTime);
  TestStream origin(test);
  origin.fill(5);
  TestStream copy(test,
                  json(fmt::format("{{'mirror':{{'name':'{0}','external':"
                                   "{{'api':'app.API','deliver':'copies.{0}'}}}}}}",
                                   origin.name())),
                  "M",
                  &test.connect(test.layout().sender, kPartnerUser));
  test.record("state", copy.state("{'last':5}"));
  test.record("contents", copy.contents());
}

}  // namespace

Operations copy_operations() {
  using enum Spread;
  return {{"mirrors", all_streams, mirrors, 0, true},
          {"sources", streams, sources, 0, true},
          {"source-transforms", one_stream, source_transforms},
          {"external-mirrors", one_stream, external_mirrors}};
}

}  // namespace parity
