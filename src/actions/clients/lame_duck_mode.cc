// SPDX-License-Identifier: Apache-2.0
#include "actions/clients/lame_duck_mode.h"

#include "actions/clients/client_drain.h"
#include "actions/clients/reconnects.h"
#include "actions/common/server.h"
#include "base/files.h"
#include "clients/client_balance.h"
#include "clients/pacing.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "net/nats_connection.h"
#include "plan/tls_settings.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"
#include "rules/behavior.h"

#include <algorithm>
#include <atomic>
#include <optional>

#include <fmt/core.h>

namespace actions {

namespace {

using base::ErrorCode;

// Client libraries try the next server immediately, and again every 2 s. Some give up after 20 s.
constexpr auto kStrandedTimeout = std::chrono::seconds(8);
constexpr int kMinStranded = 3;

// The time for a server in lame duck mode to notify its clients; it may shut down JetStream first.
constexpr auto kNoticeTimeout = std::chrono::seconds(10);
constexpr auto kNoticePollInterval = std::chrono::milliseconds(20);
constexpr auto kUnobservedNoticeDelay =
    std::chrono::seconds(1);  // if the notification cannot be observed

constexpr std::size_t kMaxStragglers = 8;
constexpr auto kTimeToLeave = std::chrono::milliseconds(500);

// Extra time for natsctl to try gentler signals before the platform kills the server.
constexpr auto kEscalationTime = std::chrono::seconds(20);

// Detects when none of the clients disconnected by lame duck mode can reach another server.
class StrandedClients {
 public:
  StrandedClients(const Context& context, const plan::Node& node)
      : context_(context), node_(node.name) {
    auto before = list_connections(context.poller, cluster::Poller::Subjects::omit, node_);
    can_be_stranded_ = before && !context.plan.has_unmonitored_servers();
    if (before) before_ = *std::move(before);
  }

  bool are_among(std::vector<nats::ConnInfo> closed) {
    std::erase_if(closed, [](const auto& client) {
      return client.reason != "Server Shutdown" || !clients::is_application(client);
    });
    if (!can_be_stranded_ || closed.empty()) return false;
    const auto time = context_.clock.now();
    if (!first_closed_) first_closed_ = time;
    if (time - *first_closed_ < kStrandedTimeout || std::ssize(closed) < kMinStranded) return false;
    const auto now = list_connections(context_.poller, cluster::Poller::Subjects::omit, node_);
    const auto arrivals = clients::find_arrivals(node_, closed, before_, now ? *now : before_);
    // If clients are still authenticating elsewhere, stopping early would add to that load.
    can_be_stranded_ = now && arrivals.moved == 0 && arrivals.authenticating.empty();
    return can_be_stranded_;
  }

 private:
  const Context& context_;
  const std::string node_;
  clients::Connections before_;
  bool can_be_stranded_ = false;
  std::optional<base::Time> first_closed_;
};

base::Result<void> enter_lame_duck_mode(Context& context,
                                        const plan::Node& node,
                                        const base::ProcessId& id,
                                        base::nanoseconds limit) {
  auto* executor = TRY(executor_of(context, node.name));
  auto sent =
      context.plan.is_member(node.name)
          ? executor->restart({.server = id,
                               .stop_timeout = limit + kEscalationTime,
                               .start = platform::start_spec(node),
                               .reboots_host = context.step.action == playbook::kRebootHost})
          : executor->signal(platform::Signal::lame_duck, id);
  if (sent) base::report_progress(node.name + ": the server is in lame duck mode");
  return sent || sent.error().code != ErrorCode::not_found ? sent : base::Result<void>();
}

// For a server whose clients cannot move: notifies them, then stops the server immediately.
base::Result<void> notify_and_stop(Context& context,
                                   const plan::Node& node,
                                   const base::ProcessId& id,
                                   base::nanoseconds limit) {
  std::atomic<bool> notified = false;
  const auto observer = net::NatsConnection::open(
      {.servers = {net::client_url(node)},
       .name = std::string(cluster::kProbeName),
       .auth = plan::with_tls_of(context.plan.auth, context.plan),
       .reconnect = net::ConnectSettings::Reconnect::none,
       .events = {.lame_duck = [&] { notified = true; }, .closed = [&] { notified = true; }}});

  TRY(enter_lame_duck_mode(context, node, id, limit));
  const auto is_notified = [&] { return notified.load(); };
  TRY(context.wait_until({node.name + ": waiting for the lame duck notification",
                          observer ? kNoticeTimeout : kUnobservedNoticeDelay,
                          kNoticePollInterval},
                         is_notified));

  context.add_note(
      "stopped the server right after notifying its clients, because no other server can accept "
      "them");
  return stop_with_escalation(context, node, id);
}

// Returns whether the server has no routes to other servers.
bool has_no_routes(const Context& context, const std::string& node) {
  const auto snapshot = context.poller.cached();
  const auto* sample = snapshot.find(node);
  return sample && sample->routez && cluster::route_peers(*sample).empty();
}

// Detects that the grace period of a server has begun. It has then moved its leaders, and the other
// servers no longer advertise it. Source: nats-server server/server.go, sendLDMToRoutes.
class GracePeriod {
 public:
  // Must be constructed before the server enters lame duck mode.
  GracePeriod(const Context& context, const std::string& node) : context_(context), node_(node) {
    const auto now = context_.poller.cached();
    const auto* own = now.find(node);
    has_streams_ = own != nullptr && own->jetstream && own->jetstream->jsz.streams > 0;
    keeps_jetstream_ =
        own != nullptr && own->varz &&
        rules::Behavior("lame-duck-stops-jetstream").is_missing_in(own->varz->version);
    for (const auto* peer : context.plan.nodes_of_cluster(context.plan.cluster_of(node))) {
      const auto* sample = now.find(peer->name);
      if (peer->name == node || !sample || !sample->varz) continue;
      peer_ = peer->name;
      advertised_ = count_advertised();
      break;
    }
  }

  bool has_begun() {
    if (begun_) return true;
    const auto now = advertised_ > 0U ? count_advertised() : std::nullopt;
    if (advertised_ == 0U ? has_been_in_lame_duck_mode() : now && *now < *advertised_)
      begun_ = context_.clock.now();
    return begun_.has_value();
  }

  // Returns whether the server need not wait for this many clients. Its streams are offline
  // meanwhile, and so few clients cause no burst of reconnects. Clients that handle the notification
  // leave within milliseconds. A server that advertises nothing may be behind a load balancer, which
  // needs the time to notice.
  bool can_end_with(std::size_t clients) {
    const bool are_few = has_streams_ && context_.plan.policy.drain.adaptive && advertised_ > 0U &&
                         clients <= kMaxStragglers;
    had_clients_ |= clients > 0;
    if (clients > 0 && !are_few) return false;
    // A server that had no clients exits by itself.
    return has_begun() &&
           ((clients == 0 && had_clients_) || context_.clock.now() - *begun_ >= kTimeToLeave);
  }

 private:
  // If no servers are advertised, infer the state from the closed port and any JetStream shutdown.
  // The delay lets a Service drop the endpoint.
  bool has_been_in_lame_duck_mode() {
    if (!since_) {
      const auto health = context_.poller.request(node_,
                                                  cluster::MonitoringEndpoint::healthz,
                                                  base::Json::object({{"js-enabled-only", true}}));
      if (!health || (*health)["status"].text() == "ok" || is_stopping_jetstream()) return false;
      since_ = context_.clock.now();
    }
    return context_.clock.now() - *since_ >= kUnobservedNoticeDelay;
  }

  bool is_stopping_jetstream() const {
    if (keeps_jetstream_) return false;
    const auto jsz = context_.poller.request(node_, cluster::MonitoringEndpoint::jsz, {});
    return !jsz || !(*jsz)["disabled"].boolean();
  }

  std::optional<std::size_t> count_advertised() const {
    const auto varz = context_.poller.request(peer_, cluster::MonitoringEndpoint::varz, {});
    return varz ? std::optional((*varz)["connect_urls"].items().size()) : std::nullopt;
  }

  const Context& context_;
  const std::string node_;
  bool has_streams_ = false;
  bool keeps_jetstream_ = false;  // in lame duck mode
  bool had_clients_ = false;
  std::optional<base::Time> since_;
  std::optional<base::Time> begun_;
  std::string peer_;
  std::optional<std::size_t> advertised_;
};

// Returns the file that names the node whose drain should resume once its client port is closed.
base::fs::path closed_port_file(const Context& context) {
  return context.run_directory / "needs-closed-port";
}

StepResult stop_and_record(Context& context,
                           const plan::Node& node,
                           const platform::RunningServer& server,
                           const std::function<StepResult()>& confirm,
                           DrainRecorder& recorder) {
  const bool is_evicted = TRY(facts_of(context, node)).is_restarting;
  StrandedClients stranded(context, node);
  GracePeriod grace(context, node.name);
  const auto limit = drain_limit(context.plan, node, count_consumers_before(context, node));
  bool moves_rest = base::read_or_empty(closed_port_file(context)) == node.name;

  if (!is_evicted && !is_in_lame_duck_mode(server, node)) {
    TRY(recorder.confirm_stop(confirm));
    if (has_no_routes(context, node.name)) return notify_and_stop(context, node, server.id, limit);
  }
  if (!is_evicted) TRY(enter_lame_duck_mode(context, node, server.id, limit));

  bool is_done = false;
  auto exited = recorder.wait_for_exit(server.id, limit, [&] {
    const auto remaining = recorder.remaining();
    if (moves_rest && remaining != 0U && grace.has_begun()) {
      moves_rest = false;
      drain_in_lame_duck_mode(context, node);
      return false;
    }
    is_done = remaining && grace.can_end_with(*remaining);
    return is_done || stranded.are_among(recorder.closed());
  });
  if (exited || exited.error().code != ErrorCode::timeout) return exited;

  if (!is_done)
    context.add_note("stopped before lame duck mode was complete: " + exited.error().what);
  return stop_with_escalation(context, node, server.id);
}

}  // namespace

bool is_in_lame_duck_mode(const platform::RunningServer& server, const plan::Node& node) {
  return !std::ranges::contains(server.listens, node.client.port);
}

StepResult move_clients_away(Context& context, const plan::Node& node) {
  if (has_no_routes(context, node.name)) return {};
  const auto drained = drain_before_lame_duck(context, node);
  if (drained.obstacle) return *drained.obstacle;
  if (!drained.needs_closed_port) return {};
  return base::write_file(closed_port_file(context), node.name);
}

StepResult stop_by_lame_duck_mode(Context& context,
                                  const plan::Node& node,
                                  const platform::RunningServer& server,
                                  const std::function<StepResult()>& confirm) {
  DrainRecorder recorder(context, node);
  TRY(stop_and_record(context, node, server, confirm, recorder));
  recorder.finish();
  return {};
}

}  // namespace actions
