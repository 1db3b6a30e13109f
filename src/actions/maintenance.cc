// SPDX-License-Identifier: Apache-2.0
#include "actions/maintenance.h"

#include "actions/action_factories.h"
#include "actions/clients/lame_duck_mode.h"
#include "actions/common/server.h"
#include "actions/jetstream/lost_raft_responses.h"
#include "actions/step_down.h"
#include "base/files.h"
#include "base/lease_check.h"
#include "base/shell.h"
#include "base/surroundings.h"
#include "base/text.h"
#include "checks/host_checks.h"
#include "platform/last_output.h"
#include "platform/machine.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"

#include <fmt/core.h>

namespace actions {

const findings::Kind kVersionChanged(
    {.id = "version-changed",
     .severity = findings::Severity::error,
     .why = "natsctl has not checked whether it is safe to upgrade to this version.",
     .explanation = "A package manager may upgrade nats-server along with other packages. natsctl "
                    "detects this after your command and stops before the next host. `natsctl "
                    "restart` then continues as an upgrade to that version, with the usual "
                    "preflight checks and confirmation. To avoid this, hold the package, or use "
                    "`natsctl upgrade --to VERSION` with the same options."});

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// ---- maintain-host

constexpr base::nanoseconds kMaintenanceTimeout = std::chrono::hours(1);

// Substitutes {host} and {node}. Names are shell-quoted, since they may come from Kubernetes.
std::string expand_placeholders(std::string command, const playbook::Step& step) {
  for (const auto& [variable, name] :
       {std::pair("{host}", step.argument(playbook::kHost)), std::pair("{node}", step.node)}) {
    const auto word = base::shell_word(name);
    for (auto at = command.find(variable); at != std::string::npos;
         at = command.find(variable, at + word.size()))
      command.replace(at, std::string_view(variable).size(), word);
  }
  return command;
}

Result<void> check_exit_status(const std::string& command,
                               const std::string& host,
                               const Result<base::CommandResult>& result) {
  constexpr std::size_t kMaxOutput = 1500;
  if (!result) return Error(result.error()).in(fmt::format("`{}` on {}", command, host));
  if (result->ok()) return {};
  const auto output = base::trim(result->output);
  return Error(ErrorCode::io,
               fmt::format("`{}` exited with status {} on {}{}",
                           command,
                           result->status,
                           host,
                           platform::format_last_lines(std::string(output.substr(
                               output.size() - std::min(output.size(), kMaxOutput))))));
}

// Removes the temporary node from the host, because `kubectl drain` refuses to evict a Pod without
// a controller. The run starts the temporary node again afterwards.
StepResult clear_machine_of_temp_node(Context& context) {
  if (!context.temp_node_expected || !context.plan.temp_node) return {};
  const auto facts = TRY(facts_of(context, context.plan.temp_node->node));
  if (facts.machine != context.step.argument(playbook::kHost)) return {};
  return remove_temp_node().apply(context);
}

Result<void> check_release(Context& context, const plan::Node& node) {
  const auto now = context.poller.fetch(cluster::Freshness::health(node.name));
  const auto* sample = now.find(node.name);
  const auto before = context.before.find(node.name);
  for (const auto& version : {TRY(platform::installed_version(node)),
                              sample && sample->varz ? sample->varz->version : std::string()}) {
    if (version.empty() || version == context.plan.release.version ||
        (before != context.before.end() && version == before->second.version))
      continue;
    const auto finding = kVersionChanged.at(
        version, fmt::format("The command installed nats-server {} on {}.", version, node.name));
    context.run.record_findings({finding});
    return Error(ErrorCode::refused, findings::to_line(finding));
  }
  return {};
}

StepResult run_commands(Context& context) {
  const auto* node = TRY(require_step_node(context));
  const auto& step = context.step;
  const auto host = step.argument(playbook::kHost);
  TRY(context.run.wait_until_safe_to_stop());  // a command may stop the server
  if (const auto command = expand_placeholders(step.argument(playbook::kRunLocal), step);
      !command.empty()) {
    TRY(clear_machine_of_temp_node(context));
    TRY(base::confirm_lease());
    const auto result = base::run_command(base::operator_command(
        command,
        {.argv = {},
         .timeout = kMaintenanceTimeout,
         .environment = {{"NATSCTL_NODE", node->name}, {"NATSCTL_RUN", context.run_id}},
         .progress = "waiting for `" + command + "`"}));
    TRY(check_exit_status(command, "this host", result));
  }
  if (const auto command = expand_placeholders(step.argument(playbook::kRun), step);
      !command.empty())
    TRY(check_exit_status(
        command, host, platform::run_on_machine(*node, command, kMaintenanceTimeout)));
  return check_release(context, *node);
}

// ---- reboot-host

// Holds the host's boot ID from before the reboot. Written before the reboot is requested (I13).
base::fs::path boot_file(const Context& context) {
  return context.run_directory / ("boot-of-" + context.step.node);
}

// Waits until the host reports a boot ID other than `former`, which may be empty.
Result<platform::Boot> wait_for_host(Context& context,
                                     const plan::Node& node,
                                     const std::string& former) {
  // A large machine can spend minutes in firmware initialization.
  const auto timeout = 3 * context.plan.policy.gates.timeout;
  const auto host = node.executor.host_name();
  Result<platform::Boot> boot = platform::Boot();
  const auto has_booted = [&]() -> Result<bool> {
    const base::ProgressScope silence([](const std::string&) {});
    boot = platform::read_boot(node);
    if (!boot || boot->id != former) return static_cast<bool>(boot);
    const auto facts = context.executors.at(node.name)->facts();
    if (facts && facts->running && !facts->is_restarting &&
        TRY(platform::read_boot(node)).id == former)
      return Error(ErrorCode::io,
                   host + " failed to reboot; run `systemctl reboot` on the host to see why");
    return false;
  };

  if (TRY(context.wait_until(
          {"waiting for " + host + " to reboot", timeout, std::chrono::milliseconds(500)},
          has_booted)))
    return boot;
  return Error(ErrorCode::timeout,
               fmt::format("{} did not come back within {}: {}",
                           host,
                           base::format_duration(timeout),
                           boot ? "the host never shut down"
                                : "the host is unreachable over ssh; check its console"));
}

// Drains the host's other members, which may have regained leaders and clients since their steps.
StepResult drain_colocated_members(Context& context, const plan::Node& node) {
  for (const auto& other : context.plan.nodes) {
    if (other.name == node.name || other.executor.host_name() != node.executor.host_name())
      continue;
    const playbook::Step part{.id = context.step.id, .action = "move-clients", .node = other.name};
    auto node_context = context_for(context, part);
    TRY(move_leaders_away(node_context));
    TRY(move_clients_away(node_context, other));
  }
  return findings::refusal(
      checks::check_quorum_without_host(context.plan, node, context.poller.fetch()), {});
}

StepResult request_reboot(Context& context, const plan::Node& node, const std::string& boot) {
  TRY(drain_colocated_members(context, node));
  TRY(adopt(context, node));
  const auto server = verified_server(context, node);
  if (!server && server.error().code != ErrorCode::not_found) return server.error();
  if (!server) TRY(context.run.wait_until_safe_to_stop());

  TRY(base::write_file(boot_file(context), boot));
  auto& executor = *context.executors.at(node.name);
  if (!server) return executor.restart({.server = {}, .reboots_host = true});

  bool is_confirmed = false;
  auto stopped = stop_by_lame_duck_mode(context, node, *server, [&] {
    auto confirmed = context.run.wait_until_safe_to_stop();
    is_confirmed = static_cast<bool>(confirmed);
    return confirmed;
  });
  // The host may go down before natsctl sees the server exit.
  const bool is_gone = !stopped && is_confirmed && !stopped.failure().is_canceled();
  return is_gone ? StepResult() : stopped;
}

StepResult reboot_member(Context& context) {
  const auto* node = TRY(require_step_node(context));
  auto former = base::read_or_empty(boot_file(context));
  const auto boot =
      former.empty() ? TRY(platform::read_boot(*node)) : TRY(wait_for_host(context, *node, {}));
  const bool is_optional = former.empty() && context.step.args.contains(playbook::kIf);
  if (is_optional && boot.need == platform::RebootNeed::unknown) {
    context.add_note(fmt::format("{} is rebooted, because it cannot say whether it needs to be: {}",
                                 node->executor.host_name(),
                                 boot.why_unknown));
  }
  if (is_optional && boot.need == platform::RebootNeed::not_required) {
    context.add_note(node->executor.host_name() + " does not need a reboot");
    const auto restart = restart_node();
    auto part = context.step;
    part.action = restart.name;
    auto node_context = context_for(context, part);
    return TRY(restart.probe(node_context)) == ActionStatus::yes ? StepResult()
                                                                 : restart.apply(node_context);
  }

  if (former.empty()) former = boot.id;
  if (boot.id == former && !TRY(facts_of(context, *node)).is_restarting)
    TRY(request_reboot(context, *node, former));
  TRY(wait_for_host(context, *node, former));
  context.facts.reset();
  TRY(start_and_wait(context, *node));
  return restart_if_raft_responses_lost(context, *node);
}

}  // namespace

Action maintain_host() {
  return {.name = playbook::kMaintainHost, .apply = run_commands};
}

Action reboot_host() {
  return {.name = playbook::kRebootHost, .apply = reboot_member};
}

}  // namespace actions
