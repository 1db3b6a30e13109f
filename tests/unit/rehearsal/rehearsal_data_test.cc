// SPDX-License-Identifier: Apache-2.0
#include "probe/load_writes.h"
#include "probe/test_message.h"
#include "rehearsal/jetstream_contents.h"
#include "rehearsal/stream_copies.h"
#include "rehearsal/stream_ledger.h"

#include <doctest/doctest.h>

using base::Json;
using probe::LoadSubjects;
using rehearsal::JetStreamPage;
using rehearsal::StreamLedger;

namespace {

Json json(std::string_view text) {
  auto parsed = Json::parse(text);
  REQUIRE(parsed);
  return *std::move(parsed);
}

// A stream with messages 1 to 5 and a consumer that acknowledged the first two.
StreamLedger half_read(const std::string& config) {
  StreamLedger ledger(json(config));
  ledger.add_consumer(json(R"({"durable_name":"READER","ack_policy":"explicit"})"));
  for (std::uint64_t i = 1; i <= 5; ++i)
    ledger.stored(i, 10 * i, "orders.new");
  for (std::uint64_t i = 1; i <= 2; ++i) {
    ledger.delivered("READER", i);
    ledger.acknowledged("READER", i);
    ledger.confirmed("READER", i, base::WallTime(std::chrono::minutes(i)));
  }
  return ledger;
}

std::vector<std::uint64_t> expected(const StreamLedger& ledger,
                                    const std::string& state = "{}",
                                    std::chrono::seconds age = {}) {
  std::vector<std::uint64_t> sequences;
  for (const auto& [sequence, number] : ledger.expected(json(state), age)) {
    CHECK(number == 10 * sequence);
    sequences.push_back(sequence);
  }
  return sequences;
}

using Sequences = std::vector<std::uint64_t>;

}  // namespace

TEST_SUITE_BEGIN("rehearsal: data");

TEST_CASE("the load uses the features that a stream allows, and no others") {
  using Kind = probe::Write::Kind;
  const auto kinds = [](const std::string& more) {
    const probe::LoadWrites writes(json(R"({"subjects":["a.*"])" + more + "}"));
    std::set<Kind> found;
    for (std::uint64_t number = 0; number < 20; ++number)
      found.insert(writes.write(number, 32, {}).kind);
    return found;
  };
  CHECK(kinds("") == std::set{Kind::message});
  CHECK(kinds(R"(,"allow_msg_counter":true,"allow_atomic":true)") == std::set{Kind::increment});
  CHECK(kinds(R"(,"allow_msg_ttl":true,"allow_atomic":true,"allow_msg_schedules":true)") ==
        std::set{Kind::message, Kind::expiring, Kind::batch, Kind::scheduled});
}

TEST_CASE("work queue load includes far-future schedules and messages for a filtered source") {
  const rehearsal::StreamModel timers{
      .config = json(
          R"({"name":"TIMERS","subjects":["t.>"],"retention":"workqueue","allow_msg_schedules":true})")};
  const rehearsal::StreamModel due{
      .config = json(R"({"name":"DUE","sources":[{"name":"TIMERS","filter_subject":"t.due"}]})")};
  const auto readers = rehearsal::find_stream_filters(timers, {timers, due});
  const probe::LoadWrites writes(timers.config, readers.filters);
  const auto schedule = writes.write(0, 32, {});
  CHECK(schedule.kind == probe::Write::Kind::message);
  CHECK(schedule.messages[0].headers[0].second.starts_with("@at 1970-01-02"));
  CHECK(writes.subjects().subject(6) == "t.due");
  rehearsal::StreamLedger ledger(timers.config, readers.copied);
  ledger.stored(1, 0, "t.0");
  ledger.stored(2, 6, "t.due");
  CHECK(ledger.expected(json("{}"), {}) == std::map<std::uint64_t, std::uint64_t>{{1, 0}});
}

TEST_CASE("the ledger notices a sequence that was acked for two different messages") {
  rehearsal::StreamLedger ledger(json(R"({"subjects":["a"]})"));
  ledger.stored(1, 10, "a");
  ledger.stored(2, 11, "a");
  ledger.stored(2, 11, "a");
  CHECK(ledger.reused_sequences().empty());
  ledger.stored(2, 12, "a");
  CHECK(ledger.reused_sequences() == std::vector<std::uint64_t>{2});
}

TEST_CASE("the load expects a rejection only from a stream that still has the first message") {
  const auto rejects = [](const std::string& config) {
    const probe::LoadWrites writes(json(config));
    return std::pair(!writes.duplicate(1, 32).messages.empty(),
                     !writes.conflict(1, 32).messages.empty());
  };
  CHECK(rejects(R"({"subjects":["a.*"]})") == std::pair(true, false));
  CHECK(rejects(R"({"subjects":["a.*"],"max_msgs_per_subject":1})") == std::pair(true, true));
  CHECK(rejects(R"({"subjects":["a"],"max_msgs_per_subject":1})") == std::pair(true, false));
  CHECK(rejects(R"({"subjects":["a.*"],"retention":"workqueue"})") == std::pair(false, false));
  CHECK(rejects(R"({"subjects":["a.*"],"duplicate_window":1000000})") == std::pair(false, false));
}

TEST_CASE("a generated message has the requested size, and corruption is detected") {
  for (const std::size_t size : {32U, 100U, 5000U}) {
    auto text = probe::make_message(17, size);
    CHECK(text.size() == size);
    CHECK(probe::number_of(text) == 17);
    text.back() = text.back() == 'A' ? 'B' : 'A';
    CHECK_FALSE(probe::number_of(text));
    text.pop_back();
    CHECK_FALSE(probe::number_of(text));
  }
  CHECK_FALSE(probe::number_of(""));
}

TEST_CASE("a stream must keep every confirmed message that its policies do not remove") {
  CHECK(expected(half_read(R"({"retention":"limits"})")) == Sequences{1, 2, 3, 4, 5});
  CHECK(expected(half_read(R"({"retention":"workqueue"})")) == Sequences{3, 4, 5});
  CHECK(expected(half_read(R"({"retention":"interest"})")) == Sequences{3, 4, 5});
  CHECK(expected(half_read(R"({"max_msgs_per_subject":2})")) == Sequences{4, 5});
}

TEST_CASE("old messages may be missing only if the stream has reached a limit") {
  const auto ledger = half_read(R"({"max_msgs":3,"max_age":60000000000})");
  CHECK(expected(ledger, R"({"messages":3,"first_seq":3})") == Sequences{3, 4, 5});
  CHECK(expected(ledger, R"({"messages":2,"first_seq":4})") == Sequences{1, 2, 3, 4, 5});
  CHECK(expected(ledger, R"({"messages":0,"first_seq":6})", std::chrono::minutes(2)).empty());
}

TEST_CASE("a consumer must keep its position and repeat no confirmed delivery") {
  auto ledger = half_read("{}");
  const auto at = [](int sequence) {
    return std::map<std::string, Json>{
        {"READER", Json::object({{"ack_floor", Json::object({{"stream_seq", sequence}})}})}};
  };
  CHECK(ledger.consumer_violations(at(2)).empty());
  CHECK(ledger.consumer_violations(at(1)).size() == 1);
  CHECK(ledger.consumer_violations({}).size() == 1);
  ledger.delivered("READER", 3);
  ledger.delivered("READER", 3);  // not acknowledged yet, so it may be repeated
  CHECK(ledger.consumer_violations(at(2)).empty());
  ledger.delivered("READER", 2);
  const auto violations = ledger.consumer_violations(at(2));
  REQUIRE(violations.size() == 1);
  CHECK(violations.front().find("redelivered") != std::string::npos);
}

TEST_CASE("a fault permits redelivery only of messages acked during the fault") {
  auto ledger = half_read("{}");
  ledger.delivered("READER", 1);
  ledger.delivered("READER", 2);
  CHECK(ledger.forget_repeats(base::WallTime(std::chrono::seconds(100)),
                              base::WallTime(std::chrono::seconds(130))) == 1);
  CHECK(ledger.consumer_violations({}).front().ends_with("confirmed ack: 1"));
}

TEST_CASE("an election permits redelivery only of messages acked in the last second") {
  auto ledger = half_read("{}");  // 1 and 2 were confirmed a minute apart
  for (const std::uint64_t sequence : {4U, 5U})
    ledger.confirmed("READER", sequence, base::WallTime(std::chrono::minutes(3)));
  for (const std::uint64_t sequence : {1U, 2U, 4U, 5U})
    ledger.delivered("READER", sequence);
  CHECK(ledger.forget_last_acknowledgments() == 2);
  CHECK(ledger.consumer_violations({}).front().ends_with("confirmed ack: 1, 2"));
}

TEST_CASE("generated messages match the subjects of their stream") {
  const LoadSubjects subjects(json(R"({"subjects":["orders.*.new","audit.>"]})"));
  CHECK(subjects.subject(4) == "orders.4.new");
  CHECK(subjects.subject(5) == "audit.5");
  CHECK(LoadSubjects(json(R"({"mirror":{"name":"ORDERS"}})")).empty());
  CHECK(LoadSubjects(json(R"({"subjects":["a"],"no_ack":true})")).empty());
  // Repeated subjects would replace earlier values of a bucket.
  const LoadSubjects bucket(json(R"({"subjects":["$KV.B.>"],"max_msgs_per_subject":1})"));
  CHECK(bucket.subject(0) != bucket.subject(1000));
}

TEST_CASE("recreated streams and consumers omit start sequences and the sealed flag") {
  const auto stream = rehearsal::stream_to_create(
      json(R"({"name":"M","sealed":true,"mirror":{"name":"O","opt_start_seq":900}})"));
  CHECK(stream == json(R"({"name":"M","mirror":{"name":"O"}})"));
  const auto consumer = rehearsal::consumer_to_create(
      json(R"({"deliver_policy":"by_start_sequence","opt_start_seq":900})"));
  CHECK(consumer == json(R"({"deliver_policy":"all"})"));
}

TEST_CASE("a stream is described by its leader, with the consumers of all servers") {
  const auto page =
      [](const std::string& server, const std::string& messages, const std::string& consumer) {
        return JetStreamPage{
            .server_name = server,
            .nodes = {"A", "B"},
            .jsz = json(
                R"({"account_details":[{"name":"APP","id":"APP","stream_detail":[{"name":"ORDERS",)"
                R"("cluster":{"leader":"B"},"config":{"name":"ORDERS"},"state":{"messages":)" +
                messages + R"(,"bytes":9},"consumer_detail":[{"config":{"durable_name":")" +
                consumer + R"("}},{"config":{"name":"ephemeral"}}]}]}]})")};
      };
  const auto streams = rehearsal::merge_streams({page("A", "3", "Z"), page("B", "7", "Y")});
  REQUIRE(streams.size() == 1);
  CHECK(streams.front().title() == "APP/ORDERS");
  CHECK(streams.front().messages == 7);
  REQUIRE(streams.front().consumers.size() == 2);
  CHECK(streams.front().consumers.front()["durable_name"].text() == "Y");
  CHECK(rehearsal::StreamModel::from_json(streams.front().to_json()) == streams.front());
}

TEST_CASE("a stream of a supercluster keeps its cluster and its placement tags") {
  const auto placement = [](bool has_gateways) {
    const auto jsz =
        json(R"({"account_details":[{"id":"APP","stream_detail":[{"name":"ORDERS",)"
             R"("cluster":{"name":"east"},"config":{"placement":{"tags":["ssd"]}}}]}]})");
    return rehearsal::merge_streams({{"A", {"A"}, jsz, has_gateways}}).at(0).config["placement"];
  };
  CHECK(placement(true) == json(R"({"tags":["ssd"],"cluster":"east"})"));
  CHECK(placement(false) == json(R"({"tags":["ssd"]})"));
}

TEST_SUITE_END();
