// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/reconnect_verdict.h"
#include "actions/common/scaled_group.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/wait.h"
#include "cluster/io/poller.h"
#include "findings/finding.h"
#include "gates/condition.h"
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

// The action of a step: a row of action_table.h, implemented in its own file. `probe` returns
// whether the action is already done; `apply` performs it. The step's gate verifies the effect; the
// playbook's `recover` list undoes it with the same actions.
namespace canary {
class Observer;
}

namespace actions {

enum class ActionStatus { no, partly, yes };

// The input and the services that an action may use.
struct Context {
  const plan::Plan& plan;
  const playbook::Step& step;
  const cluster::Baseline& before;
  std::map<std::string, std::unique_ptr<platform::Executor>>&
      executors;  // by node name, including the temporary node
  cluster::Poller& poller;
  base::Clock& clock;
  std::stop_token stop;  // stop requested: return as soon as no change is incomplete
  std::string run_id;
  bool temp_node_expected = false;  // the temporary node was added and is part of the mesh
  bool has_node_failed = false;     // the step recovers its node, whose server is not worth a drain
  // Adds a note to the result of the step, in the journal and in the report.
  std::function<void(const std::string& sentence)> add_note = [](const std::string&) {};
  // Reports the conditions for which the action waits, as a gate does.
  std::function<void(const std::vector<gates::ConditionResult>&)> report_conditions =
      [](const auto&) {};
  // Journals what the operator should know and what does not stop the run, such as a leaf node that
  // stayed away. The report shows these notes, and the last lines of the run count them.
  std::function<void(const findings::Findings&)> record_findings = [](const findings::Findings&) {};
  // State of the host of the step's node at the start of the step; see facts_of() in server.h.
  std::optional<platform::Facts> facts = {};
  std::optional<base::ProcessId> started = {};  // the server that the step has started
  // Waits until the cluster can do without the step's server, by current data. It must be called
  // directly before the stop: since the last gate, another server may have failed, or a stream may
  // have been created on this one. After an error the server must keep running.
  std::function<base::Result<void>()> wait_until_dispensable = [] { return base::Result<void>(); };
  // Set by the action test-reconnect, and journaled with the end of its step.
  std::optional<ReconnectVerdict> verdict = {};
  // All steps of the run; nullptr outside of a run.
  const playbook::Steps* steps = nullptr;
  std::filesystem::path run_directory = {};  // contains the journal
  // The streams and consumers that this run has scaled and not yet restored.
  ScaledGroups scaled = {};
  // Writes a new value of `scaled` to the journal and to the record at the cluster.
  std::function<base::Result<void>(const ScaledGroups&)> record_scaled = {};

  const findings::Findings* found = nullptr;  // of the run so far; nullptr outside of a run

  // Of a step that is help (help.h), even within the turn of a node.
  std::optional<base::Time> deadline = {};
  canary::Observer* canary = nullptr;  // unless the run changes neither the release nor the config

  // base::wait_until() with the clock and the stop token of this step. The deadline cancels it, too.
  // After each pause, hosts are asked anew (platform/one_look.h).
  base::Result<bool> wait_until(const base::Wait& wait,
                                const std::function<base::Result<bool>()>& is_done) const;

  // Blocks for `duration`, to pace requests. ErrorCode::canceled: a stop was requested.
  base::Result<void> pause(base::nanoseconds duration) const;
};

struct Manual;  // common/manual_commands.h

struct Action {
  std::string name;  // in playbook/action_type.h, which has its properties
  // Returns whether the action is already done.
  std::function<base::Result<ActionStatus>(Context&)> probe = [](Context&) {
    return base::Result<ActionStatus>(ActionStatus::no);
  };
  std::function<base::Result<void>(Context&)> apply;
  // Returns the commands that do this by hand, for a shell on the operator's host. The runbook adds
  // the checks (playbook/runbook.h). None: an upgrade by hand does without the action.
  std::function<std::vector<std::string>(const Manual&, const playbook::Step&)> manual_commands =
      [](const Manual&, const playbook::Step&) { return std::vector<std::string>(); };
};

}  // namespace actions
