// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/common/client_drain.h"
#include "actions/common/manual_commands.h"
#include "actions/common/reconnects.h"
#include "actions/common/server.h"
#include "clients/client_balance.h"
#include "clients/pacing.h"
#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"
#include "net/nats_connection.h"

#include <algorithm>
#include <atomic>
#include <optional>

#include <fmt/core.h>

// lame-duck: puts the server into lame duck mode, in which it closes its clients gradually and then
// exits. A server without clients exits immediately, so with an adaptive drain, natsctl moves the
// clients itself first (client_drain.h) and lame duck mode only stops the empty server. Clients
// that know no other server wait for this one after it has closed them, and may give up. If that is
// true of all that it has closed, the server is stopped without waiting for the rest.
// Source: docs.nats.io/running-a-nats-service/nats_admin/lame_duck_mode
namespace actions {

namespace {

using base::ErrorCode;

// Client libraries try the next server immediately, and again every 2 s. Some give up after 20 s.
constexpr auto kStrandedTimeout = std::chrono::seconds(8);
constexpr int kMinStranded = 3;

// The time for a server in lame duck mode to notify its clients; it shuts down JetStream first.
constexpr auto kNoticeTimeout = std::chrono::seconds(10);
constexpr auto kNoticePollInterval = std::chrono::milliseconds(20);
constexpr auto kUnobservedNoticeDelay =
    std::chrono::seconds(1);  // if the notification cannot be observed

// Detects that none of the clients that lame duck mode has closed finds another server.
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
    // Slow logins elsewhere would get worse.
    can_be_stranded_ = now && arrivals.moved == 0 && arrivals.logging_in.empty();
    return can_be_stranded_;
  }

 private:
  const Context& context_;
  const std::string node_;
  clients::Connections before_;
  bool can_be_stranded_ = false;
  std::optional<base::Time> first_closed_;
};

// For a server whose clients cannot move: notifies them, then stops the server immediately.
base::Result<void> notify_and_stop(Context& context,
                                   const plan::Node& node,
                                   platform::Executor& executor,
                                   const base::ProcessId& id) {
  std::atomic<bool> notified = false;
  const auto observer = net::NatsConnection::open(
      {.servers = {net::client_url(node)},
       .name = std::string(cluster::kProbeName),
       .auth = context.plan.auth,
       .reconnect = net::ConnectSettings::Reconnect::none,
       .events = {.lame_duck = [&] { notified = true; }, .closed = [&] { notified = true; }}});
  TRY(executor.signal(platform::Signal::lame_duck, id));
  const auto is_notified = [&] { return notified.load(); };
  TRY(context.wait_until({node.name + ": waiting for the lame duck notification",
                          observer ? kNoticeTimeout : kUnobservedNoticeDelay,
                          kNoticePollInterval},
                         is_notified));
  context.add_note(
      "no other server can accept its clients: notified them and stopped the server immediately");
  return stop_with_escalation(context, node, id);
}

// Returns whether the server has no routes to other servers.
bool is_alone(const Context& context, const std::string& node) {
  const auto snapshot = context.poller.latest();
  const auto* sample = snapshot.find(node);
  return sample && sample->routez && cluster::route_peers(*sample).empty();
}

// Detects lame duck mode by the process: it is running, but no longer listens on its client port.
// Source: nats-server server/server.go, lameDuckMode closes the listener first.
bool is_in_lame_duck_mode(const platform::RunningServer& server, const plan::Node& node) {
  const auto& ports = server.listens;
  return std::find(ports.begin(), ports.end(), node.client.port) == ports.end();
}

base::Result<ActionStatus> probe(Context& context) {
  const auto* node = TRY(node_of(context));
  context.facts.reset();  // a probe needs current data
  const auto facts = TRY(facts_of(context, *node));
  if (!facts.running) return ActionStatus::yes;
  const auto before = context.before.find(node->name);
  const auto snapshot = context.poller.poll_now(node->name);
  const auto* sample = snapshot.find(node->name);
  const bool is_restarted = before != context.before.end() && sample && sample->varz &&
                            sample->varz->server_id != before->second.server_id &&
                            sample->varz->version == context.plan.release.version;
  // The state of the cluster takes precedence over the journal.
  if (is_restarted) return ActionStatus::yes;
  return is_in_lame_duck_mode(*facts.running, *node) && !facts.running->release.empty()
             ? ActionStatus::partly
             : ActionStatus::no;
}

base::Result<void> drain_and_stop(Context& context,
                                  const plan::Node& node,
                                  const platform::RunningServer& server,
                                  DrainRecorder& recorder) {
  auto* executor = TRY(executor_of(context, node.name));
  StrandedClients stranded(context, node);
  if (!is_in_lame_duck_mode(server, node)) {
    const bool has_no_routes = is_alone(context, node.name);
    if (!has_no_routes) drain_before_lame_duck(context, node);
    TRY(recorder.confirm_stop());
    if (has_no_routes) return notify_and_stop(context, node, *executor, server.id);
    if (auto sent = executor->signal(platform::Signal::lame_duck, server.id); !sent) {
      if (sent.error().code == ErrorCode::not_found) return {};
      return sent;
    }
    context.report_progress(
        fmt::format("{}: process {} is in lame duck mode", node.name, server.id.pid));
  }
  auto exited =
      recorder.wait_for_exit(server.id, [&] { return stranded.are_among(recorder.closed()); });
  if (exited || exited.error().code != ErrorCode::timeout) return exited;
  context.add_note("stopped before lame duck mode was complete: " + exited.error().what);
  return stop_with_escalation(context, node, server.id);
}

base::Result<void> apply(Context& context) {
  const auto* node = TRY(node_of(context));
  TRY(adopt(context, *node));
  auto server = verified_server(context, *node);
  if (!server && server.error().code == ErrorCode::not_found) return {};
  if (!server) return std::move(server).error();
  DrainRecorder recorder(context, *node);
  TRY(drain_and_stop(context, *node, *server, recorder));
  recorder.finish();
  return {};
}

std::vector<std::string> manual_commands(const plan::Plan& plan, const playbook::Step& step) {
  const auto* node = manual_node(plan, step);
  return node ? runbook_of(plan, *node)->drain() : Lines();
}

}  // namespace

Action lame_duck() {
  return {.name = "lame-duck", .probe = probe, .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
