// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/clients/reconnect_verdict.h"
#include "actions/jetstream/scaled_group.h"
#include "actions/run_services.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/wait.h"
#include "cluster/io/poller.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"
#include "playbook/step.h"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

// An action is the work that a playbook step performs. All actions are listed in action_table.h.
// `probe` checks whether the action is already done, and `apply` performs it. The step's health
// gate then verifies the result. The playbook's `recover` list uses the same actions to undo a
// step.
namespace canary {
class Observer;
}

namespace actions {

enum class ActionStatus { no, partly, yes };

// The inputs and services available to an action.
struct Context {
  const plan::Plan& plan;
  const playbook::Step& step;
  const cluster::Baseline& before;
  std::map<std::string, std::unique_ptr<platform::Executor>>&
      executors;  // by node name, including the temporary node
  cluster::Poller& poller;
  base::Clock& clock;
  RunServices& run;
  std::stop_token stop;  // when triggered, return at the next safe point
  std::string run_id;
  bool temp_node_expected = false;  // the temporary node was added and is part of the mesh
  bool has_node_failed = false;     // the step is recovering a failed node, so skip the drain
  // The step's server has been restarted, and an approval or a soak precedes the next one.
  bool is_on_trial = false;
  // Adds a note to the step's result. Notes appear in the journal and in the report.
  std::function<void(const std::string& sentence)> add_note = [](const std::string&) {};
  // Cached state of the node's host, as of the start of the step; see facts_of() in server.h.
  std::optional<platform::Facts> facts = {};
  std::optional<base::ProcessId> started = {};  // the server process that this step started
  // Whether and how the tested application reconnected. Set by the test-reconnect action, and
  // written to the journal when the step finishes.
  std::optional<ReconnectVerdict> verdict = {};
  // All steps of the run; nullptr outside of a run.
  const playbook::Steps* steps = nullptr;
  std::filesystem::path run_directory = {};  // contains the journal
  // The streams and consumers that this run has scaled and not yet restored.
  ScaledGroups scaled = {};
  std::map<std::string, base::WallTime> restored_at = {};  // of those that it has restored

  const findings::Findings* found = nullptr;  // findings so far; nullptr outside of a run

  // The time at which a best-effort step (best_effort.h) gives up, even in the middle of updating a
  // node. Unset for other steps.
  std::optional<base::Time> deadline = {};
  canary::Observer* canary = nullptr;  // nullptr if neither the version nor the config changes

  // Polls `is_done` until it returns true, and returns false on timeout. Fails with
  // ErrorCode::canceled if a stop is requested or `deadline` passes. Cached host state is discarded
  // between polls.
  base::Result<bool> wait_until(const base::Wait& wait,
                                const std::function<base::Result<bool>()>& is_done) const;

  // Blocks for `duration`, to pace requests. Returns ErrorCode::canceled if a stop was requested.
  base::Result<void> pause(base::nanoseconds duration) const;

  // Returns the client of the system account, or ErrorCode::refused if natsctl has no access.
  base::Result<cluster::SystemAccount*> system() const;
};

struct Manual;  // defined in common/manual_commands.h

struct Action {
  std::string name;  // must match an entry in playbook/action_type.h
  // Returns whether the action is already done.
  std::function<base::Result<ActionStatus>(Context&)> probe = [](Context&) {
    return base::Result<ActionStatus>(ActionStatus::no);
  };
  std::function<StepResult(Context&)> apply;
  // Returns the equivalent shell commands to run on the operator's host. The runbook adds the
  // health checks (playbook/runbook.h). Empty if a manual upgrade skips the action.
  std::function<std::vector<std::string>(const Manual&, const playbook::Step&)> manual_commands =
      [](const Manual&, const playbook::Step&) { return std::vector<std::string>(); };

  // Optional. Called every few seconds while the step's health gate waits. An error explains why the
  // gate cannot pass, and fails the step immediately.
  std::function<base::Result<void>(Context&)> diagnose = nullptr;
};

}  // namespace actions
