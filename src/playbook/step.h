// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "plan/cluster_view.h"
#include "playbook/action_type.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// A step is one action in a run, optionally followed by a health gate that must pass before the
// step is complete. Steps are plain values, so they can be printed, stored in the journal and
// compared in tests.
namespace playbook {

struct Gate {
  std::string name;                                  // "node-healthy"
  std::vector<std::string> conditions = {};          // names from gates/conditions.h; all must hold
  static constexpr base::nanoseconds kOfPolicy{-1};  // use stable_for from the plan's policy
  // How long the conditions must hold continuously. If zero, one passing sample is enough.
  base::nanoseconds stable_for = kOfPolicy;
  base::nanoseconds timeout{};  // the step fails after this long

  bool operator==(const Gate&) const = default;
};

inline constexpr const char* kUndoPrefix = "recover/";  // Step::id prefix for recovery steps

// What a step is for. A member's turn is a sequence of its steps with no other step in between.
enum class Stage {
  cluster,   // concerns the cluster as a whole
  provide,   // declares that the run needs a provision from here on (run/provisions/provisions.h)
  release,   // declares that it no longer does
  check,     // is part of a member's turn, and leaves its server as it is
  prepare,   // runs a hook for the member or drains it, while its server keeps running
  activate,  // selects the member's release or config
  restart,
  verify,  // follows the last activation or restart of the turn
};

// Returns the stage of a step on its own, which is never Stage::verify.
Stage stage_of(const std::string& action, const std::string& node);

struct Step {
  // The step's unique ID, such as "A/move-clients" or "cluster/preflight". Compiling the same plan,
  // playbook and cluster state always produces the same IDs.
  std::string id;
  std::string action;  // name of an ActionType, such as "move-clients"
  std::string node;    // "A"; empty: the whole cluster
  std::map<std::string, std::string> args = {};
  std::optional<Gate> gate = {};
  Stage stage = stage_of(action, node);  // see assign_stages()

  const ActionType& type() const { return action_type(action); }

  // Returns the value of an argument, or "" if it is not set.
  std::string argument(const std::string& name) const {
    const auto at = args.find(name);
    return at == args.end() ? "" : at->second;
  }

  bool is_of_member() const { return !node.empty() && !type().concerns_temp_node(); }

  bool provides() const { return stage == Stage::provide; }

  bool releases() const { return stage == Stage::release; }

  bool is_provision() const { return provides() || releases(); }

  // Names the provision that the step adds or removes, by the action that removes it. Empty for
  // other steps.
  std::string provision() const { return provides() ? type().undo : releases() ? action : ""; }

  // A server counts as changed once such a step has begun, and until it has been recovered.
  bool changes_member() const { return stage >= Stage::prepare && stage <= Stage::restart; }

  bool restarts_member() const { return stage == Stage::restart; }

  bool reloads_config() const { return type().effect == Effect::reloads_config; }

  // Returns whether the step makes a server run the new version or config.
  bool applies_change() const { return restarts_member() || reloads_config(); }

  bool runs_command() const { return type().effect == Effect::runs_command; }

  bool is_read_only() const { return type().effect == Effect::none; }

  // Returns whether the step undoes an earlier change in the same run.
  bool is_undo() const { return id.starts_with(kUndoPrefix); }

  bool operator==(const Step&) const = default;
};

// Returns the step as part of a recovery, an abort or a rollback.
Step as_undo(Step step);

// Sets the stages, which follow from the actions and their order. A stored run gets them when it is
// read.
void assign_stages(std::vector<Step>& list);

// A skipped node and the reason, such as "B already runs 2.10.29".
struct Skipped {
  std::string node;
  std::string reason;

  bool operator==(const Skipped&) const = default;
};

// The operation that the operator requested; see operation_type.h.
enum class OperationKind { rolling_change, reload, repair, replace, recovery_restart };

// The complete set of steps for a run, as produced by compile(). Previews, runbooks, rehearsals and
// reports are based on the same data.
struct Steps {
  std::vector<Step> list = {};
  // The recovery steps to execute if a step fails on a node, keyed by node name.
  std::map<std::string, std::vector<Step>> recovery = {};
  std::vector<Skipped> skipped = {};
  // The playbook's criteria for ordering the servers, such as "meta-leader-last". Some criteria are
  // re-evaluated during the run as the cluster changes (reorder_nodes.h).
  std::vector<std::string> order = {};
  // Explains why the temporary node is or is not used. Empty if the playbook has no temporary node.
  std::string temp_node = {};
  // Whether the run enables or disables JetStream in a cluster that has no streams. The meta group
  // has no quorum for part of such a run, but no data is at risk, so JetStream is only checked in
  // the final verification.
  bool toggles_jetstream = false;
  OperationKind operation = OperationKind::rolling_change;
  // The servers whose R1 and R2 streams may be offline during the restart (invariant I3).
  plan::ShortOutages short_outages = {};

  bool operator==(const Steps&) const = default;
};

// Returns a step ID such as "A/wait", or "cluster/wait" if `node` is empty.
std::string step_id(const std::string& node, const std::string& action);

// Returns the cluster members that the steps apply to, in execution order.
std::vector<std::string> members_of(const Steps& steps);

std::string to_line(const Step& step);  // "A/restart-node      restart-node A  until node-healthy"
base::Json to_json(const Steps& steps);
base::Result<Steps> steps_from_json(const base::Json& json);

}  // namespace playbook
