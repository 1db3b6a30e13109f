// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/lame_duck_mode.h"
#include "actions/clients/reconnects.h"
#include "actions/common/manual_commands.h"
#include "actions/common/route_rejection.h"
#include "actions/common/server.h"
#include "actions/jetstream/replicas.h"
#include "actions/target_test.h"
#include "base/text.h"
#include "cluster/client_library.h"
#include "cluster/restart_risks.h"
#include "cluster/temp_node_access.h"
#include "config/read_config.h"
#include "config/temp_node_config.h"
#include "findings/acceptances.h"
#include "net/dialer.h"
#include "net/reachability.h"
#include "parity/test_target.h"
#include "platform/exit_evidence.h"
#include "platform/platform.h"
#include "platform/temp_node_neighbor.h"
#include "playbook/playbook.h"
#include "release/complete_releases.h"

#include <algorithm>

#include <fmt/core.h>

// add-temp-node and remove-temp-node: run an additional server during the upgrade, to which clients
// can reconnect.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

const findings::Kind kTempNodeUnreachable(
    {.id = "temp-node-unreachable",
     .severity = findings::Severity::note,
     .why =
         "Clients and leaders will be moved by lame duck mode instead, which is more disruptive.",
     .explanation = "The temporary node started, but natsctl cannot connect and authenticate on "
                    "its client port. A firewall may be blocking the port. If natsctl needs this "
                    "connection to manage a stream, the run stops before the first restart."});

Result<const plan::TempNode*> require_temp_node(const Context& context) {
  if (!context.plan.temp_node) return Error(ErrorCode::invalid, "the plan has no temporary node");
  return &*context.plan.temp_node;
}

// Returns the node with the config that was created for it.
plan::Node with_generated_config(const plan::TempNode& temp) {
  auto node = temp.node;
  node.config = temp.config_file();
  return node;
}

Result<ActionStatus> probe_added(Context& context) {
  const auto* temp = TRY(require_temp_node(context));
  auto* executor = TRY(executor_of(context, temp->node.name));
  const auto facts = TRY(executor->facts());
  // A node drain evicts the temporary Pod of the previous run.
  if (!facts.running || facts.is_restarting) return ActionStatus::no;
  if (facts.running->release.empty()) {
    return Error(ErrorCode::refused,
                 fmt::format("{}: {} is used by process {}, which natsctl did not start",
                             temp->node.name,
                             temp->node.client.text(),
                             facts.running->id.pid));
  }
  return ActionStatus::yes;
}

// Returns the context of the cluster member whose user and privileges the temporary node inherits.
// That user can read the key files in the config.
Result<platform::ServerContext> inherited_server_context(const Context& context) {
  const auto* model = platform::neighbor_of_temp_node(context.plan);
  if (!model) return platform::ServerContext();
  auto* executor = TRY(executor_of(context, model->name));
  auto server = TRY(executor->context());
  if (!server.attribute("user").empty()) return server;
  return Error(ErrorCode::refused,
               model->name +
                   " is not running, so natsctl cannot tell which OS user should run the temporary "
                   "node; start " +
                   model->name);
}

// Writes the files as secrets, because the config contains every user's password.
Result<void> write_files(platform::Executor& executor,
                         const plan::TempNode& temp,
                         const playbook::Step& step,
                         const std::string& config) {
  TRY(executor.write_file(temp.config_file(), config, true));
  if (!playbook::is_access_only(step)) return {};
  const auto certificate = TRY(config::issue_access_certificate(temp));
  return executor.write_file(cluster::access_certificate_file(temp), certificate, true);
}

// Verifies the system account access that the preflight checks assumed. Missing access stops the
// run here only if a work queue needs a new leader. Other steps that need it report their own
// errors before the first restart.
Result<void> verify_access(Context& context) {
  constexpr auto kAccessTimeout = std::chrono::seconds(10);
  auto access = retry(context, kAccessTimeout, [&]() -> Result<void> {
    context.poller.refresh(cluster::Freshness::health(context.step.node));
    auto* system = context.poller.system();
    return system ? system->verify() : Error(ErrorCode::timeout, "no response");
  });
  if (access || access.error().code == ErrorCode::canceled) return access;

  context.run.record_findings({kTempNodeUnreachable.at(
      context.step.node,
      "natsctl has no access to the system account: " + access.error().what + ".",
      "Open the temporary node's client port, or add `system_auth` to the plan.")});

  findings::Findings found;
  const auto now = context.poller.cached();
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (cluster::needs_upgraded_leader(context.plan, group, now))
      found.push_back(cluster::kAckedMessagesRetained.at(
          group.path(), "The stream leader cannot be moved: " + access.error().what + "."));
  }
  return findings::refusal(found, context.plan.policy.accept);
}

// A port that a firewall rejects looks unused, so it can be tested only once the server listens.
Result<void> verify_ports(Context& context, const plan::Node& node) {
  const auto now = context.poller.cached();
  if (const auto* sample = now.find(node.name); sample && sample->varz) return {};
  const auto facts = TRY(TRY(executor_of(context, node.name))->facts());
  const auto address = node.monitor ? node.monitor : node.client;
  if (!facts.running || !std::ranges::contains(facts.running->listens, address.port) ||
      !net::is_out_of_reach(net::with_host_zone(address, node.executor)))
    return {};
  return Error(
      ErrorCode::refused,
      fmt::format("{}: {} is unreachable from this machine, and its host does not allow tunnels; "
                  "open the temp_node ports, or set `temp_node: {{ use: never }}` in a plan",
                  node.name,
                  address.text()));
}

// Records a risk if the node that is about to be started again has crashed with the target. The runner
// then stops before the next member does. A mere SIGKILL may have come from an operator or the kernel.
void report_previous_crash(Context& context,
                           platform::Executor& executor,
                           const cluster::Snapshot& now) {
  if (!context.temp_node_expected) return;
  const auto facts = executor.facts();
  if (!facts || !is_untried_target(context.plan, now, facts->active_release)) return;
  const auto exit = executor.find_exit({});
  if (!exit || !platform::begins_stack_trace(exit->log) || parity::blames_environment(exit->log))
    return;
  context.run.record_findings(
      {temp_node_crash(facts->active_release, "crashed with " + exit->log)});
}

StepResult start_temp_node(Context& context) {
  const auto* temp = TRY(require_temp_node(context));
  const auto node = with_generated_config(*temp);
  if (TRY(probe_added(context)) == ActionStatus::yes) {
    context.poller.add(node);
    return {};
  }

  auto* executor = TRY(executor_of(context, node.name));
  const auto now = context.poller.fetch(cluster::Freshness::health());
  report_previous_crash(context, *executor, now);
  const auto version = TRY(release::stage_temp_node(context.plan, now, context.executors));
  // The config depends on the version, which is a member's if the target release is not at hand.
  auto plan = context.plan;
  plan.temp_node->node.release.emplace().version = version;

  const auto configs = config::read_server_configs(plan);
  const bool is_access_only = playbook::is_access_only(context.step);
  const bool gives_access =
      is_access_only || config::can_share_temp_node(plan, configs, &context.poller);
  const auto config =
      TRY(is_access_only ? config::write_access_config(plan, configs)
                         : config::write_temp_config(plan, configs, nullptr, &context.poller));

  // A host gets the files only after an activation.
  const auto& traits = platform::traits_of(node.executor);
  const bool may_have_files = traits.uses_images || !TRY(executor->facts()).active_release.empty();
  TRY(executor->activate(version));
  // Removes leftovers. A mounted directory also holds the active release, and is only overwritten.
  if (may_have_files && !traits.has_read_only_directory)
    TRY(config::remove_temp_config(*executor, *temp));
  const auto model = TRY(inherited_server_context(context));
  TRY(executor->prepare_new_server(config::accounts_directory(node), model));
  TRY(write_files(*executor, *temp, context.step, config));

  TRY(start_and_wait(context, node));
  TRY(verify_ports(context, node));
  return gives_access ? verify_access(context) : Result<void>();
}

Result<ActionStatus> probe_removed(Context& context) {
  const auto* temp = TRY(require_temp_node(context));
  auto* executor = TRY(executor_of(context, temp->node.name));
  const auto facts = TRY(executor->facts());
  if (facts.running) return ActionStatus::no;
  return executor->read_file(temp->config_file()) ? ActionStatus::partly : ActionStatus::yes;
}

// If true, the caller skips lame duck mode, which would only wait for natsctl's own connections.
bool serves_only_natsctl(const Context& context, const plan::Node& node) {
  const auto snapshot = context.poller.cached();
  const auto* sample = snapshot.find(node.name);
  if (!sample || !sample->varz) return playbook::is_access_only(context.step);
  if (cluster::is_access_only(*sample)) return true;
  const auto clients = context.poller.clients(node.name);
  return cluster::gives_access(*sample) && clients &&
         std::ranges::all_of(*clients, [](const auto& client) {
           return client.name == cluster::kSystemClientName ||
                  client.name == cluster::kRequestClientName;
         });
}

StepResult drain_and_stop(Context& context, const plan::Node& node) {
  const auto server = verified_server(context, node);
  if (!server && server.error().code == ErrorCode::not_found) return {};
  if (!server) return server.error();
  if (serves_only_natsctl(context, node)) return stop_with_escalation(context, node, server->id);
  if (!is_in_lame_duck_mode(*server, node)) TRY(move_clients_away(context, node));
  if (serves_only_natsctl(context, node)) {
    TRY(stop_with_escalation(context, node, server->id));
    return wait_for_reconnects(context);
  }
  TRY(stop_by_lame_duck_mode(context, node, *server));
  return wait_for_reconnects(context);
}

StepResult tear_down_temp_node(Context& context) {
  const auto* temp = TRY(require_temp_node(context));
  const auto node = with_generated_config(*temp);
  TRY(drain_and_stop(context, node));
  auto* executor = TRY(executor_of(context, node.name));
  return config::remove_temp_config(*executor, *temp);
}

// The runbook calls natsctl, because deriving the temporary node's config by hand is impractical.
Lines add_commands(const Manual& manual, const playbook::Step& step) {
  if (playbook::is_access_only(step)) return {manual.natsctl({"add-temp-node", "--access-only"})};
  return {manual.natsctl({"add-temp-node"})};
}

Lines remove_commands(const Manual& manual, const playbook::Step&) {
  return {manual.natsctl({"remove-temp-node"})};
}

}  // namespace

Action add_temp_node() {
  return {.name = "add-temp-node",
          .probe = probe_added,
          .apply = start_temp_node,
          .manual_commands = add_commands,
          .diagnose = check_temp_node_not_rejected};
}

Action remove_temp_node() {
  return {.name = "remove-temp-node",
          .probe = probe_removed,
          .apply = tear_down_temp_node,
          .manual_commands = remove_commands};
}

}  // namespace actions
