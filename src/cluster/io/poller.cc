// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/poller.h"

#include "base/clock.h"
#include "base/wait.h"
#include "cluster/io/fetch_interest.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/system_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/io/temp_node_monitoring_client.h"
#include "cluster/raft_groups.h"
#include "cluster/removal_log.h"
#include "cluster/temp_node_access.h"
#include "rules/behavior.h"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <mutex>
#include <stop_token>
#include <thread>
#include <tuple>
#include <utility>

namespace cluster {

namespace {

constexpr int kMaxClosedClients = 1024;

using Instant = std::chrono::steady_clock::time_point;

constexpr auto kNormalInterval = std::chrono::seconds(1);
// /routez lists four connections per peer, so the cost of polling a cluster is quadratic in its size.
constexpr auto kIntervalPerPeer = std::chrono::milliseconds(50);

// The interval is this fraction of the time since the last request or change.
constexpr int kIdleTimePerInterval = 10;
constexpr auto kMaxIdleInterval = std::chrono::seconds(4);

// Delay before the first regular poll of a new node. A fetch() within this time makes a second poll
// unnecessary.
constexpr auto kFirstPollDelay = std::chrono::milliseconds(20);

// Minimum interval before another thread starts polling, so that busy threads can handle the fast
// servers first. Does not apply to high-latency servers.
constexpr auto kJoinInterval = std::chrono::milliseconds(10);

// After a node has not responded for kSilentAfter, fetch() waits only kSilentNodeTimeout for it. One
// failed request is not enough, because it may be due to a pause of a server that is also slow.
constexpr auto kSilentAfter = std::chrono::seconds(5);
constexpr auto kSilentNodeTimeout = std::chrono::milliseconds(100);

// Keeps the connection count within the usual limit of 1,024 file descriptors.
constexpr std::size_t kMaxNodesWithSeveralConnections = 48;

// State of one node. Protected by State::mutex, except that `server` and `lister` are constant, and
// `history` belongs to the polling thread while `is_polling`.
struct NodePoller {
  std::shared_ptr<MonitoringClient> server;
  std::optional<ClientLister> lister;
  SampleHistory history;
  plan::Node node;
  bool is_polling = false;                         // a thread is polling it
  base::Time jetstream_after = base::Time::min();  // callers need a /jsz requested after this time
  Instant finished{};                              // end of the last poll
  base::nanoseconds silence{};  // total duration of the polls since the last response or refusal
  std::optional<Sample> latest;
  std::deque<Sample> earlier;   // oldest first
  std::uint64_t requested = 0;  // number of polls requested
  std::uint64_t completed = 0;  // last request covered by a poll that started after it
};

using NodePollerPtr = std::shared_ptr<NodePoller>;

struct PollRequest {
  NodePollerPtr poller;
  std::uint64_t number = 0;

  bool is_complete() const { return poller->completed >= number; }
};

void remove_jetstream(Sample& sample) {
  if (!has_jetstream(sample)) return;
  sample.varz->jetstream = base::Json::object();
  sample.jetstream = sample.jetstream_before = sample.jetstream_first = nullptr;
  sample.jetstream_earlier.clear();
  // /healthz checks the meta group after the listeners, so this error means that they are ready.
  // Source: nats-server server/monitor.go.
  if (sample.healthz && sample.healthz->error.contains("meta leader"))
    sample.healthz = nats::Healthz{.status = "ok"};
}

bool may_reset_replicas(const std::optional<Sample>& sample) {
  return sample && sample->varz &&
         rules::Behavior("health-check-resets-replicas").is_in(sample->varz->version);
}

bool has_same_state(const Sample& one, const Sample& other) {
  const auto state_of = [](const Sample& sample) {
    return std::tuple(
        sample.contact,
        sample.varz.transform(
            [](const auto& varz) { return std::pair(varz.server_id, varz.connections); }),
        sample.routez.transform([](const auto& routez) { return routez.peers.size(); }),
        sample.healthz.transform(&nats::Healthz::ok));
  };
  return state_of(one) == state_of(other);
}

}  // namespace

// Leader/follower thread pool: few threads poll many nodes. The leader waits for the next due node
// and takes it, and another thread becomes the leader. A thread that finishes a node takes others
// that are due without waiting. Fast servers need one thread in total; an unresponsive one blocks
// its thread for seconds. The pool therefore grows to one thread per blocking server, plus the
// leader. One thread per node would be simpler, but takes 1.4 times the CPU time with 100 servers.
struct Poller::State {
  State(base::Clock& c, std::optional<SystemSettings> settings, plan::Auth a)
      : clock(c), auth(std::move(a)) {
    if (!settings) return;
    has_access = !settings->generated;
    system = std::make_unique<SystemAccount>(*std::move(settings));
  }

  base::Clock& clock;
  const plan::Auth auth;
  const std::shared_ptr<RaftGroupCache> cache = std::make_shared<RaftGroupCache>();
  const std::shared_ptr<AccountNames> account_names = std::make_shared<AccountNames>();
  const std::shared_ptr<RemovalLog> removals = std::make_shared<RemovalLog>();
  std::unique_ptr<SystemAccount> system;
  mutable std::mutex mutex;
  bool has_access = false;  // to the system account; mutex protects this and all members below
  std::condition_variable_any follower_wakeup;  // there is no leader, or shutdown
  std::condition_variable_any
      leader_wakeup;                   // the leader's next node may have changed, or shutdown
  std::condition_variable_any polled;  // a node was polled or removed
  std::stop_source cancel_requests;    // at shutdown
  base::nanoseconds kept_for{};
  bool is_stopping = false;
  bool ignores_jetstream = false;
  bool is_steady = false;
  Instant idle_since = base::current_clock().now();
  int scaling_guards = 0;
  std::uint64_t names_revision = 0;
  bool has_leader = false;
  std::map<std::string, NodePollerPtr> pollers;
  std::uint64_t leader_wakeups = 0;
  std::list<base::Thread> threads;
  std::size_t busy = 0;
  Instant next_join{};
  Instant leader_wakes_at = Instant::max();  // when the leader wakes up without a notification

  std::unique_ptr<MonitoringClient> make_client(const plan::Node& node) const {
    if (system) {
      if (!node.monitor) return std::make_unique<SystemMonitoringClient>(*system, node);
      if (const auto& temp = system->settings().temp_node; temp && temp->node.name == node.name)
        return std::make_unique<TempNodeMonitoringClient>(*temp, auth);
    }
    return std::make_unique<HttpMonitoringClient>(node, auth);
  }

  base::Result<NodePollerPtr> poller_of(const std::string& node) const {
    const std::lock_guard lock(mutex);
    const auto at = pollers.find(node);
    if (at == pollers.end())
      return base::Error(base::ErrorCode::not_found, node + ": not monitored");
    return at->second;
  }

  // Returns when the next poll is due. Scheduling does not use `clock`, because conditions depend
  // on a sample's `taken` time, not on the polling interval.
  Instant due(const NodePoller& poller) const {
    if (poller.requested != poller.completed) return {};
    const auto peers =
        poller.latest && poller.latest->routez ? std::ssize(poller.latest->routez->peers) : 0;
    const auto idle = is_steady ? base::nanoseconds() : poller.finished - idle_since;
    return poller.finished +
           std::max<base::nanoseconds>(
               {kNormalInterval,
                peers * kIntervalPerPeer,
                std::min<base::nanoseconds>(idle / kIdleTimePerInterval, kMaxIdleInterval)});
  }

  // Returns the node that is due first among those not being polled.
  NodePollerPtr next() const {
    NodePollerPtr first;
    for (const auto& [node, poller] : pollers) {
      if (!poller->is_polling && (!first || due(*poller) < due(*first))) first = poller;
    }
    return first;
  }

  // Ensures that there is a leader while any node is not being polled. Requires the mutex.
  void add_thread_if_needed() {
    const auto needed = std::min(busy + 1, pollers.size());
    if (!is_stopping && threads.size() < needed)
      threads.emplace_back([this](const std::stop_token&) { run_thread(); });
  }

  void wake_leader() {
    ++leader_wakeups;
    leader_wakeup.notify_one();
  }

  void run_thread() {
    const base::WaitScope scope({.stop = cancel_requests.get_token()});
    std::unique_lock lock(mutex);
    for (;;) {
      base::current_clock().wait_on(
          follower_wakeup, lock, {}, Instant::max(), [this] { return is_stopping || !has_leader; });
      if (is_stopping) return;
      has_leader = true;
      auto poller = wait_for_due_node(lock);
      has_leader = false;
      next_join = base::current_clock().now() + kJoinInterval;
      while (poller) {
        poll_node(*poller, lock);
        poller = is_stopping ? nullptr : next();
        if (poller && due(*poller) > base::current_clock().now()) poller = nullptr;
      }
    }
  }

  // Waits as the leader for the next due node; nullptr on shutdown.
  NodePollerPtr wait_for_due_node(std::unique_lock<std::mutex>& lock) {
    while (!is_stopping) {
      auto poller = next();
      leader_wakes_at = Instant::max();
      if (poller) {
        const bool may_wait = busy > 0 && poller->history.round_trip < kJoinInterval;
        leader_wakes_at = std::max(due(*poller), may_wait ? next_join : Instant{});
      }
      if (leader_wakes_at <= base::current_clock().now()) return poller;
      base::current_clock().wait_on(
          leader_wakeup, lock, {}, leader_wakes_at, [this, seen = leader_wakeups] {
            return leader_wakeups != seen;
          });
    }
    return nullptr;
  }

  void poll_node(NodePoller& poller, std::unique_lock<std::mutex>& lock) {
    const auto requested = poller.requested;
    poller.is_polling = true;
    poller.history.require_jetstream_after(
        std::exchange(poller.jetstream_after, base::Time::min()));
    ++busy;
    add_thread_if_needed();
    follower_wakeup.notify_one();
    const auto connections =
        pollers.size() > kMaxNodesWithSeveralConnections ? Connections::one : Connections::several;
    const auto health = scaling_guards > 0 && may_reset_replicas(poller.latest) ? HealthCheck::reuse
                                                                                : HealthCheck::full;
    const auto started = base::current_clock().now();
    lock.unlock();
    auto sample = cluster::take_sample(
        *poller.server, poller.node.name, poller.history, clock, {connections, health});
    lock.lock();
    --busy;
    poller.is_polling = false;
    if (ignores_jetstream) remove_jetstream(sample);
    has_access = has_access || gives_access(sample);
    const bool has_changed = !poller.latest || !has_same_state(*poller.latest, sample);
    auto& earlier = poller.earlier;
    if (poller.latest && kept_for > base::nanoseconds())
      earlier.push_back(*std::move(poller.latest));
    while (earlier.size() > 1 && sample.taken - earlier[1].taken > kept_for)
      earlier.pop_front();
    poller.finished = base::current_clock().now();
    if (has_changed || requested != poller.completed) idle_since = poller.finished;
    poller.silence = sample.varz || sample.is_port_closed()
                         ? base::nanoseconds()
                         : poller.silence + (poller.finished - started);
    poller.latest = std::move(sample);
    poller.completed = requested;
    outdate_renamed_samples();
    polled.notify_all();
    if (const auto first = next(); first && due(*first) < leader_wakes_at) wake_leader();
  }

  // Makes the next polls fetch /jsz if an account's name has changed. Requires the mutex.
  void outdate_renamed_samples() {
    const auto revision = account_names->revision();
    if (std::exchange(names_revision, revision) == revision) return;
    for (auto& [node, poller] : pollers)
      poller->jetstream_after = clock.now();
  }

  // Returns the node's connection count at the last poll, or 0 if unknown.
  std::int64_t connections_of(const std::string& node) {
    const std::lock_guard lock(mutex);
    const auto at = pollers.find(node);
    if (at == pollers.end() || !at->second->latest || !at->second->latest->varz) return 0;
    return at->second->latest->varz->connections.value_or(0);
  }
};

Poller::Poller(base::Clock& clock, std::optional<SystemSettings> system, plan::Auth auth)
    : state_(std::make_unique<State>(clock, std::move(system), std::move(auth))) {}

Poller::~Poller() {
  state_->cancel_requests.request_stop();
  {
    const std::lock_guard lock(state_->mutex);
    state_->is_stopping = true;
    state_->follower_wakeup.notify_all();
    state_->wake_leader();
  }
  for (auto& thread : state_->threads)  // no more threads are started
    thread.join();
}

void Poller::add(const plan::Node& node) {
  remove(node.name);
  auto poller = std::make_shared<NodePoller>();
  poller->node = node;
  poller->history.account_names = state_->account_names;
  poller->server = state_->make_client(node);
  poller->lister.emplace(*poller->server, state_->clock);
  poller->finished = base::current_clock().now() + kFirstPollDelay - kNormalInterval;
  const std::lock_guard lock(state_->mutex);
  state_->pollers[node.name] = std::move(poller);
  state_->idle_since = base::current_clock().now();
  state_->add_thread_if_needed();
  state_->wake_leader();
}

void Poller::remove(const std::string& node) {
  std::unique_lock lock(state_->mutex);
  const auto at = state_->pollers.find(node);
  if (at == state_->pollers.end()) return;
  const auto removed = at->second;
  state_->pollers.erase(at);
  state_->polled.notify_all();
  base::current_clock().wait_on(
      state_->polled, lock, {}, Instant::max(), [&] { return !removed->is_polling; });
  // Access through the temporary node ends with that node.
  if (const auto& system = state_->system;
      system && system->settings().generated && system->settings().temp_node->node.name == node)
    state_->has_access = false;
}

Snapshot Poller::cached() const {
  const std::lock_guard lock(state_->mutex);
  Snapshot snapshot{.nodes = {}, .cache = state_->cache, .removals = state_->removals};
  for (const auto& [node, poller] : state_->pollers) {
    if (poller->latest) snapshot.nodes[node] = *poller->latest;
  }
  return snapshot;
}

Snapshot Poller::cached_at(base::Time time) const {
  const std::lock_guard lock(state_->mutex);
  Snapshot snapshot{.nodes = {}, .cache = state_->cache, .removals = state_->removals};
  for (const auto& [node, poller] : state_->pollers) {
    const auto& earlier = poller->earlier;
    const auto later = std::ranges::upper_bound(earlier, time, {}, &Sample::taken);
    if (poller->latest && poller->latest->taken <= time) {
      snapshot.nodes[node] = *poller->latest;
    } else if (later != earlier.begin()) {
      snapshot.nodes[node] = *std::prev(later);
    }
  }
  return snapshot;
}

void Poller::keep_samples_for(base::nanoseconds duration) {
  const std::lock_guard lock(state_->mutex);
  state_->kept_for = duration;
}

void Poller::poll_steadily() {
  const std::lock_guard lock(state_->mutex);
  state_->is_steady = true;
}

void Poller::keep_account_names(const Baseline& recorded) {
  for (const auto& [node, baseline] : recorded) {
    if (baseline.jetstream) state_->account_names->keep(*baseline.jetstream);
  }
  const std::lock_guard lock(state_->mutex);
  state_->outdate_renamed_samples();
}

// All samples of a snapshot must use the same name for an account.
Snapshot Poller::fetch(const Freshness& freshness) {
  for (;;) {
    const auto revision = state_->account_names->revision();
    auto snapshot = fetch_once(freshness);
    if (state_->account_names->revision() == revision) return snapshot;
  }
}

Snapshot Poller::fetch_once(const Freshness& freshness) {
  const auto jetstream_after = state_->clock.now() - freshness.max_jetstream_age;
  std::unique_lock lock(state_->mutex);
  std::vector<PollRequest> requests;
  for (auto& [node, poller] : state_->pollers) {
    if (!freshness.node.empty() && node != freshness.node) continue;
    poller->jetstream_after = std::max(poller->jetstream_after, jetstream_after);
    requests.push_back({poller, ++poller->requested});
  }
  state_->wake_leader();

  const auto is_removed = [&](const PollRequest& request) {
    const auto at = state_->pollers.find(request.poller->node.name);
    return at == state_->pollers.end() || at->second != request.poller;
  };
  const auto is_finished = [&](const PollRequest& request) {
    return request.is_complete() || is_removed(request);
  };
  // A ScalingGuard relies on fetch() to outlast the requests in flight.
  const auto is_silent = [&](const PollRequest& request) {
    return request.poller->silence >= kSilentAfter && state_->scaling_guards == 0;
  };
  const auto wait_for_all = [&](Instant deadline, const auto& condition) {
    base::current_clock().wait_on(state_->polled, lock, base::wait_context().stop, deadline, [&] {
      return std::ranges::all_of(requests, condition);
    });
  };
  wait_for_all(base::current_clock().now() + kSilentNodeTimeout, is_finished);
  wait_for_all(Instant::max(), [&](const PollRequest& request) {
    return is_finished(request) || is_silent(request);
  });

  Snapshot snapshot{.nodes = {}, .cache = state_->cache, .removals = state_->removals};
  for (const auto& request : requests) {
    if (is_removed(request)) continue;
    auto& sample = snapshot.nodes[request.poller->node.name];
    if (request.is_complete()) {
      sample = *request.poller->latest;
    } else {
      sample.node = request.poller->node.name;
      sample.taken = state_->clock.now();
      sample.error = is_silent(request) ? request.poller->latest->error : "the poll was canceled";
      sample.contact = is_silent(request) ? request.poller->latest->contact : Contact::no_access;
    }
    // Drop stale JetStream data if the poll failed before it reached /jsz.
    if (sample.jetstream && sample.jetstream->requested < jetstream_after) sample.jetstream.reset();
  }
  return snapshot;
}

void Poller::ignore_jetstream(bool is_ignored) {
  const std::lock_guard lock(state_->mutex);
  state_->ignores_jetstream = is_ignored;
}

Poller::ScalingGuard::ScalingGuard(Poller& poller) : poller_(poller) {
  const std::lock_guard lock(poller_.state_->mutex);
  ++poller_.state_->scaling_guards;
}

Poller::ScalingGuard::~ScalingGuard() {
  const std::lock_guard lock(poller_.state_->mutex);
  --poller_.state_->scaling_guards;
}

base::Result<base::Json> Poller::request(const std::string& node,
                                         MonitoringEndpoint endpoint,
                                         const base::Json& options,
                                         base::nanoseconds timeout) const {
  const auto poller = TRY(state_->poller_of(node));
  return poller->server->request(endpoint, options, timeout);
}

base::Result<std::vector<std::string>> Poller::accounts(const std::string& node) const {
  return TRY(request(node, MonitoringEndpoint::accountz, {}))["accounts"].texts();
}

base::Result<std::vector<nats::ConnInfo>> Poller::clients(const std::string& node,
                                                          Subjects subjects,
                                                          Counters counters) const {
  const auto poller = TRY(state_->poller_of(node));
  return poller->lister->list(subjects, counters, state_->connections_of(node));
}

base::Result<std::vector<nats::ConnInfo>> Poller::closed_clients(const std::string& node) const {
  const auto poller = TRY(state_->poller_of(node));
  return poller->lister->list_closed(kMaxClosedClients);
}

base::Result<Interest> Poller::interest(const std::string& node) const {
  const auto poller = TRY(state_->poller_of(node));
  return fetch_interest(*poller->server);
}

std::shared_ptr<RemovalLog> Poller::removals() const {
  return state_->removals;
}

SystemAccount* Poller::system() const {
  const std::lock_guard lock(state_->mutex);
  return state_->has_access ? state_->system.get() : nullptr;
}

}  // namespace cluster
