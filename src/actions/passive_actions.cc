// SPDX-License-Identifier: Apache-2.0
#include "actions/action_factories.h"
#include "actions/clients/reconnects.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/replicas.h"
#include "base/lease_check.h"
#include "base/process.h"
#include "base/shell.h"
#include "base/surroundings.h"
#include "base/text.h"
#include "base/units.h"
#include "checks/next_start.h"
#include "gates/conditions.h"
#include "gates/evaluation.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"

#include <algorithm>

#include <fmt/core.h>

// The actions that do not change the cluster themselves: wait, soak, verify, run-command.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// ---- wait

// A scaled-up stream goes through elections that a manual upgrade would not cause. They must not
// stall its mirror or sources (I29).
Result<void> keep_scaled_streams_flowing(Context& context) {
  const auto& gate = context.step.gate;
  if (!gate || !std::ranges::contains(gate->conditions, "sources-followed")) return {};
  return run_best_effort(context, {.failure = "mirror or source may be stalled", .attempt = [&] {
                                     return restart_stalled_sources(context,
                                                                    keys_of(context.scaled));
                                   }});
}

// ---- soak: waits for a fixed time

Result<void> wait_for_soak(Context& context) {
  const auto time = TRY(base::parse_duration(context.step.argument("for")));
  const auto end = context.clock.now() + time;
  base::Wait wait{.timeout = time, .interval = std::chrono::seconds(30)};
  const auto count_down = [&] {
    const auto left = std::chrono::ceil<std::chrono::seconds>(end - context.clock.now());
    wait.progress = "waiting " + base::format_duration(left) + " before the next node";
    return left.count() <= 0;
  };
  if (!count_down()) base::report_progress(wait.progress);
  TRY(context.wait_until(wait, count_down));
  return {};
}

// ---- verify: checks the guarantees of exit code 0 (I14)

constexpr base::nanoseconds kVerifyPollInterval = std::chrono::milliseconds(250);

// A node that already ran the release was not restarted and has its previous server ID.
bool was_upgraded(const Context& context, const plan::Node& node) {
  if (!context.plan.is_selected(node.name)) return false;
  const auto before = context.before.find(node.name);
  return before == context.before.end() || before->second.version != context.plan.release.version;
}

std::vector<gates::ConditionResult> evaluate_final_conditions(Context& context,
                                                              const cluster::Snapshot& now) {
  const auto evaluate = [&](const std::vector<std::string>& conditions,
                            const playbook::Step& step) {
    return gates::evaluate(
        conditions,
        {context.plan, step, now, context.before, context.clock.now(), context.temp_node_expected});
  };
  auto results = evaluate({"full-mesh",
                           "healthz-ok",
                           "gateways-connected",
                           "leafnodes-connected",
                           "jetstream-enabled",
                           "meta-peers-match",
                           "raft-groups-have-leader",
                           "replicas-complete",
                           "streams-caught-up",
                           "sources-followed"},
                          context.step);

  static const playbook::Steps kNoSteps;
  const auto& steps = context.steps ? *context.steps : kNoSteps;
  const auto& operation = playbook::operation_of(steps);
  std::vector<std::string> comparisons;  // with the streams before the run, if there were any
  if (!steps.toggles_jetstream) {
    comparisons.emplace_back("no-consumer-state-lost");
    if (!operation.restores_messages) comparisons.emplace_back("no-stream-data-lost");
  }
  for (auto& result : evaluate(comparisons, context.step))
    results.push_back(std::move(result));

  if (!operation.is_rolling) return results;
  for (auto& result : evaluate({"on-target-version"}, context.step))
    results.push_back(std::move(result));
  for (const auto& node : context.plan.nodes) {
    if (!was_upgraded(context, node)) continue;
    auto step = context.step;
    step.node = node.name;
    for (auto& result : evaluate({"new-server-id"}, step))
      results.push_back(std::move(result));
  }
  return results;
}

bool changes_release(const Context& context) {
  return context.steps != nullptr && playbook::operation_of(*context.steps).is_rolling &&
         playbook::release_change_of(*context.steps) != playbook::ReleaseChange::none;
}

// Retries for up to the gate timeout, since samples from a busy host may be late or inconsistent.
Result<void> wait_until_verified(Context& context) {
  context.poller.ignore_jetstream(false);
  const base::Wait wait{.timeout = context.plan.policy.gates.timeout,
                        .interval = kVerifyPollInterval};
  std::vector<gates::ConditionResult> results;
  std::vector<cluster::Diagnosis> faults;
  cluster::Freshness freshness;
  const auto is_over = [&] {
    const auto now = context.poller.fetch(freshness);
    freshness = cluster::Freshness::paced(now);
    results = evaluate_final_conditions(context, now);
    faults = gates::find_unavailable_peers(
        {context.plan, context.step, now, context.before, context.clock.now()});
    if (!gates::all_met(results)) context.run.report_conditions(results);
    return gates::all_met(results) ||
           std::ranges::any_of(results, &gates::ConditionResult::is_damage);
  };

  const auto code =
      TRY(context.wait_until(wait, is_over)) ? ErrorCode::protocol : ErrorCode::timeout;
  if (gates::all_met(results)) {
    if (changes_release(context)) TRY(checks::verify_next_start(context.plan, context.executors));
    return wait_for_reconnects(context);
  }
  if (code == ErrorCode::timeout && !faults.empty()) return Error(code, faults.front().cause);
  return gates::with_risks(Error(code, gates::main_cause(results).with_hint()), results);
}

// ---- run-command: runs the operator's own command

constexpr base::nanoseconds kHookTimeout = std::chrono::minutes(10);

Result<void> run_hook(Context& context) {
  const auto text = context.step.argument("command");
  if (text.empty()) return Error(ErrorCode::invalid, "run-command has no `command`");
  const auto command = base::operator_command(
      text,
      {.argv = {},
       .timeout = kHookTimeout,
       .environment = {{"NATSCTL_NODE", context.step.node}, {"NATSCTL_RUN", context.run_id}},
       .progress = "waiting for the command to finish"});
  TRY(base::confirm_lease());
  const auto outcome = TRY(base::run_command(command));
  if (outcome.ok()) return {};
  return Error(
      ErrorCode::io,
      fmt::format(
          "`{}` exited with status {}: {}", text, outcome.status, base::trim(outcome.output)));
}

}  // namespace

Action wait_for_gate() {
  return {.name = "wait", .apply = keep_scaled_streams_flowing};
}

Action soak() {
  return {.name = "soak",
          .apply = wait_for_soak,
          .manual_commands = [](const Manual&, const playbook::Step& step) {
            const auto time = base::parse_duration(step.argument("for"));
            const auto seconds =
                std::chrono::ceil<std::chrono::seconds>(time ? *time : base::nanoseconds{});
            return Lines{fmt::format("sleep {}", seconds.count())};
          }};
}

Action verify() {
  return {.name = "verify", .apply = wait_until_verified};
}

Action run_command() {
  return {.name = "run-command",
          .apply = run_hook,
          .manual_commands = [](const Manual&, const playbook::Step& step) {
            return Lines{"NATSCTL_NODE=" + base::shell_word(step.node) + " sh -c " +
                         base::shell_word(step.argument("command"))};
          }};
}

}  // namespace actions
