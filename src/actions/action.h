// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/clients/reconnect_verdict.h"
#include "actions/jetstream/scaled_group.h"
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
  std::stop_token stop;  // when triggered, return at the next safe point
  std::string run_id;
  bool temp_node_expected = false;  // the temporary node was added and is part of the mesh
  bool has_node_failed = false;     // the step is recovering a failed node, so skip the drain
  // Adds a note to the step's result. Notes appear in the journal and in the report.
  std::function<void(const std::string& sentence)> add_note = [](const std::string&) {};
  // Reports the health conditions that the action is waiting for, in the same format as a health
  // gate.
  std::function<void(const std::vector<gates::ConditionResult>&)> report_conditions =
      [](const auto&) {};
  // Journals findings that the operator should see but that do not stop the run, such as a leaf
  // node that did not reconnect. The report lists them, and the run summary counts them.
  std::function<void(const findings::Findings&)> record_findings = [](const findings::Findings&) {};
  // Cached state of the node's host, as of the start of the step; see facts_of() in server.h.
  std::optional<platform::Facts> facts = {};
  std::optional<base::ProcessId> started = {};  // the server process that this step started
  // Waits until fresh monitoring data shows that the step's server is safe to stop. Call this
  // immediately before stopping the server, because another server may have failed, or a stream may
  // have been placed on this server, since the last health gate. On error, leave the server
  // running.
  std::function<base::Result<void>()> wait_until_safe_to_stop = [] { return base::Result<void>(); };
  // Call this before stopping a server without wait_until_safe_to_stop(). Otherwise, the run reports
  // its exit as unexpected.
  std::function<base::Result<void>(const std::string& node)> expect_exit = [](const std::string&) {
    return base::Result<void>();
  };
  // Returns whether a member has exited unexpectedly, as of the latest poll, or may have done so while
  // no natsctl was watching it.
  std::function<bool()> may_have_unexpected_restart = [] { return false; };
  std::function<void()> on_evidence = [] {};  // see blame_change()
  // Whether and how the tested application reconnected. Set by the test-reconnect action, and
  // written to the journal when the step finishes.
  std::optional<ReconnectVerdict> verdict = {};
  // All steps of the run; nullptr outside of a run.
  const playbook::Steps* steps = nullptr;
  std::filesystem::path run_directory = {};  // contains the journal
  // The streams and consumers that this run has scaled and not yet restored.
  ScaledGroups scaled = {};
  // Persists the list of temporarily scaled streams and consumers, both in the local journal and in
  // the run record stored in the cluster.
  std::function<base::Result<void>(const ScaledGroups&)> record_scaled = {};

  const findings::Findings* found = nullptr;  // findings so far; nullptr outside of a run

  // The time at which a best-effort step (best_effort.h) gives up, even in the middle of updating a
  // node. Unset for other steps.
  std::optional<base::Time> deadline = {};
  canary::Observer* canary = nullptr;  // nullptr if neither the version nor the config changes

  // Journals whether the step's server may be evicted now, with a sentence for the operator.
  std::function<base::Result<void>(bool is_safe, const std::string&)> record_eviction_safety = {};

  // Marks an error that the action is about to return as evidence against the new version or config
  // of the step's server. No other error of an action can cause a revert (invariant I38). A timeout,
  // a cancellation and an unknown outcome are never evidence.
  base::Result<void> blame_change(base::Result<void> result) const;

  // Polls `is_done` until it returns true, and returns false on timeout. Fails with
  // ErrorCode::canceled if a stop is requested or `deadline` passes. Cached host state is discarded
  // between polls.
  base::Result<bool> wait_until(const base::Wait& wait,
                                const std::function<base::Result<bool>()>& is_done) const;

  // Blocks for `duration`, to pace requests. Returns ErrorCode::canceled if a stop was requested.
  base::Result<void> pause(base::nanoseconds duration) const;
};

struct Manual;  // defined in common/manual_commands.h

struct Action {
  std::string name;  // must match an entry in playbook/action_type.h
  // Returns whether the action is already done.
  std::function<base::Result<ActionStatus>(Context&)> probe = [](Context&) {
    return base::Result<ActionStatus>(ActionStatus::no);
  };
  std::function<base::Result<void>(Context&)> apply;
  // Returns the equivalent shell commands to run on the operator's host. The runbook adds the
  // health checks (playbook/runbook.h). Empty if a manual upgrade skips the action.
  std::function<std::vector<std::string>(const Manual&, const playbook::Step&)> manual_commands =
      [](const Manual&, const playbook::Step&) { return std::vector<std::string>(); };

  // Optional. Called every few seconds while the step's health gate waits. An error explains why the
  // gate cannot pass, and fails the step immediately.
  std::function<base::Result<void>(Context&)> diagnose = nullptr;
};

}  // namespace actions
