// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/message_trace.h"

#include <doctest/doctest.h>

using namespace broker;

namespace {

std::string headers(const std::string& lines) {
  return "NATS/1.0\r\n" + lines + "\r\n";
}

const std::string kSampled =
    headers("TraceParent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\r\n");

std::shared_ptr<ConnectionHandle> connection(ConnectionHandle::Kind kind, bool traces = true) {
  auto made = std::make_shared<ConnectionHandle>(kind, 0, 7, "label", 1);
  made->supports_tracing = traces;
  return made;
}

}  // namespace

TEST_SUITE("broker: message traces") {
  TEST_CASE("headers select the trace destination and trace-only delivery") {
    const auto options =
        parse_trace_options(headers("Nats-Trace-Dest: story\r\nNats-Trace-Only: ON\r\n"), {}, 0);
    REQUIRE(options);
    CHECK(options->to == "story");
    CHECK(options->only);
    CHECK_FALSE(parse_trace_options(headers("Nats-Trace-Dest: story\r\n"), {}, 0)->only);
    CHECK_FALSE(parse_trace_options(headers("Nats-Trace-Dest: trace disabled\r\n"), {}, 0));
    CHECK_FALSE(parse_trace_options(headers("Nats-Trace-Only: true\r\n"), {}, 0));
    CHECK_FALSE(parse_trace_options(headers("A: b\r\n"), {}, 0));
  }

  TEST_CASE("every trace header is detected, and most other messages are skipped early") {
    CHECK(may_have_trace_header(headers("A: b\r\nNats-Trace-Dest: story\r\n")));
    CHECK(may_have_trace_header("NATS/1.0 503\r\nNats-Trace-Dest: story\r\n\r\n"));
    CHECK(may_have_trace_header(kSampled));
    CHECK(may_have_trace_header(headers("A: b\r\nTRACEPARENT: 00-a-b-01\r\n")));
    CHECK_FALSE(may_have_trace_header(headers("A: b\r\nNats-Msg-Id: trace\r\n")));
    CHECK_FALSE(may_have_trace_header(headers("Trace: 0123456789abcdef\r\n")));
    CHECK_FALSE(may_have_trace_header(headers("")));
    CHECK_FALSE(may_have_trace_header(""));
  }

  TEST_CASE("a sampled traceparent is traced if the account has a destination") {
    const TraceRules a_third{"parents", 33};
    CHECK_FALSE(parse_trace_options(kSampled, {}, 0));
    CHECK(parse_trace_options(kSampled, a_third, 32)->to == "parents");
    CHECK(parse_trace_options(kSampled, a_third, 33)->to.empty());  // nor do other servers trace it
    CHECK_FALSE(parse_trace_options(headers("traceparent: 00-a-b-00\r\n"), a_third, 0));
    CHECK_FALSE(parse_trace_options(headers("traceparent: nonsense\r\n"), a_third, 0));
  }

  TEST_CASE("each next hop is numbered, and traces end at older servers") {
    const std::string body = headers("Nats-Trace-Dest: s\r\nNats-Trace-Hop: 2\r\n");
    const OutgoingMessage arrived{.subject = "a", .body = body, .header_bytes = body.size()};
    const auto route = connection(ConnectionHandle::Kind::route);
    MessageTrace trace({"s"}, *route, "$G", arrived);
    OutgoingMessage sent = arrived;
    MessageBody reported;
    CHECK(trace.forwarded(*route, sent, reported));
    CHECK(find_header(sent.body, kTraceHopHeader) == "2.1");
    CHECK(trace.forwarded(*connection(ConnectionHandle::Kind::leaf, false), sent, reported));
    const auto report = trace.report();
    CHECK(report["hops"].integer() == 2);
    CHECK(report["events"].items()[1]["hop"].text() == "2.1");
    CHECK(report["events"].items()[2]["error"].text().starts_with("Message delivered but"));
    MessageTrace only({"s", true}, *route, "$G", arrived);
    CHECK_FALSE(only.forwarded(*connection(ConnectionHandle::Kind::leaf, false), sent, reported));
  }
}
