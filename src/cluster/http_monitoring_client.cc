// SPDX-License-Identifier: Apache-2.0
#include "cluster/http_monitoring_client.h"

#include "net/http_client.h"
#include "platform/platform.h"

#include <fmt/format.h>

namespace cluster {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// A /connz response with 1024 connections has about 1 MiB.
constexpr std::size_t kMaxResponseBytes = 32 * 1024 * 1024;

// Maps an option name of the system account to its HTTP name where they differ. Source: nats-server
// server/monitor.go: JSzOptions, HandleJsz and similar.
std::string http_option_name(MonitoringEndpoint endpoint, const std::string& option) {
  if (option == "accounts" && endpoint == MonitoringEndpoint::gatewayz) return "accs";
  if (option == "consumer") return "consumers";
  if (option == "account") return "acc";
  return option.starts_with("subscriptions") ? "subs" : option;
}

// {"accounts":true,"limit":256} -> "?accounts=1&limit=256"
std::string make_query(MonitoringEndpoint endpoint, const Json& options) {
  std::string query;
  for (const auto& [key, value] : options.fields()) {
    const auto name = http_option_name(endpoint, key);
    const auto text = key == "state"                        ? "closed"
                      : key == "subscriptions_detail"       ? "detail"
                      : value.kind() == Json::Kind::boolean ? (value.boolean() ? "1" : "0")
                      : value.is_text()                     ? value.text()
                                                            : value.dump();
    query += fmt::format("{}{}={}", query.empty() ? '?' : '&', name, text);
  }
  return query;
}

Error make_error(const net::HttpResponse& response,
                 base::nanoseconds timeout,
                 bool is_ephemeral_address) {
  using Failure = net::HttpResponse::Failure;
  switch (response.failure) {
    case Failure::refused:
      return {ErrorCode::refused, "connection refused"};
    case Failure::unreachable:
      return {is_ephemeral_address ? ErrorCode::refused : ErrorCode::timeout,
              "no connection within 1s"};
    case Failure::lost:
      return {ErrorCode::timeout,
              "connected, but no response within " + base::format_duration(timeout)};
    case Failure::too_large:
      return {ErrorCode::protocol, "response larger than 32 MiB, or headers larger than 64 KiB"};
    default:
      return {ErrorCode::io, response.body};
  }
}

Result<net::HttpResponse> get(net::HttpClient& client,
                              const std::string& path,
                              base::nanoseconds timeout,
                              bool is_ephemeral_address) {
  auto response = client.request({.path = path, .timeout = timeout});
  if (response.failure == net::HttpResponse::Failure::none) return response;
  return make_error(response, timeout, is_ephemeral_address);
}

// 2.9 responds with 503 and plain text, later releases with 500 and JSON. Both are valid health
// results.
Json parse_health(const net::HttpResponse& response) {
  if (auto json = Json::parse(response.body); json && json->is_object()) return *std::move(json);
  return Json::object({{"status", response.status == 200 ? "ok" : "unavailable"},
                       {"error", response.body.substr(0, 200)}});
}

}  // namespace

struct HttpMonitoringClient::Connection {
  net::Endpoint endpoint;
  net::HttpClient client;

  explicit Connection(const net::Endpoint& to)
      : endpoint(to),
        client(net::HttpClient::Server{.host = to.port == 0 ? "" : to.host,
                                       .port = to.port,
                                       .socket = to.port == 0 ? to.host : "",
                                       .max_response_bytes = kMaxResponseBytes}) {}
};

HttpMonitoringClient::HttpMonitoringClient(const plan::Address& address,
                                           const plan::ExecutorSpec& executor)
    : route_(address, executor),
      is_ephemeral_address_(platform::traits_of(executor).has_ephemeral_address) {}

HttpMonitoringClient::~HttpMonitoringClient() = default;

Result<void> HttpMonitoringClient::open() {
  const auto endpoint = TRY(route_.open());
  if (!connection_ || !(connection_->endpoint == endpoint))
    connection_ = std::make_unique<Connection>(endpoint);
  return {};
}

Result<Json> HttpMonitoringClient::request(MonitoringEndpoint endpoint,
                                           const Json& options,
                                           base::nanoseconds timeout) {
  TRY(open());
  const std::string path = std::string("/") + endpoint_name(endpoint);
  const auto target = path + make_query(endpoint, options);
  const auto started = std::chrono::steady_clock::now();
  auto result = get(connection_->client, target, timeout, is_ephemeral_address_);
  // The server may have closed a connection kept from an earlier poll, which says nothing about its
  // state. Retry on a new connection.
  const bool may_be_stale = !result && (result.error().code == ErrorCode::timeout ||
                                        result.error().code == ErrorCode::io);
  if (may_be_stale && std::chrono::steady_clock::now() - started < timeout / 2)
    result = get(connection_->client, target, timeout, is_ephemeral_address_);
  const bool was_fast = std::chrono::steady_clock::now() - started < timeout / 2;
  if (!result && route_.is_refused(was_fast))
    return Error(ErrorCode::refused, "connection refused");
  const auto response = TRY(std::move(result));
  if (endpoint == MonitoringEndpoint::healthz) return parse_health(response);
  if (response.status != 200) {
    return Error(ErrorCode::protocol, fmt::format("{}: HTTP status {}", path, response.status));
  }
  auto json = Json::parse(response.body);
  if (!json) return std::move(json).error().in(path);
  return json;
}

}  // namespace cluster
