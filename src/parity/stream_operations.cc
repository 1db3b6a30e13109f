// SPDX-License-Identifier: Apache-2.0
#include "parity/operation.h"
#include "parity/test_stream.h"
#include "probe/test_message.h"

#include <fmt/format.h>

// Operations that write to streams and read them without a consumer.
namespace parity {

namespace {

using base::Json;

std::string with_subject(const char* key, const std::string& subject, const char* more = "") {
  return fmt::format("{{'{}':'{}'{}}}", key, subject, more);
}

void stream_publish(Exercise& test) {
  TestStream stream(test);
  test.record("acks", stream.fill(110, {"a", "b", "c.d"}));
  test.record("ack of an empty message", stream.publish("a", ""));
  test.record("ack of a message with headers",
              stream.publish("b", "text", {{"Tag", "b"}, {"Tag", "a"}}));
  test.sender().publish(stream.subject("c"), "without a reply subject");
  test.record("ack after a plain publish", stream.publish("a", "last"));
  test.record("state", stream.state());
  for (const int sequence : {1, 110, 111, 112, 113, 999})
    test.record("get by sequence", stream.get(Json::object({{"seq", sequence}})));
  for (const auto* suffix : {"b", "c.*", "none"})
    test.record("get by subject",
                stream.get(json(with_subject("last_by_subj", stream.subject(suffix)))));
  test.record("get of the next message",
              stream.get(json(with_subject("next_by_subj", stream.subject("c.d"), ",'seq':4"))));
  const auto info =
      stream.call("INFO", json(with_subject("subjects_filter", stream.subject("c.>"))));
  test.record("messages by subject", info["state"]["subjects"].dump());

  TestConsumer reader(stream, json("{'ack_policy':'none','num_replicas':1}"));
  test.record("stored messages", show(reader.fetch(114)));
}

void deduplication(Exercise& test) {
  TestStream stream(test);
  for (int round = 0; round < 2; ++round) {
    for (int id = 0; id < 6; ++id) {
      test.record(round == 0 ? "new ID" : "repeated ID",
                  stream.publish(round == 0 || id < 3 ? "a" : "b",
                                 std::to_string(round),
                                 {{"Nats-Msg-Id", fmt::format("id-{}", id)}}));
    }
  }
  test.record("similar ID", stream.publish("a", "0", {{"Nats-Msg-Id", "ID-1"}}));
  test.record("stored messages", stream.contents());
}

void duplicate_window(Exercise& test) {
  TestStream stream(test, json("{'duplicate_window':250000000}"));
  stream.publish("a", "", {{"Nats-Msg-Id", "1"}});
  std::string ack;
  test.wait_until([&] {
    ack = stream.publish("a", "", {{"Nats-Msg-Id", "1"}});
    return !ack.contains("duplicate");
  });
  test.record("ID after the window", ack);
}

void expected_sequences(Exercise& test) {
  TestStream stream(test);
  stream.fill(3, {"a", "b"});
  const auto expect = [&](const char* step, const char* suffix, const net::Headers& headers) {
    test.record(step, stream.publish(suffix, "", headers));
  };
  for (const auto* sequence : {"2", "9", "0", "3", "3"})
    expect("last sequence", "a", {{"Nats-Expected-Last-Sequence", sequence}});
  for (const auto* sequence : {"0", "1", "4", "2", "2", "5"})
    expect("last sequence of a subject", "b", {{"Nats-Expected-Last-Subject-Sequence", sequence}});
  for (const auto* sequence : {"1", "0", "0"})
    expect("new subject", "c", {{"Nats-Expected-Last-Subject-Sequence", sequence}});
  for (const auto& name : {std::string("OTHER"), stream.name()})
    expect("stream", "a", {{"Nats-Expected-Stream", name}});
  expect("last message ID", "a", {{"Nats-Msg-Id", "x"}});
  // A replicated stream does not answer a wrong ID. Source: seen with 2.15.4.
  if (test.layout().replicas == 1)
    expect("last message ID", "a", {{"Nats-Expected-Last-Msg-Id", "y"}});
  expect("last message ID", "a", {{"Nats-Expected-Last-Msg-Id", "x"}});
  test.record("state", stream.state());
}

// Of several writers that expect the same sequence, only one may succeed.
void competing_writes(Exercise& test) {
  TestStream stream(test);
  for (int round = 0; round < 5; ++round) {
    const auto inbox = test.sender().new_inbox();
    for (int writer = 0; writer < 4; ++writer) {
      test.sender().publish(stream.subject("lock"),
                            "",
                            inbox,
                            {{"Nats-Expected-Last-Subject-Sequence", std::to_string(round)}});
    }
    const auto acks = test.sender().next(inbox, 4);
    const auto winners =
        std::ranges::count_if(acks, [](const Message& ack) { return !ack.data.contains("error"); });
    test.record("successful writers", std::to_string(winners));
  }
  test.record("state", stream.state());
}

void direct_gets(Exercise& test) {
  TestStream stream(test, json("{'allow_direct':true}"));
  stream.fill(6, {"a", "b"});
  stream.publish("c", "text", {{"Tag", "1"}});
  // Any replica may answer, and the last message reaches a follower later.
  test.wait_until([&] { return stream.direct_get("{'seq':7}").status.empty(); });
  for (const auto* query : {"{'seq':1}", "{'seq':4}", "{'seq':7}", "{'seq':99}"})
    test.record("get by sequence", show(stream.direct_get(query)));
  for (const auto* suffix : {"a", "b", "none"}) {
    test.record("get by subject", show(stream.direct_get("", suffix)));
    test.record("get by subject",
                show(stream.direct_get(with_subject("last_by_subj", stream.subject(suffix)))));
  }
  test.record(
      "get of the next message",
      show(stream.direct_get(with_subject("next_by_subj", stream.subject("b"), ",'seq':3"))));
}

void batch_gets(Exercise& test) {
  TestStream stream(test, json("{'allow_direct':true}"));
  stream.fill(9, {"a", "b", "c"});
  stream.direct_get("{'seq':1}");
  const auto get = [&](const char* step, const std::string& query, std::size_t count) {
    const auto inbox = test.receiver().new_inbox();
    test.receiver().publish("$JS.API.DIRECT.GET." + stream.name(), json(query).dump(), inbox);
    test.record(step, show(test.receiver().next(inbox, count + 1)));  // with the end of the batch
  };
  get("batch", "{'seq':2,'batch':4}", 4);
  get("batch of a subject",
      with_subject("next_by_subj", stream.subject("b"), ",'seq':1,'batch':9"),
      3);
  get("last of each subject", fmt::format("{{'multi_last':['{}']}}", stream.subject("*")), 3);
}

void large_messages(Exercise& test) {
  TestStream stream(test);
  TestConsumer consumer(stream, json("{'num_replicas':1}"));
  const auto largest = test.layout().replicas == 1 ? test.cluster().usage().max_payload : 200'000;
  for (const std::size_t size : {std::size_t{5000}, std::size_t{131'072}, largest}) {
    test.record(fmt::format("ack for {} bytes", size), stream.publish("a", large_payload(size)));
    test.record(fmt::format("delivery of {} bytes", size), show(consumer.fetch()));
  }
  test.record("get", stream.get(json("{'seq':2}")));
}

void stream_limits(Exercise& test) {
  TestStream count(test, json("{'max_msgs':5,'max_msgs_per_subject':2,'max_msg_size':100}"));
  count.fill(4, {"a"});
  test.record("limit per subject", count.contents());
  count.fill(6, {"b", "c", "d"});
  test.record("message limit", count.contents());
  test.record("message above the size limit", count.publish("a", large_payload(101)));
  test.record("lower limit", count.update(json("{'max_msgs':2}")));
  test.record("lower limit", count.state("{'messages':2}"));
  test.record("byte limit", count.update(json("{'max_msgs':-1,'max_bytes':200}")));
  count.fill(6, {"e", "f", "g"});
  test.record("byte limit", count.state());
}

void discard_new(Exercise& test) {
  TestStream stream(test,
                    json("{'discard':'new','max_msgs':3,'max_msgs_per_subject':1,"
                         "'discard_new_per_subject':true}"));
  for (const auto* suffix : {"a", "a", "b", "c", "d"})
    test.record("acks", stream.publish(suffix, suffix));
  test.record("stored messages", stream.contents());
}

void max_age(Exercise& test) {
  TestStream stream(test, json("{'max_age':300000000}"));
  TestStream lasting(test, json("{'max_age':600000000000}"), "B");
  lasting.fill(2);
  stream.fill(3);
  test.allow(std::chrono::seconds(1));
  test.record("expired messages", stream.state("{'messages':0}"));
  test.record("messages that have not expired", lasting.state());
}

void purges(Exercise& test) {
  TestStream stream(test);
  stream.fill(15, {"a", "b", "c"});
  const auto purge = [&](const char* step, const std::string& query) {
    test.record(step, show_response(stream.call("PURGE", json(query)), {"purged"}));
    test.record(step, stream.state());
  };
  for (const auto* query : {"{'seq':5,'no_erase':true}", "{'seq':8}", "{'seq':5}"})
    test.record("message deletion", show_response(stream.call("MSG.DELETE", json(query))));
  test.record("deleted message", stream.get(json("{'seq':5}")));
  purge("purge up to a sequence", "{'seq':3}");
  purge("purge of a subject", with_subject("filter", stream.subject("a")));
  purge("purge that keeps some of a subject",
        with_subject("filter", stream.subject("c"), ",'keep':2"));
  test.record("remaining messages", stream.contents());
  purge("purge that keeps some", "{'keep':1}");
  purge("full purge", "");
  test.record("publish after a purge", stream.publish("a", ""));
}

void rollups(Exercise& test) {
  TestStream stream(test, json("{'allow_rollup_hdrs':true}"));
  stream.fill(6, {"a", "b"});
  test.record("rollup of a subject", stream.publish("a", "sum", {{"Nats-Rollup", "sub"}}));
  test.record("rollup of a subject", stream.state("{'messages':4}"));
  test.record("rollup of a subject", stream.contents());
  test.record("rollup of the stream", stream.publish("b", "sum", {{"Nats-Rollup", "all"}}));
  test.record("rollup of the stream", stream.state("{'messages':1}"));
}

void stream_management(Exercise& test) {
  TestStream stream(test, json("{'deny_delete':true,'deny_purge':true}"));
  auto& client = test.sender();
  stream.fill(2);
  test.record("denied deletion", show_response(stream.call("MSG.DELETE", json("{'seq':1}"))));
  test.record("denied purge", show_response(stream.call("PURGE")));
  test.record("denied rollup", stream.publish("a", "", {{"Nats-Rollup", "sub"}}));
  test.record("repeated creation", show_response(stream.call("CREATE", stream.config())));
  auto other = stream.config();
  other.set("max_msgs", 7);
  test.record("conflicting creation", show_response(stream.call("CREATE", other)));
  const auto by_subject = json(with_subject("subject", stream.subject("a")));
  test.record("lookup by subject",
              call_api(client, {"STREAM.NAMES", by_subject})["streams"].dump());

  const auto added = "added" + stream.name();
  test.record("new subject",
              stream.update(Json::object({{"subjects", std::vector{stream.subject(">"), added}}})));
  test.record("new subject", client.request(added, "").status);
  test.record("sealing", stream.update(json("{'sealed':true}")));
  test.record("sealing", stream.publish("a", ""));
  test.record("state", stream.state());
  test.record("deletion", show_response(stream.call("DELETE")));
  test.record("deletion", stream.state("{'error':'error 10059'}"));
}

void republish(Exercise& test) {
  const auto queue = test.receiver().subscribe("again." + test.subject(">"));
  TestStream stream(
      test,
      json(fmt::format("{{'republish':{{'src':'{0}','dest':'again.{0}'}}}}", test.subject("a.>"))));
  stream.fill(18, {"a.x", "b", "a.y"});
  stream.publish("a.x", "text", {{"Tag", "1"}});
  test.record("messages", show(test.receiver().next(queue, 13)));
}

void stream_settings(Exercise& test) {
  TestStream stream(
      test,
      json(fmt::format("{{'first_seq':100,'metadata':{{'owner':'a'}},'compression':'s2',"
                       "'subject_transform':{{'src':'{}','dest':'{}'}}}}",
                       test.subject("*.*"),
                       test.subject("{{wildcard(2)}}.{{wildcard(1)}}"))));
  test.record("first sequence", stream.fill(3, {"a.b", "c", "d.e"}));
  test.record("transformed subjects", stream.contents());
  test.record("metadata", stream.call("INFO")["config"]["metadata"]["owner"].dump());
}

// The settings and requests of the client libraries. Source: ADR-8.
void buckets(Exercise& test) {
  TestStream bucket(test,
                    json(fmt::format("{{'subjects':['$KV.{}.>'],'max_msgs_per_subject':3,"
                                     "'discard':'new','allow_rollup_hdrs':true,"
                                     "'deny_delete':true,'allow_direct':true}}",
                                     test.id())));
  const auto ordered = [](const char* policy) {
    return json(
        fmt::format("{{'durable_name':'','deliver_subject':'push','ack_policy':'none',"
                    "'deliver_policy':'{}','filter_subject':'>','num_replicas':1,"
                    "'mem_storage':true,'flow_control':true,'max_deliver':1,"
                    "'idle_heartbeat':60000000000}}",
                    policy));
  };
  const auto revision = [](const char* number) {
    return net::Headers{{"Nats-Expected-Last-Subject-Sequence", number}};
  };
  test.record("puts", bucket.fill(8, {"a", "b"}));
  test.record("create of an existing key", bucket.publish("a", "x", revision("0")));
  test.record("update of an old revision", bucket.publish("a", "x", revision("5")));
  test.record("history", show(TestConsumer(bucket, ordered("all")).next(6)));

  TestConsumer watcher(bucket, ordered("last_per_subject"));
  test.record("initial values of a watch", show(watcher.next(2)));
  bucket.publish("c", "new");
  bucket.publish("a", "", {{"KV-Operation", "DEL"}});
  bucket.publish("b", "", {{"KV-Operation", "PURGE"}, {"Nats-Rollup", "sub"}});
  test.record("updates of a watch", show(watcher.next(3)));
  test.record("state", bucket.state("{'messages':5}"));
  test.wait_until([&] { return bucket.direct_get("{'seq':11}").status.empty(); });
  for (const auto* key : {"a", "b", "c", "missing"})
    test.record("get", show(bucket.direct_get("", key)));
  test.record("create of a deleted key", bucket.publish("a", "x", revision("10")));
}

void message_ttl(Exercise& test) {
  TestStream stream(test, json("{'allow_msg_ttl':true,'subject_delete_marker_ttl':1000000000}"));
  TestConsumer consumer(stream, json("{'ack_policy':'none','num_replicas':1}"));
  test.record("acks", stream.publish("short", "", {{"Nats-TTL", "1s"}}));
  test.record("acks", stream.publish("long", "", {{"Nats-TTL", "1h"}}));
  test.record("invalid TTL", stream.publish("a", "", {{"Nats-TTL", "soon"}}));
  consumer.pull("{'batch':3}");
  test.allow(std::chrono::seconds(2));
  test.record("messages and the marker", show(consumer.next(3)));
  test.record("expired message", stream.get(json("{'seq':1}")));
  test.record("message that has not expired", stream.get(json("{'seq':2}")));
}

void write_batches(Exercise& test, const char* setting) {
  TestStream stream(test, Json::object({{setting, true}}));
  const probe::LoadWrites writes(stream.config());
  for (const std::uint64_t number : {0U, 4U, 8U})
    test.record("ack", stream.write(writes.write(number, probe::kMinMessageSize, {})));
  test.record("stored messages", stream.contents());
  if (!stream.config()["allow_atomic"].boolean()) return;

  auto failing = writes.write(12, probe::kMinMessageSize, {});
  failing.messages.back().headers.emplace_back("Nats-Expected-Last-Subject-Sequence", "99");
  test.record("batch with a failed condition", stream.write(failing));
  test.record("batch with a failed condition", stream.state());
}

void counters(Exercise& test) {
  TestStream stream(test, json("{'allow_msg_counter':true}"));
  for (const auto* increment : {"+1", "+41", "-50", "x"})
    test.record("increment", stream.publish("a", "", {{"Nats-Incr", increment}}));
  test.record("increment of a second counter", stream.publish("b", "", {{"Nats-Incr", "+2"}}));
  test.record("value", stream.get(json(with_subject("last_by_subj", stream.subject("a")))));
}

void schedules(Exercise& test) {
  TestStream stream(test, json("{'allow_msg_schedules':true,'allow_rollup_hdrs':true}"));
  TestConsumer consumer(stream, json("{'filter_subject':'due','num_replicas':1}"));
  const auto schedule = [&](const char* suffix, const char* time) {
    return stream.publish(
        suffix, suffix, {{"Nats-Schedule", time}, {"Nats-Schedule-Target", stream.subject("due")}});
  };
  test.record("acks", schedule("future", "@at 2200-01-01T00:00:00Z"));
  test.record("acks", schedule("past", "@at 2020-01-01T00:00:00Z"));
  test.allow(std::chrono::seconds(1));
  test.record("scheduled message", show(consumer.fetch()));
  test.record("state", stream.state("{'messages':2}"));
}

}  // namespace

Operations stream_operations() {
  using enum Spread;
  return {
      {"stream-publish", all_streams, stream_publish},
      {"deduplication", all_stores, deduplication},
      {"duplicate-window", one_stream, duplicate_window, 0, true},
      {"expected-sequences", all_stores, expected_sequences},
      {"competing-writes", streams, competing_writes},
      {"direct-gets", all_streams, direct_gets},
      {"large-stream-messages", streams, large_messages},
      {"buckets", all_stores, buckets},
      {"stream-limits", all_stores, stream_limits},
      {"discard-new", streams, discard_new},
      {"max-age", all_stores, max_age, 0, true},
      {"purges", all_stores, purges},
      {"rollups", streams, rollups},
      {"stream-management", streams, stream_management},
      {"republish", streams, republish},
      {"stream-settings", streams, stream_settings},
      {"batch-gets", one_stream, batch_gets, 1},
      {"message-ttl", streams, message_ttl, 1, true},
      {"atomic-batches", streams, [](Exercise& test) { write_batches(test, "allow_atomic"); }, 2},
      {"fast-batches", streams, [](Exercise& test) { write_batches(test, "allow_batched"); }, 4},
      {"counters", streams, counters, 2},
      {"schedules", streams, schedules, 2, true}};
}

}  // namespace parity
