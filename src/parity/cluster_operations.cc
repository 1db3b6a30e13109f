// SPDX-License-Identifier: Apache-2.0
#include "parity/operation.h"
#include "parity/test_stream.h"
#include "probe/test_message.h"

#include <fmt/format.h>

// Operations that follow the real cluster: its kinds of streams, and the leader changes of an upgrade.
namespace parity {

namespace {

using base::Json;

// A duplicate with an expected sequence has two reasons for its rejection, and which one a server gives
// depends on its release and on the stream's replicas. Source: server/stream.go, processJetStreamMsg.
probe::Write without_conditions(probe::Write write) {
  for (auto& message : write.messages) {
    std::erase_if(message.headers,
                  [](const auto& header) { return header.first.starts_with("Nats-Expected-"); });
  }
  return write;
}

void use_kind(Exercise& test, const StreamKind& kind) {
  constexpr std::uint64_t kCount = 12;
  auto config = kind.consumer;
  if (!config.find("durable_name")) config.set("durable_name", "");
  if (config.find("filter_subject")) config.set("filter_subject", "*");
  TestStream stream(test, kind.stream);
  TestConsumer consumer(stream, config);

  const probe::LoadWrites writes(stream.config());
  for (std::uint64_t number = 1; number <= kCount; ++number)
    test.record("publish", stream.write(writes.plain_write(number, probe::kMinMessageSize)));
  test.record("duplicate",
              stream.write(without_conditions(writes.duplicate(kCount, probe::kMinMessageSize))));
  test.record("conflicting write", stream.write(writes.conflict(kCount, probe::kMinMessageSize)));

  const auto messages = consumer.fetch(kCount);
  test.record("deliveries", show(messages));
  if (config["ack_policy"].text() != "none") consumer.ack(messages);
  test.record("consumer's state", consumer.state("{'floor':12,'unacked':0}"));
  const bool keeps_messages = kind.stream["retention"].text("limits") == "limits";
  test.record("stream's state",
              stream.state(keeps_messages ? "{'messages':12}" : "{'messages':0}"));
}

template <class Asset>
void move_leader(Exercise& test, Asset& asset, int server) {
  const auto wanted = TestCluster::server_name(server);
  const auto preferred = json(fmt::format("{{'placement':{{'preferred':'{}'}}}}", wanted));
  test.wait_until([&] {
    const auto group = asset.call("INFO")["cluster"];
    const auto leader = group["leader"].text();
    const auto is_current = [](const Json& peer) { return peer["current"].boolean(); };
    if (leader == wanted || leader.empty() ||
        !std::ranges::all_of(group["replicas"].items(), is_current))
      return leader == wanted;
    const auto elections = test.receiver().subscribe(asset.election_subject());
    test.sync_with(leader);
    if (asset.call("LEADER.STEPDOWN", preferred).find("error")) return false;
    if (!test.receiver().poll(elections, test.election_time())) test.fail(kNoLeader);
    test.receiver().unsubscribe(elections);
    return false;
  });
  if (test.has_failed()) test.record("change of the leader", "");
  test.sync_with(wanted);
}

// Each leader continues with what it has replicated from the other version.
void leader_changes(Exercise& test) {
  constexpr int kNewServer = 0;
  constexpr int kOldServer = 2;
  test.allow(test.election_time());
  TestStream stream(test);
  TestConsumer consumer(stream);
  std::size_t count = 0;
  for (const int server : {kOldServer, kNewServer, kOldServer}) {
    move_leader(test, stream, server);
    move_leader(test, consumer, server);
    if (count > 0) {
      test.record("replicated messages", stream.contents());
      test.record("replicated acks", consumer.state(fmt::format("{{'floor':{}}}", count)));
      test.record("replicated ID",
                  stream.publish("b", "", {{"Nats-Msg-Id", std::to_string(count)}}));
    }
    stream.fill(5);
    count += 6;
    test.record("publish",
                stream.publish("b",
                               large_payload(20'000),
                               {{"Nats-Msg-Id", std::to_string(count)},
                                {"Nats-Expected-Last-Sequence", std::to_string(count - 1)}}));
    const auto messages = consumer.fetch(6);
    test.record("deliveries", show(messages));
    consumer.ack(messages);
    test.record("acks", consumer.state(fmt::format("{{'floor':{},'unacked':0}}", count)));
  }
}

// "a replicated workqueue stream in file storage, and a push consumer (ack policy explicit)"
std::string describe(const StreamKind& kind) {
  return fmt::format("{} {} stream in {} storage, and a {} consumer (ack policy {})",
                     kind.stream["num_replicas"].integer() > 1 ? "a replicated" : "an R1",
                     kind.stream["retention"].text("limits"),
                     kind.stream["storage"].text("file"),
                     kind.consumer.find("deliver_subject") ? "push" : "pull",
                     kind.consumer["ack_policy"].text());
}

}  // namespace

Operations cluster_operations(const Usage& usage) {
  // Before API level 1, a leader cannot be asked for a particular successor.
  Operations all = {{"leader-changes", Spread::mixed_stream, leader_changes, 1, true}};
  for (const auto& kind : usage.kinds) {
    all.push_back({.name = "stream-kinds",
                   .spread = Spread::one_stream,
                   .run = [kind](Exercise& test) { use_kind(test, kind); },
                   .variant = "with " + describe(kind)});
  }
  return all;
}

}  // namespace parity
