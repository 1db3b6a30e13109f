// SPDX-License-Identifier: Apache-2.0
#include "tests/system/backup/workload.h"

#include "base/base64.h"
#include "tests/support/eventually.h"

#include <ranges>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace backup_test {

namespace {

constexpr int kKeys = 20;
constexpr int kFirstSteps = 300;

// The config of each consumer of ORDERS. Some of those with one replica will be on a different server
// than the stream's leader.
const std::map<std::string, std::string> kReaders = {{"ALL", "{}"},
                                                     {"ONE_A", R"({"num_replicas":1})"},
                                                     {"ONE_B", R"({"num_replicas":1})"},
                                                     {"ONE_C", R"({"num_replicas":1})"},
                                                     {"THREE", R"({"num_replicas":3})"}};

base::Json get_message(AccountClient& client, const std::string& stream, const base::Json& which) {
  base::Json response;
  support::eventually(stream + " responds", [&] {
    response = client.api("STREAM.MSG.GET." + stream, which.dump());
    return response["message"].is_object() || response["error"]["code"].integer() == 404;
  });
  return response["message"];
}

std::string data_of(const base::Json& message) {
  const auto data = base::from_base64(message["data"].text());
  return data ? *data : "";
}

}  // namespace

Workload::Workload(const net::ConnectSettings& settings, unsigned seed)
    : client_(settings), random_(seed) {
  client_.add_stream("ORDERS", R"({"num_replicas":3})");
  client_.add_stream("COPY", R"({"subjects":[],"mirror":{"name":"ORDERS"}})");
  client_.add_stream("LOGS");
  client_.add_stream("QUEUE", R"({"num_replicas":3,"retention":"workqueue"})");
  client_.add_stream("BUCKET", R"({"num_replicas":3,"max_msgs_per_subject":1,"discard":"new"})");
  for (const auto& [name, config] : kReaders)
    client_.add_consumer("ORDERS", name, config);
  client_.add_consumer("QUEUE", "WORKER");

  for (int key = 0; key < kKeys; ++key) {
    publish("BUCKET", std::to_string(key));
    publish("LOGS", "first");
  }
  for (int step = 0; step < kFirstSteps; ++step)
    take_random_step();
  for (const std::uint64_t sequence : {1U, 5U, 6U}) {
    REQUIRE(
        client_.api("STREAM.MSG.DELETE.LOGS", fmt::format(R"({{"seq":{}}})", sequence))["success"]
            .boolean());
    stored_["LOGS"][sequence] = {};
  }
}

void Workload::publish(const std::string& stream, const std::string& token) {
  Message message{stream + "." + token, std::string(1 + random_() % 2000, '\0')};
  for (auto& byte : message.data)
    byte = static_cast<char>(random_());
  if (const auto sequence = client_.publish(message.subject, message.data))
    stored_[stream][sequence] = std::move(message);
}

void Workload::take_random_step() {
  const auto work = [&](const std::string& stream, const std::string& consumer) {
    const auto sequence = client_.work(stream, consumer);
    acked_[consumer] = std::max(acked_[consumer], sequence);
    if (stream == "QUEUE") stored_[stream].erase(sequence);
  };
  switch (random_() % 8) {
    case 0:
      return publish("LOGS", "line");
    case 1:
      return publish("BUCKET", std::to_string(random_() % kKeys));
    case 2:
      publish("QUEUE", "job");
      return publish("QUEUE", "job");
    case 3:
      return work("QUEUE", "WORKER");
    case 4:
    case 5:
      // This consumer keeps up, so that it acks messages that a snapshot no longer gets.
      publish("ORDERS", std::to_string(random_() % 10));
      return work("ORDERS", "ALL");
    default: {
      const auto skipped = static_cast<std::ptrdiff_t>(random_() % kReaders.size());
      return work("ORDERS", std::next(kReaders.begin(), skipped)->first);
    }
  }
}

void Workload::start() {
  for (const auto& [name, config] : kReaders)
    acked_at_start_[name] =
        client_.info("ORDERS", name)["ack_floor"]["stream_seq"].unsigned_integer();
  for (const auto& [stream, messages] : stored_)
    last_seq_at_start_[stream] = messages.empty() ? 0 : messages.rbegin()->first;
  thread_ = std::jthread([this](const std::stop_token& stop) {
    while (!stop.stop_requested())
      take_random_step();
  });
}

void Workload::stop() {
  thread_ = {};
}

void Workload::check(AccountClient& client, const std::vector<backup::SavedStream>& saved) const {
  CHECK(saved.size() == 5);
  for (const auto& stream : saved) {
    const auto& name = stream.id.name;
    CAPTURE(name);
    if (name != "COPY") CHECK(stream.state.last_seq >= last_seq_at_start_.at(name));
    name == "BUCKET" ? check_keys(client, stream) : check_messages(client, stream);
    CHECK(stream.ack_floors.size() == (name == "ORDERS" ? kReaders.size() : name == "QUEUE"));
    check_consumers(client, stream);
  }
}

void Workload::check_messages(AccountClient& client, const backup::SavedStream& saved) const {
  const auto& name = saved.id.name;
  for (const auto& [sequence, expected] : stored_.at(name == "COPY" ? "ORDERS" : name)) {
    if (sequence > saved.state.last_seq) break;
    CAPTURE(sequence);
    const auto message = get_message(client, name, base::Json::object({{"seq", sequence}}));
    REQUIRE(message["subject"].text() == expected.subject);
    REQUIRE((data_of(message) == expected.data));
  }
}

// Each key must have the value that it had at the manifest's last sequence, or a later one.
void Workload::check_keys(AccountClient& client, const backup::SavedStream& saved) const {
  const auto& history = stored_.at("BUCKET");
  std::map<std::string, std::uint64_t> revisions;
  for (const auto& [sequence, message] : history) {
    if (sequence <= saved.state.last_seq) revisions[message.subject] = sequence;
  }
  CHECK(revisions.size() == kKeys);
  for (const auto& [key, revision] : revisions) {
    CAPTURE(key);
    const auto message = get_message(client, "BUCKET", base::Json::object({{"last_by_subj", key}}));
    const auto sequence = message["seq"].unsigned_integer();
    REQUIRE(sequence >= revision);
    if (history.contains(sequence)) CHECK((data_of(message) == history.at(sequence).data));
  }
}

void Workload::check_consumers(AccountClient& client, const backup::SavedStream& saved) const {
  const auto last_seq = client.info(saved.id.name)["state"]["last_seq"].unsigned_integer();
  for (const auto& [name, floor] : saved.ack_floors) {
    CAPTURE(name);
    const auto info = client.info(saved.id.name, name);
    const auto restored = info["ack_floor"]["stream_seq"].unsigned_integer();
    CHECK(restored >= floor.stream_seq);
    CHECK(restored <= acked_.at(name));
    CHECK(info["delivered"]["stream_seq"].unsigned_integer() <= last_seq);
    if (acked_at_start_.contains(name)) CHECK(floor.stream_seq >= acked_at_start_.at(name));
  }
}

}  // namespace backup_test
