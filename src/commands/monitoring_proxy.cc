// SPDX-License-Identifier: Apache-2.0
#include "commands/monitoring_proxy.h"

#include "base/first_few.h"
#include "base/wait.h"
#include "commands/access_node.h"
#include "output/console.h"
#include "plan/temp_node.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

base::Result<void> remove_monitoring_proxy(Session& session) {
  TRY(apply_outside_run(session, "remove-temp-node"));
  return session.executors.at(session.plan.temp_node->node.name)->forget();
}

// Succeeds if at least one member responds through the proxy. The checks report the others.
base::Result<void> start_monitoring_proxy(Session& session) {
  constexpr auto kRouteTimeout = std::chrono::seconds(10);
  TRY(apply_outside_run(session, "remove-temp-node"));  // a leftover node may use other ports
  TRY(apply_outside_run(session, "add-temp-node"));

  const auto& nodes = session.plan.nodes;
  std::ptrdiff_t seen = 0;
  const auto sees_all = [&] {
    const auto now = session.poller->fetch(cluster::Freshness::health());
    seen = std::ranges::count_if(nodes, [&](const plan::Node& node) {
      const auto* sample = now.find(node.name);
      return !node.monitor && sample && sample->varz;
    });
    return seen == std::ranges::count_if(nodes, [](const auto& node) { return !node.monitor; });
  };
  TRY(base::wait_until({"waiting for the temporary node's routes", kRouteTimeout}, sees_all));
  if (seen > 0) return {};
  return base::Error(
      base::ErrorCode::refused,
      "the servers are not accepting routes from the temporary node; check the server logs");
}

}  // namespace

MonitoringProxy::~MonitoringProxy() {
  if (!removes_node_) return;
  const base::CleanupScope cleanup;
  if (const auto removed = remove_monitoring_proxy(session_); !removed)
    output::print_error("the temporary node will remain until it expires: " + removed.error().what);
}

int MonitoringProxy::open(bool is_confirmed) {
  if (!needs_monitoring_proxy(session_)) return run::kSuccess;

  const auto reason = name_unmonitored_members(session_.plan) + " no monitoring port.";
  if (is_confirmed) {
    output::print_error(reason + " Adding a temporary node for monitoring.");
  } else if (const int exit_code = output::ask_to_confirm(
                 with_target(reason + " Add a temporary node for monitoring", session_.target()) +
                 "?")) {
    return exit_code;
  }

  if (!session_.complete_releases(release::ReleaseFor::temp_node)) return run::kRefused;
  removes_node_ = true;
  const auto started = start_monitoring_proxy(session_);
  if (started) return run::kSuccess;
  if (const int exit_code = output::fail_if_interrupted(session_.settings.output)) return exit_code;
  return output::fail(
      session_.settings.output,
      run::Reason::not_ready,
      "cannot monitor the servers through the temporary node: " + started.error().what);
}

RunSummary MonitoringProxy::after(RunSummary run) {
  if (plan::is_watched_through_temp_node(session_.plan) && !run.events.empty()) {
    const bool belongs_to_another =
        run.reason == run::Reason::locked || run.reason == run::Reason::superseded;
    const auto state = run::fold(run.events);
    const bool is_at_rest = run.exit_code() == run::kPaused && state.phase == run::Phase::paused &&
                            run.reason != run::Reason::connection_lost &&
                            state.node_in_progress().empty();
    if (!belongs_to_another) removes_node_ = state.phase == run::Phase::finished || is_at_rest;
  }
  return run;
}

bool needs_monitoring_proxy(Session& session) {
  if (!plan::is_watched_through_temp_node(session.plan)) return false;
  const auto& name = session.plan.temp_node->node.name;
  const auto now = session.poller->fetch(cluster::Freshness::health(name));
  const auto* sample = now.find(name);
  return sample == nullptr || !sample->varz;
}

int refuse_unmonitored(const Session& session) {
  return output::fail(
      session.settings.output,
      run::Reason::findings,
      name_unmonitored_members(session.plan) +
          " no monitoring port that natsctl can find, so the cluster's health is unknown; set "
          "`http_port: 8222` in the configs (`-m 8222` on the command line), or pass system "
          "account credentials with --system-user or --system-creds. natsctl upgrade needs "
          "neither, because it monitors them through a temporary node");
}

std::string name_unmonitored_members(const plan::Plan& plan) {
  constexpr std::size_t kMaxNames = 3;
  std::vector<std::string> names;
  for (const auto& node : plan.nodes) {
    if (!node.monitor) names.push_back(node.name);
  }
  return base::first_few(names, kMaxNames) + (names.size() == 1 ? " has" : " have");
}

}  // namespace commands
