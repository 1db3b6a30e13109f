// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/application.h"

#include "base/process.h"
#include "tests/support/eventually.h"

#include <algorithm>
#include <stdexcept>

#include <fmt/format.h>

namespace setups {

namespace {

using base::Json;
using support::eventually;

constexpr std::chrono::seconds kTimeout(5);

bool respond_on(net::NatsConnection& connection, const std::string& subject) {
  const auto respond = [&connection](const net::Message& request) {
    (void)connection.publish(request.reply, "ok");
  };
  return connection.subscribe(subject, {}, respond) && connection.flush(kTimeout);
}

}  // namespace

Application::Application(std::vector<plan::Address> servers, plan::Auth auth)
    : servers_(std::move(servers)), auth_(std::move(auth)) {
  net::ConnectSettings settings;
  for (const auto& server : servers_)
    settings.servers.push_back(net::client_url(server));
  settings.name = "orders";
  settings.auth = auth_;
  settings.events.reconnected = [this] { ++reconnects_; };
  eventually("the application has connected", [&] {
    if (auto opened = net::NatsConnection::open(settings)) service_ = *std::move(opened);
    return service_ && respond_on(*service_, "service");
  });
  eventually("the servers have formed a cluster", [&] { return is_served_everywhere(); });
}

void Application::create_stream() {
  const auto config = fmt::format(R"({{"name":"ORDERS","subjects":["orders"],"num_replicas":{}}})",
                                  servers_.size());
  eventually("the stream exists",
             [&] { return request("$JS.API.STREAM.CREATE.ORDERS", config)["config"].is_object(); });
  eventually("the stream has stored messages", [&] {
    stored_ = request("orders", "an order")["seq"].integer();
    return stored_ >= 3;
  });
  eventually("the replicas are current", [&] {
    const auto cluster = request("$JS.API.STREAM.INFO.ORDERS")["cluster"];
    const auto is_current = [](const Json& replica) { return replica["current"].boolean(); };
    return std::ranges::count_if(cluster["replicas"].items(), is_current) + 1 ==
           std::ssize(servers_);
  });
}

void Application::verify(const std::string& version) const {
  for (const auto& info : infos()) {
    if (info["version"].text() == version) continue;
    throw std::runtime_error(fmt::format(
        "{} runs {}, not {}", info["server_name"].text(), info["version"].text(), version));
  }
  eventually("the application is served through every server",
             [&] { return is_served_everywhere(); });
  if (stored_ == 0) return;
  eventually("the stream has all its messages and replicas", [&] {
    const auto stream = request("$JS.API.STREAM.INFO.ORDERS");
    return stream["state"]["messages"].integer() == stored_ &&
           stream["config"]["num_replicas"].integer() == std::ssize(servers_);
  });
}

std::vector<Json> Application::infos() const {
  std::vector<Json> infos;
  for (const auto& [host, port] : servers_) {
    // The server sends INFO before TLS and authentication.
    const auto line = base::run_command(
        {{"bash", "-c", fmt::format("head -n 1 </dev/tcp/{}/{} | cut -c 6-", host, port)}});
    const auto info = Json::parse(line ? line->output : "");
    if (!info) throw std::runtime_error(fmt::format("{} port {} does not respond", host, port));
    infos.push_back(*info);
  }
  return infos;
}

// A message crosses at most one route, so this also proves that the mesh is full.
bool Application::is_served_everywhere() const {
  std::vector<std::unique_ptr<net::NatsConnection>> clients;
  std::vector<std::string> subjects = {"service"};
  for (const auto& server : servers_) {
    net::ConnectSettings settings;
    settings.servers = {net::client_url(server)};
    settings.auth = auth_;
    auto client = net::NatsConnection::open(settings);
    subjects.push_back(fmt::format("client.{}", clients.size()));
    if (!client || !respond_on(**client, subjects.back())) return false;
    clients.push_back(*std::move(client));
  }
  for (const auto& client : clients) {
    for (const auto& subject : subjects) {
      if (!client->request(subject, "", kTimeout)) return false;
    }
  }
  return true;
}

Json Application::request(const std::string& subject, const std::string& payload) const {
  const auto response = service_->request(subject, payload, kTimeout);
  const auto json = Json::parse(response ? response->data : "");
  return json ? *json : Json();
}

}  // namespace setups
