// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/http_monitoring_client.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/text.h"
#include "net/dialer.h"
#include "plan/nats_context.h"
#include "platform/platform.h"

#include <algorithm>

#include <fmt/format.h>

namespace cluster {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;
using Failure = net::HttpResponse::Failure;

// A /connz response with 1024 connections has about 1 MiB.
constexpr std::size_t kMaxResponseBytes = base::limits::kMonitoringReply.value;
// /jsz cannot paginate within an account, and returns 2 kB per consumer.
constexpr std::size_t kMaxJszBytes = base::limits::kJszReply.value;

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
    query += fmt::format("{}{}={}", query.empty() ? '?' : '&', name, base::url_encode(text, "$"));
  }
  return query;
}

Error make_error(const net::HttpResponse& response, const net::HttpRequest& request) {
  switch (response.failure) {
    case Failure::refused:
      return {ErrorCode::refused, "connection refused"};
    case Failure::unreachable:
      return {ErrorCode::timeout, response.body};
    case Failure::lost:
      return {ErrorCode::timeout,
              "no response within " + base::format_duration(request.timeout) +
                  " on an open connection"};
    case Failure::too_large:
      return {ErrorCode::protocol,
              fmt::format("response larger than the limit of {} MiB",
                          request.max_response_bytes >> 20U)};
    default:
      return {ErrorCode::io, response.body};
  }
}

// 2.9 responds with 503 and plain text, later releases with 500 and JSON. Both are valid health
// results.
Json parse_health(const net::HttpResponse& response) {
  if (auto json = Json::parse(response.body); json && json->is_object()) return *std::move(json);
  return Json::object({{"status", response.status == 200 ? "ok" : "unavailable"},
                       {"error", response.body.substr(0, 200)}});
}

net::HttpClient::Server monitoring_server(const plan::Node& node, const plan::Auth& auth) {
  const auto address = net::with_host_zone(node.monitor, node.executor);
  net::HttpClient::Server server{
      .host = address.host, .port = address.port, .max_response_bytes = kMaxResponseBytes};
  if (node.monitor_tls) {
    // The credentials check reports an unreadable context.
    const auto complete = plan::with_context(auth);
    server.tls = complete ? *complete : auth;
  }
  return server;
}

std::string path_in(const std::string& url) {
  return url.substr(std::min(url.size(), url.find('/', url.find("//") + 2)));
}

}  // namespace

HttpMonitoringClient::HttpMonitoringClient(const plan::Node& node, const plan::Auth& auth)
    : base_path_(path_in(node.monitor_url())), server_(monitoring_server(node, auth)) {
  platform::add_routes(node);
}

HttpMonitoringClient::HttpMonitoringClient(const plan::Address& address)
    : HttpMonitoringClient(plan::Node{.monitor = address}, {}) {}

net::HttpResponse HttpMonitoringClient::send(const net::HttpRequest& request) {
  std::unique_lock lock(mutex_);
  if (idle_.empty()) idle_.push_back(std::make_unique<net::HttpClient>(server_));
  auto client = std::move(idle_.back());
  idle_.pop_back();
  lock.unlock();
  const auto started = base::current_clock().now();
  auto response = client->request(request);
  const auto duration = base::current_clock().now() - started;
  // The server may have closed a connection kept from an earlier poll, which says nothing about its
  // state. Retry on a new connection.
  const bool may_be_stale = response.failure == Failure::lost || response.failure == Failure::other;
  if (may_be_stale && duration < request.timeout / 2) response = client->request(request);
  lock.lock();
  if (may_be_stale) idle_.clear();  // the others are probably broken, too
  idle_.push_back(std::move(client));
  return response;
}

Result<Json> HttpMonitoringClient::request(MonitoringEndpoint endpoint,
                                           const Json& options,
                                           base::nanoseconds timeout) {
  const std::string path = base_path_ + "/" + endpoint_name(endpoint);
  const net::HttpRequest get{
      .path = base::url_encode(path, "/%") + make_query(endpoint, options),
      .timeout = timeout,
      .max_response_bytes = endpoint == MonitoringEndpoint::jsz ? kMaxJszBytes : kMaxResponseBytes,
      .is_path_encoded = true};
  const auto response = send(get);
  has_access_ = response.failure != Failure::unreachable;
  if (response.failure != Failure::none) return make_error(response, get);
  if (endpoint == MonitoringEndpoint::healthz) return parse_health(response);
  if (response.status != 200) {
    return Error(ErrorCode::protocol, fmt::format("{}: HTTP status {}", path, response.status));
  }
  auto json = Json::parse(response.body);
  if (!json) return std::move(json).error().in(path);
  return json;
}

}  // namespace cluster
