// SPDX-License-Identifier: Apache-2.0
#include "cluster/take_sample.h"

#include "cluster/client_library.h"
#include "cluster/raft_groups.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <iterator>

namespace cluster {

namespace {

using base::ErrorCode;
using base::Json;
using base::Result;

constexpr base::nanoseconds kPollTimeout = std::chrono::seconds(1);
constexpr int kMaxClients = 256;  // limit of connz; its total includes all clients

constexpr int kClosedClientsPerSample = 256;  // closed connections, latest first

constexpr int kAccountsPerPage = 256;  // page size of jsz, which never splits an account
// Of one page. It grows with the subscriptions, of which each stream and consumer has several.
constexpr base::nanoseconds kJszTimeout = std::chrono::seconds(5);
constexpr base::nanoseconds kJszTimeoutPerSubscription = std::chrono::microseconds(50);
// For each stream or consumer, a server spends 35 µs on a response, and 120 µs per second on its
// heartbeats. A restart takes about 3 ms. Measured on 2.10.27 and 2.15.1 with 2,000 consumers.
constexpr base::nanoseconds kJszIntervalPerGroup = std::chrono::milliseconds(1);
constexpr int kJszIdleFactor = 4;  // times the duration of the request, for slow networks
constexpr base::nanoseconds kMaxJszInterval = std::chrono::seconds(25);

template <class Part>
Result<Part> fetch_endpoint(MonitoringClient& server,
                            MonitoringEndpoint endpoint,
                            const Json& options = {},
                            base::nanoseconds timeout = kPollTimeout) {
  const auto response = TRY(server.request(endpoint, options, timeout));
  auto part = Part::from_json(response);
  if (!part) return std::move(part).error().in(endpoint_name(endpoint));
  return part;
}

Result<Clients> fetch_clients(MonitoringClient& server) {
  const auto options = Json::object({{"limit", kMaxClients}});
  return summarize_clients(
      TRY(fetch_endpoint<nats::Connz>(server, MonitoringEndpoint::connz, options)));
}

// Verified with 2.9.10, 2.10.27 and 2.15.1: sorting by "stop" returns the latest first, and rejected
// connections include name and user.
Result<Logins> fetch_logins(MonitoringClient& server) {
  const auto closed = Json::object({{"state", kClosedConnections},
                                    {"sort", "stop"},
                                    {"auth", true},
                                    {"limit", kClosedClientsPerSample}});
  const auto connz = TRY(fetch_endpoint<nats::Connz>(server, MonitoringEndpoint::connz, closed));
  Logins logins;
  for (const auto& client : connz.connections) {
    if (is_rejected(client)) {
      logins.rejected[instance_name(client)] = application_name(client);
    } else if (has_tried_login(client)) {
      logins.accepted.insert(application_name(client));
    }
  }
  return logins;
}

// Fetches all pages and merges them into one response.
Result<nats::Jsz> fetch_jsz(MonitoringClient& server, base::nanoseconds timeout) {
  nats::Jsz result;
  for (int offset = 0;; offset += kAccountsPerPage) {
    const auto options = Json::object({{"accounts", true},
                                       {"streams", true},
                                       {"consumer", true},
                                       {"config", true},
                                       {"offset", offset},
                                       {"limit", kAccountsPerPage}});
    auto page = TRY(fetch_endpoint<nats::Jsz>(server, MonitoringEndpoint::jsz, options, timeout));
    auto& accounts = page.account_details;
    const bool last = accounts.size() < static_cast<std::size_t>(kAccountsPerPage);
    if (offset == 0) {
      result = std::move(page);
    } else {
      std::move(accounts.begin(), accounts.end(), std::back_inserter(result.account_details));
    }
    if (last) return result;
  }
}

Result<void> poll_jetstream(MonitoringClient& server,
                            const Sample& sample,
                            SampleHistory& history,
                            const base::Clock& clock) {
  const auto requested = clock.now();
  const auto started = std::chrono::steady_clock::now();
  auto jsz = fetch_jsz(
      server, kJszTimeout + kJszTimeoutPerSubscription * sample.varz->subscriptions.value_or(0));
  if (!jsz) {
    history.clear_jetstream();
    return std::move(jsz).error();
  }
  const base::nanoseconds duration = std::chrono::steady_clock::now() - started;
  const auto groups = static_cast<std::int64_t>(jsz->streams + jsz->consumers);
  const auto interval = std::max(kJszIntervalPerGroup * groups, duration * kJszIdleFactor);
  sort_by_name(*jsz);
  history.store_jetstream({requested, clock.now(), std::move(*jsz), sample.healthz},
                          std::min(interval, kMaxJszInterval) * SampleHistory::kHurry);
  return {};
}

}  // namespace

Sample take_sample(MonitoringClient& server,
                   const std::string& node,
                   SampleHistory& history,
                   const base::Clock& clock) {
  Sample sample;
  sample.node = node;
  // Stores the result, or the error; returns false if the server does not respond at all.
  auto store = [&](auto& field, auto response) {
    if (response) {
      field = std::move(*response);
      return true;
    }
    if (sample.error.empty()) sample.error = response.error().what;
    return response.error().code == ErrorCode::protocol ||
           response.error().code == ErrorCode::invalid;
  };

  auto varz = fetch_endpoint<nats::Varz>(server, MonitoringEndpoint::varz);
  sample.refused = !varz && varz.error().code == ErrorCode::refused;
  bool is_responding =
      store(sample.varz, std::move(varz)) && store(sample.clients, fetch_clients(server)) &&
      store(sample.routez, fetch_endpoint<nats::RoutePeers>(server, MonitoringEndpoint::routez)) &&
      store(sample.healthz, fetch_endpoint<nats::Healthz>(server, MonitoringEndpoint::healthz));
  if (is_responding && sample.healthz && !sample.healthz->ok()) {
    // Releases from 2.10 on report all reasons, older ones only the first.
    const auto details = Json::object({{"details", true}});
    const auto all = fetch_endpoint<nats::Healthz>(server, MonitoringEndpoint::healthz, details);
    if (all) sample.healthz->errors = all->errors;
  }
  if (is_responding && sample.varz && history.needs_logins(*sample.varz, clock.now())) {
    std::optional<Logins> logins;
    is_responding = store(logins, fetch_logins(server));
    history.store_logins(std::move(logins));
  }
  if (is_responding && has_gateways(sample))
    is_responding = store(sample.gatewayz,
                          fetch_endpoint<nats::Gatewayz>(server, MonitoringEndpoint::gatewayz));
  if (is_responding && has_leafs(sample))
    is_responding =
        store(sample.leafz, fetch_endpoint<nats::Leafz>(server, MonitoringEndpoint::leafz));
  if (is_responding && has_jetstream(sample) &&
      history.needs_jetstream(sample.varz->server_id, clock.now())) {
    const auto polled = poll_jetstream(server, sample, history, clock);
    if (!polled && sample.error.empty()) sample.error = polled.error().what;
  }
  sample.taken = clock.now();
  history.complete(sample);
  return sample;
}

}  // namespace cluster
