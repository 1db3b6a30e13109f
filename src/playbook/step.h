// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "playbook/action_type.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

// Steps are plain values: they are printed as one line, stored in the journal, compared in golden
// tests and shown in runbooks. A step is complete when the conditions of its gate are met.
namespace playbook {

struct Gate {
  std::string name;                                  // "node-healthy"
  std::vector<std::string> conditions = {};          // rows of gates/conditions.h; all must be met
  static constexpr base::nanoseconds kOfPolicy{-1};  // stable_for of the plan's policy
  // Min time without interruption; 0: a single sample suffices.
  base::nanoseconds stable_for = kOfPolicy;
  base::nanoseconds timeout{};  // afterwards the step fails

  bool operator==(const Gate&) const = default;
};

inline constexpr const char* kUndoPrefix = "recover/";  // of a Step::id

struct Step {
  // Stable for the same plan, playbook and cluster view: "A/move-clients", "cluster/preflight".
  std::string id;
  std::string action;  // a row of action_type.h: "move-clients"
  std::string node;    // "A"; empty: the whole cluster
  std::map<std::string, std::string> args = {};
  std::optional<Gate> gate = {};

  const ActionType& type() const { return action_type(action); }

  // Returns the value of an argument; empty if the step lacks it.
  std::string argument(const std::string& name) const {
    const auto at = args.find(name);
    return at == args.end() ? "" : at->second;
  }

  bool is_of_member() const { return !node.empty() && !type().concerns_temp_node(); }

  // Returns whether the step takes back a change of its run.
  bool is_undo() const { return id.starts_with(kUndoPrefix); }

  bool operator==(const Step&) const = default;
};

// A node without steps, and the reason: "B already runs 2.10.29".
struct Skipped {
  std::string node;
  std::string reason;

  bool operator==(const Skipped&) const = default;
};

// What the operator has asked for; see operation_type.h.
enum class OperationKind { rolling_change, reload, repair, replace };

// The result of compile(): input of preview, runbook, rehearsal, run, resume, rollback and report.
struct Steps {
  std::vector<Step> list = {};
  // Recovery steps by node, executed if a step of that node fails.
  std::map<std::string, std::vector<Step>> recovery = {};
  std::vector<Skipped> skipped = {};
  // The playbook's order; partly evaluated again (reorder_nodes.h).
  std::vector<std::string> order = {};
  // "C is used: ..." or why it is not; empty if the playbook has none
  std::string temp_node = {};
  // The run turns JetStream on or off in a cluster without streams. The meta group has no quorum for a
  // part of such a run, and no data depends on it, so only the final verification checks JetStream.
  bool toggles_jetstream = false;
  OperationKind operation = OperationKind::rolling_change;

  bool operator==(const Steps&) const = default;
};

// Returns "A/wait", or "cluster/wait" without a node.
std::string step_id(const std::string& node, const std::string& action);

// Returns the members that have steps, in the order of these steps.
std::vector<std::string> members_of(const Steps& steps);

std::string to_line(const Step& step);  // "A/restart-node      restart-node A  until node-healthy"
base::Json to_json(const Steps& steps);
base::Result<Steps> steps_from_json(const base::Json& json);

}  // namespace playbook
