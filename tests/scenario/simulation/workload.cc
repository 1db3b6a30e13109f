// SPDX-License-Identifier: Apache-2.0

// The directives for clients, streams and consumers.
#include "base/contains.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/scenario/simulation/scenario.h"

#include <algorithm>

namespace simulation {

void Scenario::add_client(const Words& words) {
  auto& client = world().clients.emplace_back();
  client.connection = {.kind = "Client",
                       .type = "nats",
                       .ip = "127.0.0.1",
                       .name = words.at(1),
                       .lang = option(words, "lang", "go"),
                       .version = "1.47.0",
                       .authorized_user = option(words, "user")};
  if (const auto subject = option(words, "sub"); !subject.empty())
    client.connection.subscriptions_list = {subject};
  client.password = option(words, "password");
  client.reconnects = !base::contains(words, "never-reconnects");
  client.reconnect_wait = *base::parse_duration(option(words, "reconnect-wait", "200ms"));
  if (base::contains(words, "pinned")) client.only_server = option(words, "on");
  world().connect(client, world().hosts.at(option(words, "on")));
  if (!interrupt_) client.connection.start -= 5min;
}

void Scenario::add_stream(const Words& words) {
  const auto created = world().clock.wall() - (journals_.empty() ? 24h : 0h);
  support::FakeStream stream{.name = words.at(1),
                             .copies = base::split(option(words, "on"), ','),
                             .retention = option(words, "retention", "limits"),
                             .storage = option(words, "storage", "file"),
                             .created = base::format_time(created),
                             .last_write = created + 100s};
  stream.leader = stream.copies.front();
  stream.last = stream.messages = std::stoul(option(words, "messages", "100"));
  replicas_[stream.name] = stream.replicas = static_cast<int>(stream.copies.size());
  if (const auto servers = option(words, "truncated"); !servers.empty()) {
    for (const auto& server : base::split(servers, ','))
      stream.ends_at[server] = stream.last / 2;
  }
  if (const auto origin = option(words, "source"); !origin.empty())
    stream.sources = {{.name = origin, .active = 1ms}};
  const auto jsz =
      base::Json::parse(R"({"server_id":"S","account_details":[{"stream_detail":[{"config":)" +
                        option(words, "config", "{}") + "}]}]}");
  stream.settings =
      nats::Jsz::from_json(*jsz)->account_details.front().stream_detail.front().config;
  for (auto* limit : {&stream.settings.max_msgs,
                      &stream.settings.max_bytes,
                      &stream.settings.max_msgs_per_subject}) {
    if (*limit == 0) *limit = -1;
  }
  world().jetstream.streams.push_back(stream);
}

bool Scenario::change_workload(const Words& words) {
  auto& streams = world().jetstream.streams;
  const auto stream = std::ranges::find(streams, words.at(1), &support::FakeStream::name);
  if (words[0] == "client") {
    for (int count = std::stoi(option(words, "count", "1")); count > 0; --count)
      add_client(words);
  } else if (words[0] == "close") {
    for (auto& client : world().clients) {
      if (client.connection.name != words[1]) continue;
      client.reconnects = false;
      if (!client.host.empty()) world().disconnect(client, "Client Closed");
    }
  } else if (words[0] == "stream") {
    if (stream != streams.end()) streams.erase(stream);
    add_stream(words);
  } else if (stream == streams.end()) {
    return false;
  } else if (words[0] == "consumer") {
    stream->consumers.push_back({.name = words.at(2),
                                 .leader = option(words, "on"),
                                 .delivered = 0,
                                 .ack_floor = 0,
                                 .replicas = option(words, "on").empty() ? 0 : 1,
                                 .in_memory = option(words, "storage") == "memory",
                                 .created = stream->created});
  } else if (words[0] == "publish") {
    ++stream->messages;
    ++stream->last;
    stream->last_write = world().clock.wall();
  } else if (words[0] == "truncate") {
    stream->ends_at[option(words, "on")] = stream->last / 2;
  } else if (words[0] == "scale") {
    stream->copies = base::split(option(words, "on"), ',');
    replicas_[stream->name] = stream->replicas = static_cast<int>(stream->copies.size());
  } else if (words[0] == "delete") {
    streams.erase(stream);
  } else {
    return false;
  }
  return true;
}

}  // namespace simulation
