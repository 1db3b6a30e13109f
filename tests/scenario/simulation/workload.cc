// SPDX-License-Identifier: Apache-2.0

// The directives for clients, streams and consumers.
#include "base/files.h"
#include "base/text.h"
#include "tests/scenario/simulation/scenario.h"

#include <algorithm>

namespace simulation {

namespace {

bool is_strict(const Host& host) {
  return host.server->binary.defect == "strict" ||
         host.server->config.tags() == std::vector<std::string>{"strict"};
}

// Calls `send` on the schedule in the options `every=1s` and `active=10s/30s`, for as long as `is_running`.
void send_regularly(World& world,
                    const std::vector<std::string>& options,
                    const std::string& default_interval,
                    std::function<bool()> is_running,
                    std::function<void()> send) {
  const auto cycle = base::split(option(options, "active", "1s/1s"), '/');
  world.repeat(*base::parse_duration(option(options, "every", default_interval)),
               [=,
                &world,
                started = world.clock.now(),
                active = *base::parse_duration(cycle.at(0)),
                period = *base::parse_duration(cycle.at(1))] {
                 if (is_running() && (world.clock.now() - started) % period < active) send();
                 return is_running();
               });
}

// `error`: with which every server responds. The leader of the request's stream handles STREAM.INFO alone. The meta
// leader validates all other requests first, and responds only to reject them.
void publish_advisory(World& world, const Client& client, const std::string& request, int error) {
  using base::Json;
  const auto& stream = *std::ranges::find(
      world.jetstream.streams, base::split(request, '.').at(2), &support::FakeStream::name);
  const auto& validator =
      request.starts_with("STREAM.INFO") ? stream.leader : world.jetstream.meta_leader;
  if (validator.empty() || stream.leader.empty() || client.host.empty()) return;
  if (is_strict(world.hosts.at(validator))) error = 10025;
  const auto& leader = error != 0 ? validator : stream.leader;
  auto response = Json::object();
  if (error != 0)
    response.set(
        "error",
        Json::object({{"code", 400}, {"err_code", error}, {"description", "invalid JSON"}}));
  const auto advisory = Json::object(
      {{"timestamp", base::format_time(world.clock.wall())},
       {"server", leader},
       {"client", Json::object({{"name", client.connection.name}, {"kind", "Client"}})},
       {"subject", "$JS.API." + request},
       {"request", "s3cret"},
       {"response", response.dump()}});
  for (const auto& [connection, handler] : world.advisory_handlers)
    handler({{}, {}, advisory.dump()});
}

// Stores a message, and delivers it.
void publish(World& world, support::FakeStream& stream) {
  if (stream.leader.empty()) return;
  const auto& defect = world.hosts.at(stream.leader).server->binary.defect;
  ++world.arrivals[stream.name];
  if (defect == "stores-nothing" || world.broken_publishers.contains(stream.name)) return;
  ++stream.messages;
  ++stream.last;
  stream.last_write = world.clock.wall();
  deliver(world, stream);
}

// Returns false for an unknown directive.
bool change_traffic(World& world,
                    support::FakeStream& stream,
                    const std::vector<std::string>& words) {
  const auto& event = words.at(0);
  if (event == "start-publisher") {
    stream.has_publisher = true;
    send_regularly(
        world,
        words,
        "200ms",
        [&stream] { return stream.has_publisher; },
        [&world, &stream] { publish(world, stream); });
  } else if (event == "break-publisher") {
    world.broken_publishers.insert(stream.name);
  } else if (event == "fix-publisher") {
    world.broken_publishers.erase(stream.name);
  } else if (event == "stop-publisher") {
    stream.has_publisher = false;
  } else if (event == "start-worker" || event == "stop-worker") {
    stream.consumers.at(0).has_pull_request = event == "start-worker";
    world.work.workers[stream.name].pause = *base::parse_duration(option(words, "pause", "0s"));
  } else if (event == "break-worker" || event == "fix-worker") {
    world.work.workers[stream.name].acks = event == "fix-worker";
  } else if (event == "lose-ack") {
    auto& consumer = stream.consumers.at(0);
    --consumer.ack_floor;
    world.clock.after(30s, [&consumer] { consumer.ack_floor = consumer.delivered; });
  } else if (event == "get") {
    ++world.direct_gets[stream.name];
  } else {
    return false;
  }
  return true;
}

}  // namespace

void Scenario::add_client(const Words& words) {
  auto& client = world().clients.emplace_back();
  client.connection = {.kind = std::ranges::contains(words, "leaf") ? "Leafnode" : "Client",
                       .type = option(words, "type", "nats"),
                       .ip = "127.0.0.1",
                       .name = words.at(1),
                       .lang = option(words, "lang", "go"),
                       .version = "1.47.0",
                       .authorized_user = option(words, "user")};
  if (std::ranges::contains(words, "numbered"))
    client.connection.name += std::to_string(world().clients.size());
  if (const auto subject = option(words, "sub"); !subject.empty()) client.subjects = {subject};
  client.queue = option(words, "queue");
  client.connection.account = option(words, "account");
  client.password = option(words, "password");
  if (std::ranges::contains(words, "busy")) client.connection.out_msgs = 1000;
  client.reconnects = !std::ranges::contains(words, "never-reconnects");
  client.reconnect_wait = *base::parse_duration(option(words, "reconnect-wait", "200ms"));
  if (std::ranges::contains(words, "pinned")) client.only_server = option(words, "on");
  const auto is_chosen = [on = option(words, "on")](const auto& host) {
    return on.empty() ? host.second.accepts_clients() : host.first == on;
  };
  world().connect(client, std::ranges::find_if(world().hosts, is_chosen)->second);
  if (!interrupt_) client.connection.start -= 5min;
  if (const auto subject = option(words, "pub"); !subject.empty()) {
    send_regularly(
        world(),
        words,
        "200ms",
        [&client] { return client.reconnects; },
        [this, &client, subject] { publish_core(world(), client, subject); });
  }
  if (const auto request = option(words, "requests"); !request.empty()) {
    send_regularly(
        world(),
        words,
        "1s",
        [&client] { return client.reconnects; },
        [this, &client, request, error = std::stoi(option(words, "error", "0"))] {
          publish_advisory(world(), client, request, error);
        });
  }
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
  if (const auto account = option(words, "account"); !account.empty())
    world().accounts[stream.name] = account;
  if (stream.settings.allow_direct) world().direct_gets[stream.name] = 0;
  if (std::ranges::contains(words, "unhealthy")) world().unhealthy_stream = stream.name;
  const auto removed = std::stoul(option(words, "removed", "0"));
  stream.first += removed;
  stream.last += removed;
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
    publish(world(), *stream);
  } else if (words[0] == "diverge") {
    publish(world(), *stream);
    world().conflicts[{stream->name, option(words, "on")}].insert(stream->last);
  } else if (words[0] == "truncate") {
    stream->ends_at[option(words, "on")] = stream->last / 2;
  } else if (words[0] == "scale") {
    stream->copies = base::split(option(words, "on"), ',');
    replicas_[stream->name] = stream->replicas = static_cast<int>(stream->copies.size());
    if (!std::ranges::contains(stream->copies, stream->leader))
      stream->leader = stream->copies.front();
  } else if (words[0] == "delete" || words[0] == "strand") {
    if (words[0] == "strand") world().stranded_streams.push_back(stream->name);
    streams.erase(stream);
  } else {
    return change_traffic(world(), *stream, words);
  }
  return true;
}

}  // namespace simulation
