// SPDX-License-Identifier: Apache-2.0
#include "run/consumer_recovery.h"

#include "actions/common/query_servers.h"
#include "base/log.h"
#include "base/wait.h"
#include "cluster/sample_history.h"

#include <algorithm>

namespace run {

namespace {

constexpr base::milliseconds kConsumerPollInterval{200};
constexpr base::nanoseconds kListingInterval = std::chrono::seconds(1);
constexpr int kListingIdleFactor =
    10;  // idle time as a multiple of the duration of a listing, to throttle slow ones
constexpr int kMaxListedClients = 1024;

bool can_list_clients(const cluster::Sample& sample) {
  return !sample.varz || (sample.clients && sample.clients->total <= kMaxListedClients &&
                          sample.varz->subscriptions <= cluster::kMaxSubscriptions);
}

}  // namespace

ConsumerRecovery::ConsumerRecovery(const RunnerContext& context, std::function<bool()> may_act)
    : plan_(context.plan),
      poller_(context.poller),
      flows_(*context.flows),
      clock_(context.clock),
      disruptions_(*context.disruptions),
      may_act_(std::move(may_act)),
      thread_([this](const std::stop_token& stop) { work(stop); }) {}

void ConsumerRecovery::work(const std::stop_token& stop) {
  const base::WaitScope scope({.clock = &clock_, .stop = stop});
  const bool may_get_access = cluster::system_settings(plan_).has_value();
  auto due = clock_.now();
  do {
    const bool is_urgent = flows_.is_unsettled(clock_.now());
    auto now = poller_.cached();
    const auto paced = cluster::Freshness::paced(now);
    if (is_urgent && cluster::jetstream_time(now) <= clock_.now() - paced.max_jetstream_age)
      now = poller_.fetch(paced);
    const auto time = clock_.now();
    flows_.observe(now, time);

    if (!may_get_access || !flows_.has_active_pulls(time) || (!is_urgent && time < due)) continue;
    if (record_clients(now)) disconnect_stalled_clients(now);
    due = time +
          std::max<base::nanoseconds>(kListingInterval, kListingIdleFactor * (clock_.now() - time));
  } while (clock_.wait(kConsumerPollInterval, stop));
}

// Returns false if the clients of a running server are unknown.
bool ConsumerRecovery::record_clients(const cluster::Snapshot& now) {
  clients::ClientSnapshot snapshot{.requested = clock_.now(),
                                   .taken = {},
                                   .clients = {},
                                   .misses_clients = plan_.has_unmonitored_servers()};
  for (const auto& [node, sample] : now.nodes) {
    if (!can_list_clients(sample)) return false;
    snapshot.misses_clients = snapshot.misses_clients || cluster::has_leafs(sample) ||
                              (!sample.varz && !sample.is_port_closed() && plan_.is_member(node));
  }

  const auto options = base::Json::object(
      {{"auth", true}, {"subscriptions_detail", true}, {"limit", kMaxListedClients}});
  const auto servers = actions::responsive_servers(now);
  auto lists =
      actions::query_servers(servers, [&](const std::string& node) -> base::Result<nats::Connz> {
        return nats::Connz::from_json(
            TRY(poller_.request(node, cluster::MonitoringEndpoint::connz, options)));
      });

  for (std::size_t i = 0; i < servers.size(); ++i) {
    if (!lists[i]) return false;
    snapshot.clients[servers[i]] = std::move(lists[i]->connections);
  }
  snapshot.taken = clock_.now();
  inboxes_.add(snapshot);
  return true;
}

bool ConsumerRecovery::is_due(const clients::StalledClient& client) const {
  const std::lock_guard lock(mutex_);
  const auto last_disconnect = disconnected_at_.find(client.inbox);
  return last_disconnect == disconnected_at_.end() ||
         last_disconnect->second < std::min(step_began_, client.since);
}

void ConsumerRecovery::disconnect_stalled_clients(const cluster::Snapshot& now) {
  auto* system = poller_.system();
  const auto lost = flows_.lost_pulls();
  const auto stalled = inboxes_.identify(lost);
  if (!lost.empty())
    base::log::debug(
        "{} pull requests were lost, including one for consumer {}; identified {} affected clients",
        lost.size(),
        lost.front().consumer,
        stalled.size());

  for (const auto& client : stalled) {
    if (!system || !may_act_()) return;
    if (!is_due(client)) continue;
    const auto kicked = disruptions_.disconnect(
        *system, {client.node, now.find(client.node)->varz->server_id, client.cid});
    base::log::info(
        "a pull request for consumer {} was lost; disconnecting client {} from server {}: {}",
        client.consumer,
        client.name,
        client.node,
        kicked ? "done" : kicked.error().what);

    const std::lock_guard lock(mutex_);
    // Retrying after a timeout is safe: a client that has reconnected has a different ID.
    if (!kicked && kicked.error().code == base::ErrorCode::timeout) return;
    for (const auto& other : stalled) {
      if (other.node == client.node && other.cid == client.cid)
        disconnected_at_[other.inbox] = clock_.now();
    }
    if (kicked && *kicked) disconnected_.push_back(client.name);
  }
}

void ConsumerRecovery::begin_step() {
  const std::lock_guard lock(mutex_);
  step_began_ = clock_.now();
}

bool ConsumerRecovery::is_settled() {
  if (!flows_.has_active_pulls(clock_.now())) return true;
  const auto now = poller_.fetch(cluster::Freshness::paced(poller_.cached()));
  flows_.observe(now, clock_.now());
  return !flows_.is_unsettled(clock_.now());
}

ConsumerReport ConsumerRecovery::report() const {
  ConsumerReport report{.stalled = flows_.stalled_consumers()};
  const std::lock_guard lock(mutex_);
  report.disconnected = disconnected_;
  return report;
}

}  // namespace run
