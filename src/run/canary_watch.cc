// SPDX-License-Identifier: Apache-2.0
#include "run/canary_watch.h"

#include "actions/canary/canary_traffic.h"
#include "actions/clients/reconnects.h"
#include "base/wait.h"
#include "platform/platform.h"
#include "playbook/operation_type.h"
#include "playbook/playbook.h"
#include "playbook/turn.h"
#include "run/status.h"

#include <algorithm>
#include <utility>

namespace run {

namespace {

using playbook::Step;

bool adds_replicas(const Step& step) {
  return step.provides() && step.provision() == playbook::kRestoreReplicas;
}

bool has_analysis_left(const RunState& state) {
  return std::ranges::contains(state.remaining_steps(), playbook::kAnalyzeCanary, &Step::action);
}

std::set<std::string> paths_of_scaled_streams(const RunState& state) {
  std::set<std::string> paths;
  for (const auto& [key, original] : state.scaled)
    paths.insert(cluster::path_of(original.group.stream_key()));
  return paths;
}

}  // namespace

// The baseline begins at the first step on a member, after the temporary node has joined.
void CanaryWatch::follow(const Step& step) {
  const bool has_template = platform::uses_pod_template(context_.plan);
  const bool is_change = !keeps_release(state_.steps) || has_template ||
                         actions::may_apply_config_edits(state_.steps, state_.findings);
  const bool begins = is_change && step.is_of_member() && has_analysis_left(state_);
  // Keep observing after the last analysis, so that late errors appear in the summary. Stop before
  // the temporary node is removed, because natsctl's own connections would delay that.
  const bool is_of_temp_node = step.provision() == playbook::kRemoveTempNode;
  const bool reverts = step.is_undo() && (step.is_of_member() || !step.releases());
  const bool is_needed =
      (begins || context_.canary != nullptr) && !reverts && !(is_of_temp_node && step.releases());

  if (context_.canary == nullptr) observer_.discard_calls();
  if (begins && context_.canary == nullptr) {
    std::set<std::string> stuck;
    for (const auto& finding : state_.findings) {
      if (canary::is_traffic_failure(finding)) observer_.analysis.assume_worked(finding.subject);
      if (finding.id == canary::kWorkStuck.id || finding.id == canary::kInconclusive.id)
        stuck.insert(finding.subject);
    }
    context_.flows->remember_work(state_.before, std::move(stuck));
  }

  context_.canary = is_needed ? &observer_ : nullptr;
  // Any planned restart needs the API advisories, which tell deleted data from lost data.
  const bool is_planned_restart = playbook::restarts(state_.steps, step.node) &&
                                  state_.phase_of(step.node) != NodePhase::recovering &&
                                  !playbook::operation_of(state_.steps).restarts_faulty_server;
  // They also show the requests that fail because a stream is scaled.
  const bool is_scaled = !step.is_undo() && !is_of_temp_node &&
                         std::ranges::any_of(state_.steps.list, adds_replicas) &&
                         (adds_replicas(step) || !state_.scaled.empty());
  observer_.count_rejections(paths_of_scaled_streams(state_));
  if (!is_needed && !is_planned_restart && !is_scaled) return observer_.unsubscribe();
  observer_.subscribe(step.node);
  if (!is_needed) return;
  observer_.update(state_.before, keeps_release(state_.steps) ? "" : state_.release);
  if (step.action != playbook::kAnalyzeCanary)
    actions::record_client_traffic(observer_, context_.poller);
}

// A step without a gate only installs the config for a restart, which follows a gate.
base::Result<void> CanaryWatch::learn_traffic_before(const Step& step,
                                                     const std::stop_token& stop) {
  if (!step.reloads_config() || step.is_undo() || !step.gate || !has_analysis_left(state_) ||
      std::exchange(has_learned_traffic_, true))
    return {};
  auto wait_context = base::wait_context();
  wait_context.stop = stop;
  const base::WaitScope scope(std::move(wait_context));
  return actions::learn_traffic(observer_, context_.poller);
}

std::vector<std::string> CanaryWatch::summarize(Reason reason,
                                                const std::vector<std::string>& risks) {
  std::vector<std::string> lines;
  // After a rollback, errors caused by the new version no longer apply.
  if (observer_.analysis.has_canary() && !is_rolled_back(reason)) {
    const bool is_complete = state_.remaining_steps().empty();
    if (is_complete)
      observer_.update(state_.before, keeps_release(state_.steps) ? "" : state_.release);
    lines = observer_.summarize(risks, is_complete);
  }
  observer_.count_rejections(paths_of_scaled_streams(state_));
  if (auto line = observer_.describe_rejections(); !line.empty()) lines.push_back(std::move(line));
  return lines;
}

}  // namespace run
