// SPDX-License-Identifier: Apache-2.0
#include "run/provisions/leftovers.h"

#include "actions/common/best_effort.h"
#include "cluster/scaling_facts.h"
#include "plan/temp_node.h"
#include "playbook/playbook.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace run {

namespace {

std::string describe_scaled_groups(const Execution& run, const Outcome& outcome) {
  const auto& scaled = run.state().scaled;
  if (scaled.empty()) return {};
  const auto names = actions::name_groups(actions::keys_of(scaled));
  const auto commands = [&] { return actions::restore_commands(scaled, run.recorder.directory()); };
  if (actions::has_shrunk(scaled)) {
    if (!outcome.is_final)
      return "A stream will have only one replica until the run is resumed or aborted.";
    return fmt::format(
        "Replicas are missing for {}. The next run will add them, or you can add them with: {}",
        names,
        commands());
  }

  const auto remain = "Additional replicas remain for " + names;
  if (outcome.reason == Reason::replicas_kept) return remain + ". Do not remove them by hand.";
  const auto now = run.context.poller.cached();
  const auto obstacle = cluster::find_obstacle_of_mix(now);
  const bool is_partial = outcome.reason == Reason::succeeded && !run.context.plan.only.empty();
  if (!outcome.is_final || (is_partial && !obstacle.empty()) || cluster::may_scaling_hang(now))
    return fmt::format(
        "{} until {}. Meanwhile, a request to create such a stream again fails (error 10058).",
        remain,
        obstacle.empty() ? "the run is resumed or aborted"
                         : "the upgrade is complete: " + obstacle);
  return fmt::format(
      "{}. The next run will remove them. To do it yourself, wait until all replicas are current "
      "and identical, then run: {}",
      remain,
      commands());
}

// Keeps the files of a node that is still running, or does not belong to this run.
std::string remove_temp_node_files(const Execution& run) {
  const auto& state = run.state();
  const bool is_staged = state.ever_touched.contains(playbook::step_id({}, "stage-release"));
  const auto step = std::ranges::find_if(state.steps.list, [&](const playbook::Step& one) {
    return one.provision() == playbook::kRemoveTempNode &&
           (is_staged || state.ever_touched.contains(one.id));
  });
  const auto& temp = run.context.plan.temp_node;
  const auto node = step != state.steps.list.end() ? step->node
                    : temp && state.predecessor    ? temp->node.name
                                                   : "";
  if (state.has_temp_node() || !run.context.executors.contains(node)) return {};
  auto removed = run.context.executors.at(node)->forget();
  if (removed) return {};
  return std::move(removed).error().in("The files of " + node + " could not be removed").what;
}

std::string describe_temp_node(const Execution& run, const Outcome& outcome) {
  const auto& state = run.state();
  const auto& temp = run.context.plan.temp_node;
  if (!temp || state.command != kUpgrade || exit_code_of(outcome.reason) == kRefused ||
      plan::is_watched_through_temp_node(run.context.plan))
    return {};
  const auto& name = temp->node.name;
  auto& poller = run.context.poller;
  const auto now =
      outcome.is_final ? poller.fetch(cluster::Freshness::health(name)) : poller.cached();
  const auto* sample = now.find(name);
  const bool responds = sample != nullptr && sample->varz && sample->varz->server_name == name;
  if (!outcome.is_final) {
    if (!responds || !state.has_temp_node()) return {};
    return fmt::format("The temporary node {} is still running, and exits within {}.",
                       name,
                       base::format_duration(temp->ttl));
  }
  if (!responds && !(state.has_temp_node() && (sample == nullptr || !sample->is_port_closed())))
    return {};
  return fmt::format(
      "The temporary node {} {}. Remove it with: {}",
      name,
      responds ? "is still running " + sample->varz->version : "may still be running",
      command_line(state.state_dir, {"remove-temp-node", state.plan_file}));
}

}  // namespace

std::string describe_lasting_impact(const Execution& run) {
  return describe_scaled_groups(run, Outcome::paused(Reason::paused, {}));
}

std::vector<std::string> clean_up_provisions(Execution& run, const Outcome& outcome) {
  return {describe_scaled_groups(run, outcome),
          outcome.is_final ? remove_temp_node_files(run) : "",
          describe_temp_node(run, outcome)};
}

}  // namespace run
