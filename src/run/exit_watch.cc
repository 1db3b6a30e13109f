// SPDX-License-Identifier: Apache-2.0
#include "run/exit_watch.h"

#include "base/wait.h"
#include "platform/fact_cache.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "playbook/reload.h"

#include <algorithm>
#include <mutex>
#include <utility>

namespace run {

using base::Result;

const findings::Kind kServerCrashed(
    {.id = "server-crashed",
     .severity = findings::Severity::risk,
     .why = "The change may make every server crash.",
     .explanation =
         "A server crashed after it had received the new version or config, or it exited and its "
         "platform does not say why. natsctl pauses, and changes no further server. Check the "
         "server log, and then resume or roll back. Another crash pauses the run again.\n\nAccept "
         "this risk only if the crashes are unrelated to the change, for example if the server "
         "also crashed before. natsctl then only reports them."});

namespace {

constexpr auto kPlatformPollInterval = std::chrono::seconds(1);

bool is_known(const base::ProcessId& process) {
  return process != base::ProcessId();
}

// Returns the members, and any server that the run replaces. A Pod is left out, because its owner
// removes it at any time.
std::vector<const plan::Node*> watched_nodes(const RunnerContext& context) {
  std::vector<const plan::Node*> nodes;
  for (const auto& node : context.plan.nodes)
    nodes.push_back(&node);
  for (const auto& node : context.plan.excluded_nodes) {
    if (context.executors.contains(node.name) && !platform::uses_pod_template(node))
      nodes.push_back(&node);
  }
  return nodes;
}

// Returns whether the process had the version or config that the run rolls out.
bool has_change(const RunState& state, const std::string& node, const ServerProcess& server) {
  if (!keeps_release(state.steps)) return server.version == state.release;
  const auto phase = state.phase_of(node);
  if (is_returning(phase)) return false;
  if (std::ranges::contains(playbook::reloaded_nodes(state.steps), node))
    return phase >= NodePhase::activated ||
           std::ranges::contains(playbook::nodes_with_new_config(state.steps, state.done), node);
  return phase >= NodePhase::restarting && state.before.contains(node) &&
         server.server_id != state.before.at(node).server_id;
}

}  // namespace

Result<void> ExitWatch::update(const cluster::Snapshot& now) {
  return update(now, Silent::with_closed_port);
}

Result<void> ExitWatch::update(const cluster::Snapshot& now, Silent asked) {
  if (std::exchange(is_updating_, true)) return {};
  const auto& state = recorder_.state();
  Result<void> recorded;
  std::vector<const plan::Node*> unwatched;
  for (const auto* watched : watched_nodes(context_)) {
    const auto& node = *watched;
    const auto* sample = now.find(node.name);
    if (sample == nullptr || node.name == stopping_) continue;
    if (const auto known = state.servers.find(node.name); known != state.servers.end()) {
      const auto server = known->second;
      if (!has_exited(server, *sample, asked)) continue;
      // Without a PID, the platform would describe an earlier exit.
      const auto exit =
          is_known(server.process) ? find_exit(node.name, server.process) : platform::ServerExit();
      if (!base::check_canceled()) break;  // the next process asks again
      const bool was_changed =
          context_.plan.is_member(node.name) && has_change(state, node.name, server);
      recorded = record_exit(node.name, {server, exit, was_changed});
      if (!recorded) break;
    }
    if (sample->varz && !is_from_other_server(*sample)) unwatched.push_back(&node);
  }
  if (recorded) recorded = record_processes(unwatched, now);
  is_updating_ = false;
  return recorded;
}

// A monitoring address can lead to the wrong server, for example through a load balancer.
bool ExitWatch::is_from_other_server(const cluster::Sample& sample) const {
  return sample.varz && std::ranges::any_of(recorder_.state().servers, [&](const auto& known) {
           return known.first != sample.node && known.second.server_id == sample.varz->server_id;
         });
}

bool ExitWatch::has_exited(const ServerProcess& server,
                           const cluster::Sample& sample,
                           Silent asked) {
  if (sample.varz && !is_from_other_server(sample))
    return sample.varz->server_id != server.server_id;
  if (!is_known(server.process)) return sample.is_port_closed();
  const auto& node = sample.node;
  const auto time = context_.clock.now();
  const bool is_due = !asked_at_.contains(node) || time - asked_at_[node] >= kPlatformPollInterval;
  if (asked != Silent::all && !(sample.is_port_closed() && is_due)) return false;

  platform::invalidate_cached_facts(context_.plan.find(node)->executor);
  const auto runs = context_.executors.at(node)->runs(server.process);
  asked_at_[node] = context_.clock.now();
  if (runs) is_running_[node] = *runs;
  return runs && !*runs;
}

platform::ServerExit ExitWatch::find_exit(const std::string& node, const base::ProcessId& process) {
  platform::invalidate_cached_facts(context_.plan.find(node)->executor);
  const auto exit = context_.executors.at(node)->find_exit(process);
  return exit ? *exit : platform::ServerExit();
}

Result<void> ExitWatch::record_exit(const std::string& node, const ServerExited& exited) {
  return recorder_.record({.node = node, .text = describe_exit(node, exited), .data = exited});
}

// Skips a server that its platform is restarting, because that process is about to exit. One whose
// process cannot be found is watched by its server ID alone.
Result<void> ExitWatch::record_processes(const std::vector<const plan::Node*>& nodes,
                                         const cluster::Snapshot& now) {
  std::mutex mutex;
  ServersObserved observed;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto facts = context_.executors.at(node.name)->facts();
    if (facts && facts->is_restarting) return;
    const auto& varz = *now.find(node.name)->varz;
    const std::lock_guard lock(mutex);
    observed.servers[node.name] = {
        varz.server_id,
        varz.version,
        facts && facts->running ? facts->running->id : base::ProcessId()};
  });
  if (observed.servers.empty() || !base::check_canceled()) return {};
  return recorder_.record({.data = std::move(observed)});
}

Result<std::vector<cluster::Diagnosis>> ExitWatch::diagnose(const cluster::Snapshot& now) {
  is_running_.clear();
  TRY(update(now, Silent::all));

  const auto& state = recorder_.state();
  std::vector<std::string> members;
  cluster::Inspections inspections;
  for (const auto& node : context_.plan.nodes) {
    if (now.find(node.name) == nullptr) continue;
    members.push_back(node.name);
    auto& inspection = inspections[node.name];
    inspection.is_pod = platform::uses_pod_template(node);
    if (state.servers.contains(node.name)) {
      if (is_running_.contains(node.name)) inspection.is_running = is_running_.at(node.name);
    } else if (const auto* exited = state.last_exit_of(node.name)) {
      // A supervisor may have started another process, which is not responding yet.
      if (const auto facts = context_.executors.at(node.name)->facts())
        inspection.is_running = facts->running.has_value();
      inspection.last_exit = exited->exit;
    }
  }
  return cluster::find_faults(now, members, inspections);
}

Result<void> ExitWatch::expect_exit(const std::string& node) {
  if (!std::ranges::contains(watched_nodes(context_), context_.plan.find(node))) return {};
  stopping_ = node;
  if (!recorder_.state().servers.contains(node)) return {};
  return recorder_.record({.node = node, .data = ExitExpected{}});
}

// A cached sample could be that of the stopped process.
Result<void> ExitWatch::end_step(const std::optional<base::ProcessId>& started) {
  const auto node = std::exchange(stopping_, {});
  if (node.empty()) return {};
  const auto now = context_.poller.fetch(cluster::Freshness::health(node));
  if (const auto* sample = now.find(node); started && sample != nullptr && sample->varz) {
    const ServerProcess server{sample->varz->server_id, sample->varz->version, *started};
    TRY(recorder_.record({.data = ServersObserved{{{node, server}}}}));
  }
  return update(now);
}

Result<platform::ServerExit> ExitWatch::record_exit_of_started(const std::string& node,
                                                               const base::ProcessId& process,
                                                               bool is_changed) {
  const auto& state = recorder_.state();
  const bool has_run = is_known(process);
  if (const auto* known = state.last_exit_of(node);
      known != nullptr && has_run && known->server.process == process)
    return known->exit;

  const auto exit = find_exit(node, process);
  // A start can also fail without any process, for example if an image cannot be pulled.
  if (!has_run && exit.cause != platform::ExitCause::crash) return exit;
  const auto version = is_changed ? state.release : state.version_before(node);
  TRY(record_exit(node, {{.version = version, .process = process}, exit, is_changed}));
  return exit;
}

actions::StepResult ExitWatch::check_no_crash() const {
  const auto& state = recorder_.state();
  for (const auto& node : state.crashed) {
    if (state.request || state.crashed_before_pause.contains(node) ||
        context_.plan.policy.accept.covers(kServerCrashed.id, node))
      continue;
    base::Error error(
        base::ErrorCode::refused,
        describe_exit(node, *state.last_exit_of(node)) + ", so natsctl changes no further server");
    error.risks = {findings::entry_for(kServerCrashed.at(node, {}))};
    return actions::Failure(error, Evidence::crashed, node);
  }
  return {};
}

findings::Findings find_crashes_since(const RunState& last_hop,
                                      const cluster::Snapshot& now,
                                      const platform::Executors& executors) {
  findings::Findings found;
  for (const auto& [node, server] : last_hop.servers) {
    // The checks report a server that is still down.
    const auto* sample = now.find(node);
    if (!sample || !sample->varz || sample->varz->server_id == server.server_id) continue;
    ServerExited exited{.server = server, .was_changed = has_change(last_hop, node, server)};
    if (is_known(server.process) && executors.contains(node)) {
      if (const auto exit = executors.at(node)->find_exit(server.process)) exited.exit = *exit;
    }
    if (!exited.is_evidence_against_change()) continue;
    found.push_back(kServerCrashed.at(
        node, describe_exit(node, exited) + ".", "Check its log before you upgrade any further."));
  }
  return found;
}

}  // namespace run
