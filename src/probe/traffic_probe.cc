// SPDX-License-Identifier: Apache-2.0
#include "probe/traffic_probe.h"

#include "base/log.h"
#include "base/wait.h"
#include "net/dialer.h"
#include "plan/tls_settings.h"
#include "probe/confirmed_publisher.h"
#include "probe/handover_subscriber.h"
#include "probe/plain_subscriber.h"

#include <thread>
#include <utility>

#include <fmt/core.h>
#include <unistd.h>

namespace probe {

namespace {

constexpr auto kMaintainInterval = std::chrono::milliseconds(20);
constexpr auto kMeshTimeout = std::chrono::seconds(10);         // routes are dialed every second
constexpr auto kConfirmationTimeout = std::chrono::seconds(5);  // for the last confirmations
constexpr auto kArrivalTimeout = std::chrono::seconds(2);
// Time allowed for the dialer to detect a broken tunnel, and for clients to reconnect afterwards.
constexpr auto kTunnelMargin = std::chrono::seconds(10);

// Schedule of one of `count` clients that share a rate, offset so that all together send evenly.
struct Schedule {
  base::Time first;
  base::nanoseconds interval{};

  Schedule(base::Time start, int rate, std::size_t index, std::size_t count) {
    const auto interval_per_message =
        base::nanoseconds(std::chrono::seconds(1)) / std::max(1, rate);
    interval = interval_per_message * static_cast<std::int64_t>(count);
    first = start + interval_per_message * static_cast<std::int64_t>(index);
  }

  std::int64_t due(base::Time now) const { return now < first ? 0 : 1 + (now - first) / interval; }
};

}  // namespace

struct TrafficProbe::State {
  State(ProbeSettings s, base::Clock& c) : settings(std::move(s)), clock(c) {}

  ProbeSettings settings;
  base::Clock& clock;
  ServerList servers;
  MessageLedger ledger;
  std::vector<std::unique_ptr<HandoverSubscriber>> subscribers;
  std::vector<std::unique_ptr<net::NatsConnection>> plain_subscribers;
  std::vector<std::unique_ptr<ConfirmedPublisher>> publishers;
  // Destroyed first, so that the threads stop before the clients they use.
  std::vector<std::jthread> maintenance_threads;
  std::vector<std::jthread> sender_threads;

  base::Result<void> connect() {
    const auto clients_per_kind = settings.subscribers > 0
                                      ? static_cast<std::size_t>(settings.subscribers)
                                      : servers.urls.size();
    for (std::size_t home = 0; home < clients_per_kind; ++home) {
      subscribers.push_back(std::make_unique<HandoverSubscriber>(servers, ledger, clock, home));
      TRY(subscribers.back()->start());
      plain_subscribers.push_back(TRY(connect_plain_subscriber(servers, ledger, clock)));
      publishers.push_back(std::make_unique<ConfirmedPublisher>(servers, ledger, clock, home));
      TRY(publishers.back()->start());
    }
    return wait_for_subscriptions();
  }

  base::Result<void> wait_for_subscriptions() {
    const auto end = clock.now() + kMeshTimeout;
    for (std::size_t i = 0; i < publishers.size(); ++i) {
      const auto greeting = fmt::format("publisher {}", i);
      const auto is_received = [&]() -> base::Result<bool> {
        TRY(publishers[i]->greet(greeting));
        return ledger.is_greeted_by_all(greeting, MessageLedger::Kind::handover) &&
               ledger.is_greeted_by_all(greeting, MessageLedger::Kind::plain);
      };
      if (!TRY(base::wait_until({"", end - clock.now(), kMaintainInterval},
                                is_received,
                                {.clock = &clock, .stop = base::wait_context().stop}))) {
        return base::Error(base::ErrorCode::timeout,
                           "some subscribers are not receiving messages on " + servers.subject);
      }
    }
    return {};
  }

  // Sends one message per interval, and catches up after a delay.
  void send_at_rate(ConfirmedPublisher& publisher,
                    const Schedule& schedule,
                    const std::stop_token& stop) {
    std::int64_t sent = 0;
    do {
      const auto due = schedule.due(clock.now());
      if (due > sent) publisher.send(static_cast<int>(due - sent));
      sent = std::max(sent, due);
    } while (clock.wait(until_next(schedule), stop));
    drain(publisher);
  }

  base::nanoseconds until_next(const Schedule& schedule) const {
    const auto now = clock.now();
    const base::Time next = schedule.first + schedule.interval * schedule.due(now);
    return std::max<base::nanoseconds>(next - now, std::chrono::milliseconds(1));
  }

  // Waits for outstanding confirmations, and gives up after kConfirmationTimeout.
  void drain(ConfirmedPublisher& publisher) {
    const auto is_confirmed = [&] {
      publisher.send(0);
      return publisher.all_confirmed();
    };
    static_cast<void>(base::wait_until(
        {"", kConfirmationTimeout, kMaintainInterval}, is_confirmed, {.clock = &clock}));
  }

  // Records tunnel outages, so that the resulting losses are not blamed on the cluster (I12).
  void watch_tunnels(const std::stop_token& stop) {
    auto seen = net::tunnel_status(settings.servers).interruptions;
    while (clock.wait(kMaintainInterval, stop)) {
      const auto interruptions = net::tunnel_status(settings.servers).interruptions;
      if (std::exchange(seen, interruptions) == interruptions) continue;
      if (ledger.add_outage(clock.now() - kTunnelMargin, clock.now() + kTunnelMargin))
        base::log::warn(
            "a tunnel was interrupted; the traffic probe ignores losses during the outage");
    }
  }

  void start_threads() {
    const auto now = clock.now();
    maintenance_threads.emplace_back([this](const std::stop_token& stop) { watch_tunnels(stop); });
    for (auto& subscriber : subscribers) {
      maintenance_threads.emplace_back([this, &client = *subscriber](const std::stop_token& stop) {
        while (clock.wait(kMaintainInterval, stop))
          client.maintain();
      });
    }
    for (std::size_t i = 0; i < publishers.size(); ++i) {
      const Schedule schedule(now, settings.rate, i, publishers.size());
      sender_threads.emplace_back(
          [this, &client = *publishers[i], schedule](const std::stop_token& stop) {
            send_at_rate(client, schedule, stop);
          });
    }
  }

  static void stop_threads(std::vector<std::jthread>& threads) {
    for (auto& thread : threads)
      thread.request_stop();
    threads.clear();
  }
};

std::vector<ProbeSettings> probe_settings(const plan::Plan& plan) {
  std::vector<ProbeSettings> all;
  const auto clusters = plan.clusters();
  for (const auto& cluster : clusters) {
    auto settings = probe_settings(plan, cluster);
    if (settings.servers.size() > 1 || clusters.size() == 1) all.push_back(std::move(settings));
  }
  return all;
}

ProbeSettings probe_settings(const plan::Plan& plan, const std::string& cluster) {
  ProbeSettings settings;
  for (const auto* node : plan.nodes_of_cluster(cluster))
    settings.servers.push_back(net::client_address(*node));
  if (plan.temp_node && plan.cluster_of(plan.temp_node->node.name) == cluster)
    settings.servers.push_back(net::client_address(plan.temp_node->node));
  const bool has_own_user = plan.probe && !plan.probe->auth.empty();
  settings.auth = plan::with_tls_of(has_own_user ? plan.probe->auth : plan.auth, plan);
  if (!plan.probe) return settings;
  settings.rate = plan.probe->rate;
  settings.subscribers = plan.probe->subscribers;
  return settings;
}

TrafficProbe::TrafficProbe(std::unique_ptr<State> state) : state_(std::move(state)) {}

TrafficProbe::~TrafficProbe() {
  State::stop_threads(state_->sender_threads);
  State::stop_threads(state_->maintenance_threads);
}

base::Result<std::unique_ptr<TrafficProbe>> TrafficProbe::start(const ProbeSettings& settings,
                                                                base::Clock& clock) {
  auto state = std::make_unique<State>(settings, clock);
  for (const auto& server : settings.servers)
    state->servers.urls.push_back(net::client_url(server));
  state->servers.auth = settings.auth;
  state->servers.subject = settings.subject;
  if (settings.subject.empty()) {
    state->servers.subject =
        fmt::format("_natsctl.probe.{}.{}", ::getpid(), clock.wall().time_since_epoch().count());
  }
  if (auto connected = state->connect(); !connected)
    return std::move(connected).error().in("probe");
  state->start_threads();
  return std::unique_ptr<TrafficProbe>(new TrafficProbe(std::move(state)));
}

ProbeResult TrafficProbe::result() const {
  return state_->ledger.result(state_->clock.now(), false);
}

Gaps TrafficProbe::take_gaps() {
  return state_->ledger.take_gaps();
}

ProbeResult TrafficProbe::finish() {
  State::stop_threads(state_->sender_threads);
  const auto is_complete = [this] { return state_->ledger.complete(); };
  const auto waited =
      base::wait_until({"", kArrivalTimeout, kMaintainInterval},
                       is_complete,
                       {.clock = &state_->clock, .stop = base::wait_context().stop});
  // After a cancellation, a message that is still on its way does not count as lost.
  return state_->ledger.result(state_->clock.now(), static_cast<bool>(waited));
}

}  // namespace probe
