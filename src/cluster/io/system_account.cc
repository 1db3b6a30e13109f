// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/system_account.h"

#include "base/clock.h"
#include "cluster/client_library.h"
#include "cluster/temp_node_access.h"
#include "nats/config_parser.h"
#include "nats/protocol.h"
#include "net/nats_connection.h"
#include "plan/tls_settings.h"
#include "platform/platform.h"

#include <algorithm>
#include <atomic>
#include <mutex>

#include <fmt/format.h>

namespace cluster {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

constexpr auto kConnectTimeout = std::chrono::seconds(2);

struct Link {
  std::string server;
  std::atomic<bool> leaving = false;  // the server is in lame duck mode, or the connection is lost
  std::unique_ptr<net::NatsConnection> connection;
};

ServerIdentity parse_identity(const Json& response) {
  const auto& server = response["server"];
  return {
      server["id"].text(), server["name"].text(), server["cluster"].text(), server["ver"].text()};
}

// Returns the error of a response like {"error":{"code":400,"description":"…"}}.
std::optional<Error> parse_error(const Json& response) {
  const auto* error = response.find("error");
  if (!error || !error->is_object()) return std::nullopt;
  return Error(
      ErrorCode::protocol,
      fmt::format(
          "{} ({})", (*error)["description"].text("unknown error"), (*error)["code"].integer()));
}

std::string serialize(const Json& payload) {
  return payload.is_null() ? "" : payload.dump();
}

}  // namespace

struct SystemAccount::State {
  explicit State(SystemSettings s) : settings(std::move(s)) {}

  const SystemSettings settings;
  std::mutex mutex;
  std::shared_ptr<Link> link;  // this and the following members are protected by mutex
  std::size_t next = 0;
  std::string avoided;

  // Returns the connection, and replaces it if its server is leaving or to be avoided. The old
  // connection is closed when its last request has finished.
  Result<std::shared_ptr<Link>> current() {
    const std::lock_guard lock(mutex);
    if (link && !link->leaving && link->server != avoided) return link;
    Error last(ErrorCode::not_found, "system account: no server available");
    for (std::size_t tries = 0; tries < settings.servers.size(); ++tries) {
      const auto& server = settings.servers[next++ % settings.servers.size()];
      if (server == avoided) continue;
      auto opened = open(server);
      if (opened) return link = *std::move(opened);
      // Rejected credentials are a more useful error than another server's refused connection.
      if (last.code != ErrorCode::refused)
        last = std::move(opened).error().in("the system account");
    }
    // Use the avoided server if no other one is available.
    if (link && !link->leaving) return link;
    if (!std::ranges::contains(settings.servers, avoided)) return last;
    auto opened = open(avoided);
    if (opened) return link = *std::move(opened);
    return last;
  }

  Result<std::shared_ptr<Link>> open(const std::string& server) const {
    auto opened = std::make_shared<Link>();
    opened->server = server;
    net::ConnectSettings connect;
    connect.servers = {server};
    connect.name = kSystemClientName;
    connect.auth = settings.auth;
    if (settings.generated) connect.generated = TRY(settings.generated());
    connect.reconnect = net::ConnectSettings::Reconnect::none;
    connect.timeout = kConnectTimeout;
    // A plain pointer is safe: the link owns the connection, whose destructor waits for its
    // callbacks.
    const auto leave = [opened_link = opened.get()] { opened_link->leaving = true; };
    connect.events = {leave, leave, [] {}, leave};
    opened->connection = TRY(net::NatsConnection::open(connect));
    return opened;
  }
};

base::Result<net::GeneratedCredentials> read_access_credentials(const plan::TempNode& temp) {
  const auto file = temp.config_file();
  const auto read = platform::reader_for(temp.node);
  const auto text = TRY(read(file));
  // The server's user can edit this file, so parse it without access to this host's environment
  // variables or files.
  const auto config = nats::parse_config(text, file, platform::ServerContext().variables(), read);
  const auto* login = config ? config->find("authorization") : nullptr;
  const auto* users = login ? login->find("users") : nullptr;
  for (const auto& user : users ? users->items() : std::vector<nats::ConfigValue>()) {
    const auto* password = user.find("password");
    const auto* name = user.find("user");
    if (!password || !name || name->as_text() != access_user_of(nats::kGlobalAccount)) continue;
    net::GeneratedCredentials generated{.password = password->as_text()};
    if (config->find("tls")) generated.ca_pem = TRY(read(access_certificate_file(temp)));
    return generated;
  }
  return Error(ErrorCode::not_found,
               file.string() + ": this config does not define a user for natsctl");
}

SystemSettings temp_node_settings(const plan::TempNode& temp) {
  return {.servers = {net::client_url(temp.node)},
          .auth = {.user = kAccessUser},
          .generated = [temp] { return read_access_credentials(temp); },
          .temp_node = temp};
}

std::optional<SystemSettings> system_settings(const plan::Plan& plan) {
  if (!plan.system_auth) {
    if (!plan.temp_node || plan.temp_node->use == plan::TempNode::Use::never) return std::nullopt;
    return temp_node_settings(*plan.temp_node);
  }
  SystemSettings settings;
  settings.temp_node = plan.temp_node;
  settings.auth = plan::with_tls_of(*plan.system_auth, plan);
  for (const auto& node : plan.nodes)
    settings.servers.push_back(net::client_url(node));
  if (plan.temp_node) settings.servers.push_back(net::client_url(plan.temp_node->node));
  return settings;
}

SystemAccount::SystemAccount(SystemSettings settings)
    : state_(std::make_unique<State>(std::move(settings))) {}

SystemAccount::~SystemAccount() = default;

Result<void> SystemAccount::verify() {
  auto responses = request_all("VARZ", {}, 1);
  const bool no_responses =
      responses ? responses->empty() : responses.error().code == ErrorCode::not_found;
  if (no_responses) {
    return Error(
        ErrorCode::refused,
        "authenticated, but no server responded to system account requests; specify a user in the "
        "servers' system account with --system-user or --system-creds (`system_auth` in a plan)");
  }
  if (!responses) return std::move(responses).error();
  return {};
}

const SystemSettings& SystemAccount::settings() const {
  return state_->settings;
}

Result<std::string> SystemAccount::connected_server() {
  return TRY(state_->current())->connection->server_id();
}

Result<Json> SystemAccount::request(const std::string& subject,
                                    const Json& payload,
                                    base::nanoseconds timeout) {
  const auto link = TRY(state_->current());
  const auto message = TRY(link->connection->request(subject, serialize(payload), timeout));
  auto response = Json::parse(message.data);
  if (!response) return std::move(response).error().in(subject);
  if (auto error = parse_error(*response)) return std::move(*error).in(subject);
  return response;
}

Result<Json> SystemAccount::request_server(const std::string& id,
                                           const std::string& what,
                                           const Json& payload,
                                           base::nanoseconds timeout) {
  const auto response =
      TRY(request(fmt::format("$SYS.REQ.SERVER.{}.{}", id, what), payload, timeout));
  return response["data"];
}

Result<std::vector<ServerResponse>> SystemAccount::request_all(const std::string& what,
                                                               const Json& payload,
                                                               std::size_t max_responses,
                                                               base::nanoseconds timeout) {
  const auto link = TRY(state_->current());
  const auto subject = "$SYS.REQ.SERVER.PING." + what;
  const auto messages =
      TRY(link->connection->request_many(subject, serialize(payload), max_responses, timeout));
  std::vector<ServerResponse> responses;
  for (const auto& message : messages) {
    const auto response = Json::parse(message.data);
    if (!response || parse_error(*response) || parse_identity(*response).id.empty()) continue;
    responses.push_back({parse_identity(*response), (*response)["data"]});
  }
  return responses;
}

Result<ServerIdentity> SystemAccount::find(const std::string& name, base::nanoseconds timeout) {
  // 2.9 ignores exact_match: every server whose name contains this one responds.
  const auto payload = Json::object({{"server_name", name}, {"exact_match", true}});
  const auto end = base::current_clock().now() + timeout;
  for (std::size_t max_responses = 1;; ++max_responses) {
    const auto left = end - base::current_clock().now();
    if (left <= base::nanoseconds(0)) break;
    const auto responses = TRY(request_all("VARZ", payload, max_responses, left));
    for (const auto& response : responses) {
      if (response.server.name == name) return response.server;
    }
    if (responses.size() < max_responses) break;
  }
  return Error(ErrorCode::not_found,
               fmt::format("no server named '{}' is responding to system account requests", name));
}

void SystemAccount::avoid(const std::string& server) {
  const std::lock_guard lock(state_->mutex);
  state_->avoided = server;
}

}  // namespace cluster
