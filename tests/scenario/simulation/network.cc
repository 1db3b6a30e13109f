// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/socket.h"
#include "rules/behavior.h"
#include "tests/scenario/simulation/responses.h"
#include "tests/scenario/simulation/simulation.h"

#include <algorithm>

#include <sys/socket.h>

namespace simulation {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// All servers share one address, except those in Pods.
Result<Host*> listener_of(World& world, const plan::Address& address) {
  if (!world.reaches(nullptr)) return Error(ErrorCode::timeout, "killed");
  for (auto& [name, host] : world.hosts) {
    if (!host.server || !std::ranges::contains(host.server->process.listens, address.port))
      continue;
    if (!host.ip.empty() && address.host != host.ip && !address.host.starts_with(name + "."))
      continue;
    if (host.is_unreachable) return Error(ErrorCode::timeout, "no route to host");
    return &host;
  }
  return Error(ErrorCode::refused, "connection refused");
}

bool is_stalled(const World& world, const Host& host) {
  return host.stalled_until > world.clock.now();
}

// Waits for a stalled server.
bool responds_within(World& world, const Host& host, base::nanoseconds timeout) {
  if (is_stalled(world, host))
    world.clock.wait(std::min(timeout, host.stalled_until - world.clock.now()),
                     base::wait_context().stop);
  return (host.is_up() || world.is_recovering_store(host)) && !is_stalled(world, host);
}

// Responds like a web server with directory listings.
net::HttpResponse serve_file(const fs::path& path) {
  if (!fs::exists(path)) return {.status = 404};
  if (!fs::is_directory(path)) return {.status = 200, .body = base::read_or_empty(path)};
  std::string index;
  for (const auto& entry : fs::directory_iterator(path))
    index += "<a href=\"" + entry.path().filename().string() + "/\">\n";
  return {.status = 200, .body = index};
}

// Supports requests and advisories. Whatever depends on the delivery of messages is a system test.
class Connection final : public net::NatsConnection {
 public:
  Connection(World& world, const Host& host, net::ConnectionEvents events)
      : world_(world), host_(host), id_(host.server->id), events_(std::move(events)) {
    ++world_.opened_connections;
    world_.max_open_connections = std::max(world_.max_open_connections, ++world_.open_connections);
  }

  ~Connection() override {
    --world_.open_connections;
    world_.advisory_handlers.erase(this);
  }

  Result<std::vector<net::Message>> request_many(const std::string& subject,
                                                 std::string_view data,
                                                 std::size_t max_responses,
                                                 base::nanoseconds timeout) override {
    std::vector<net::Message> messages;
    if (!world_.reaches(&host_) || !host_.server || host_.server->id != id_) {
      events_.closed();
      return Error(ErrorCode::io, "request to " + subject + ": Connection Closed");
    }
    if (host_.server->is_in_lame_duck_mode) events_.lame_duck();
    if (!responds_within(world_, host_, timeout)) return messages;
    for (const auto& response : respond(subject, data.empty() ? Json() : *Json::parse(data))) {
      if (!response.is_null() && messages.size() < max_responses)
        messages.push_back({subject, {}, response.dump()});
    }
    if (messages.size() < max_responses) world_.clock.wait(timeout, base::wait_context().stop);
    return messages;
  }

  Result<void> publish(const std::string& subject,
                       std::string_view,
                       const std::string&,
                       const net::Headers&) override {
    return unsupported(subject);
  }

  Result<void> subscribe(const std::string& subject,
                         const std::string&,
                         std::function<void(const net::Message&)> handler) override {
    if (subject != "$JS.EVENT.ADVISORY.API") return unsupported(subject);
    world_.advisory_handlers[this] = std::move(handler);
    return {};
  }

  Result<void> flush(base::nanoseconds) override { return {}; }

  std::string server() const override { return host_.name; }

  std::string server_id() const override { return id_; }

  void drain(base::nanoseconds) override {}

  void close() override {}

 private:
  Error unsupported(const std::string& subject) {
    return {ErrorCode::io,
            world_.violations.emplace_back("the simulation does not know " + subject)};
  }

  std::vector<Json> respond(const std::string& subject, const Json& request) {
    constexpr std::string_view kJetStream = "$JS.API.";
    if (subject.starts_with(kJetStream))
      return {call_jetstream(world_, subject.substr(kJetStream.size()), request)};
    std::vector<Json> responses;
    const auto tokens = base::split(subject, '.');
    if (!subject.starts_with("$SYS.REQ.SERVER.") || tokens.size() != 5) {
      static_cast<void>(unsupported(subject));
      return responses;
    }
    for (const auto& [name, host] : world_.hosts) {
      const bool is_linked = &host == &host_ || (host.is_in_cluster() && host_.is_in_cluster());
      if (!is_linked || is_stalled(world_, host) || request["server_name"].text(name) != name ||
          (tokens[3] != "PING" && tokens[3] != host.server->id))
        continue;
      const auto& varz = host.server->varz;
      if ((tokens[4] == "KICK" || tokens[4] == "LDM") &&
          !rules::Behavior("kick-request").is_in(varz.version))
        continue;
      auto response = Json::object({{"server",
                                     Json::object({{"id", varz.server_id},
                                                   {"name", varz.server_name},
                                                   {"cluster", varz.cluster.name},
                                                   {"ver", varz.version}})}});
      if (tokens[4] == "KICK") {
        kick(host, request["cid"].unsigned_integer());
      } else {
        response.set("data", monitor(world_, host, base::lower(tokens[4]), request));
      }
      responses.push_back(std::move(response));
    }
    return responses;
  }

  void kick(const Host& host, std::uint64_t cid) {
    ++world_.changes;
    ++world_.kicks[world_.clock.now().time_since_epoch() / 1s];
    if (const auto client = host.server->clients.find(cid); client != host.server->clients.end())
      world_.disconnect(*client->second, "Kicked");
  }

  World& world_;
  const Host& host_;
  const std::string id_;
  const net::ConnectionEvents events_;
};

}  // namespace

Result<base::Descriptor> Simulation::dial(const plan::Address& address, base::nanoseconds timeout) {
  const auto* host = TRY(listener_of(world, address));
  std::array<int, 2> ends{};
  ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data());
  base::Descriptor near(ends[0]);
  const base::Descriptor far(ends[1]);
  if (!is_stalled(world, *host)) {
    auto info = monitor(world, *host, "varz", {});
    info.set("cluster", host->server->varz.cluster.name);
    info.set("jetstream", world.has_jetstream(host->name));
    auto line = Json::object();
    for (const auto* key : {"server_id",
                            "server_name",
                            "version",
                            "host",
                            "port",
                            "auth_required",
                            "max_payload",
                            "jetstream",
                            "cluster",
                            "connect_urls"}) {
      if (const auto* value = info.find(key)) line.set(key, *value);
    }
    TRY(net::send_all(*far, "INFO " + line.dump() + "\r\n", net::deadline_in(timeout)));
  }
  return near;
}

net::HttpResponse Simulation::request(const plan::Address& server,
                                      const net::HttpRequest& request) {
  using Failure = net::HttpResponse::Failure;
  if (server.host == "mirror.example") return serve_file("mirror" + request.path);
  if (server.host == "scripted.example") return scripted_server(request);
  const auto host = listener_of(world, server);
  if (!host)
    return {host.error().code == ErrorCode::refused ? Failure::refused : Failure::unreachable,
            0,
            host.error().what};
  if (!responds_within(world, **host, request.timeout)) return {Failure::lost};
  auto options = Json::object();
  for (const auto& pair : base::split(request.path.substr(request.path.find('?') + 1), '&'))
    options.set(pair.substr(0, pair.find('=')), pair.substr(pair.find('=') + 1));
  const auto response =
      monitor(world, **host, request.path.substr(1, request.path.find('?') - 1), options);
  if (request.path.starts_with("/jsz") && (*host)->jsz_time > 0s)
    world.clock.wait((*host)->jsz_time, base::wait_context().stop);
  return {.status = response.is_null() ? 404 : 200, .body = response.dump()};
}

Result<std::unique_ptr<net::NatsConnection>> Simulation::connect(
    const net::ConnectSettings& settings) {
  for (const auto& url : settings.servers) {
    const auto parsed = *nats::Url::parse(url);
    const auto host = listener_of(world, {parsed.host, parsed.port});
    if (!host || is_stalled(world, **host)) continue;
    const auto password = settings.generated.password +
                          std::string(base::trim(base::read_or_empty(settings.auth.password.file)));
    if (!accepts_login((*host)->server->config, settings.auth.user, password))
      return Error(ErrorCode::refused,
                   url + ": credentials were rejected (Authentication Violation)");
    return std::unique_ptr<net::NatsConnection>(
        std::make_unique<Connection>(world, **host, settings.events));
  }
  return Error(ErrorCode::io, "no server available for connection");
}

std::vector<net::Listener> Simulation::listeners() {
  std::vector<net::Listener> all;
  for (const int port : world.foreign_ports)
    all.push_back({"127.0.0.1", port});
  for (const auto& [name, host] : world.hosts) {
    for (const int port : host.server ? host.server->process.listens : std::vector<int>())
      all.push_back({"127.0.0.1", port});
  }
  return all;
}

}  // namespace simulation
