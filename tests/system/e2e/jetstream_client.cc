// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/jetstream_client.h"

#include "tests/support/eventually.h"

#include <algorithm>
#include <mutex>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace e2e {

using base::Json;

namespace {

// Overrides fields of the config by those of the JSON object `more`, which may be empty.
Json with_changes(Json config, const std::string& more) {
  if (more.empty()) return config;
  const auto changes = Json::parse(more);
  REQUIRE(changes);
  for (const auto& [key, value] : changes->fields())
    config.set(key, value);
  return config;
}

// Returns whether the group of a STREAM.INFO or CONSUMER.INFO has a leader and current replicas.
bool is_replicated(const Json& info) {
  const auto& replicas = info["cluster"]["replicas"].items();
  const auto is_current = [](const Json& replica) { return replica["current"].boolean(); };
  return info["config"].is_object() && std::all_of(replicas.begin(), replicas.end(), is_current) &&
         (replicas.empty() || !info["cluster"]["leader"].text().empty());
}

}  // namespace

JetStreamClient::JetStreamClient(const std::vector<std::string>& urls) {
  net::ConnectSettings settings;
  settings.servers = urls;
  settings.name = "jetstream";
  settings.reconnect = net::ConnectSettings::Reconnect::forever;
  support::eventually("a client of JetStream connects", [&] {
    auto opened = net::NatsConnection::open(settings);
    if (opened) connection_ = *std::move(opened);
    return connection_ != nullptr;
  });
}

Json JetStreamClient::api(const std::string& what, const Json& payload) {
  const auto answer = connection_->request(
      "$JS.API." + what, payload.is_null() ? "" : payload.dump(), std::chrono::seconds(2));
  if (!answer) return {};
  auto json = Json::parse(answer->data);
  return json ? *json : Json();
}

void JetStreamClient::make_stream(const std::string& name, int replicas, const std::string& more) {
  const auto config = Json::parse(fmt::format(
      R"({{"name":"{}","subjects":["{}.>"],"num_replicas":{},"max_consumers":-1,"max_msgs":-1,)"
      R"("max_bytes":-1,"retention":"limits","storage":"file","discard":"old"}})",
      name,
      name,
      replicas));
  REQUIRE(config);
  const auto expected = with_changes(*config, more);
  support::eventually(
      "stream " + name + " is made",
      [&] {
        const auto answer = api("STREAM.CREATE." + name, expected);
        return answer["config"].is_object();
      },
      std::chrono::seconds(40));
  support::eventually("stream " + name + " is replicated",
                      [&] { return is_replicated(api("STREAM.INFO." + name)); });
}

void JetStreamClient::make_consumer(const std::string& stream,
                                    const std::string& name,
                                    const std::string& more) {
  const auto expected = Json::parse(
      fmt::format(R"({{"stream_name":"{}","config":{{"durable_name":"{}","ack_policy":"explicit",)"
                  R"("deliver_policy":"all","ack_wait":300000000000,"replay_policy":"instant"}}}})",
                  stream,
                  name));
  REQUIRE(expected);
  auto request = *expected;
  request.set("config", with_changes(request["config"], more));
  support::eventually("consumer " + name + " is made", [&] {
    return api(fmt::format("CONSUMER.DURABLE.CREATE.{}.{}", stream, name), request)["config"]
        .is_object();
  });
  support::eventually("consumer " + name + " is replicated", [&] {
    return is_replicated(api(fmt::format("CONSUMER.INFO.{}.{}", stream, name)));
  });
}

bool JetStreamClient::publish(const std::string& subject) {
  return publish(subject, std::chrono::seconds(2)) > 0;
}

std::uint64_t JetStreamClient::publish(const std::string& subject, base::nanoseconds timeout) {
  const auto answer = connection_->request(subject, "message", timeout);
  if (!answer) return 0;
  const auto json = Json::parse(answer->data);
  return json ? (*json)["seq"].unsigned_integer() : 0;
}

int JetStreamClient::publish_many(const std::string& subject, int count, std::size_t bytes) {
  const std::string data(bytes, 'x');
  for (int i = 0; i + 1 < count; ++i)
    REQUIRE(connection_->publish(subject, data));
  support::eventually("the last of many messages is taken", [&] { return publish(subject); });
  return count;
}

void JetStreamClient::work(const std::string& stream,
                           const std::string& consumer,
                           int take,
                           int acknowledge) {
  struct Box {
    std::mutex mutex;
    std::vector<std::string> replies;
  };

  auto box = std::make_shared<Box>();
  const std::string inbox = "_work." + stream;
  REQUIRE(connection_->subscribe(inbox, "", [box](const net::Message& message) {
    const std::lock_guard lock(box->mutex);
    if (!message.reply.empty()) box->replies.push_back(message.reply);
  }));
  REQUIRE(connection_->publish(fmt::format("$JS.API.CONSUMER.MSG.NEXT.{}.{}", stream, consumer),
                               fmt::format(R"({{"batch":{},"expires":5000000000}})", take),
                               inbox));
  support::eventually("the messages have arrived", [&] {
    const std::lock_guard lock(box->mutex);
    return box->replies.size() >= static_cast<std::size_t>(take);
  });
  for (std::size_t i = 0; i < static_cast<std::size_t>(acknowledge); ++i)
    REQUIRE(connection_->publish(box->replies[i], "+ACK"));
  support::eventually("what was acknowledged is known", [&] {
    const auto info = api(fmt::format("CONSUMER.INFO.{}.{}", stream, consumer));
    return info["ack_floor"]["stream_seq"].integer() == acknowledge;
  });
}

Traffic::Traffic(const std::vector<std::string>& urls, const std::string& subject) {
  auto client = std::make_shared<JetStreamClient>(urls);
  thread_ = std::jthread([this, client, subject](const std::stop_token& stop) {
    auto confirmed_at = std::chrono::steady_clock::now();
    std::uint64_t last_sequence = 0;
    while (!stop.stop_requested()) {
      const auto sequence = client->publish(subject, std::chrono::milliseconds(500));
      const auto now = std::chrono::steady_clock::now();
      longest_gap_ = std::max(longest_gap_, now - confirmed_at);
      if (sequence > 0) {
        ++taken_;
        if (sequence <= last_sequence) ++reused_sequences_;
        last_sequence = sequence;
        confirmed_at = now;
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(10));  // publish interval
    }
  });
}

int Traffic::finish() {
  thread_.request_stop();
  thread_.join();
  CHECK(reused_sequences_ == 0);
  return taken_;
}

}  // namespace e2e
