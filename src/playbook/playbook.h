// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"

#include <map>
#include <string>
#include <vector>

// An upgrade strategy: ordered steps with gates. Read from playbooks/*.yaml (playbook_reader.h).
namespace playbook {

// The actions that every playbook has: before its first change, and after its last one.
inline constexpr const char* kPreflight = "preflight";
inline constexpr const char* kVerify = "verify";
inline constexpr const char* kAnalyzeCanary = "analyze-canary";

// Values of a step's `when`: only in a cluster with JetStream; only for the Pods of a StatefulSet.
inline constexpr const char* kWhenJetStream = "jetstream";
inline constexpr const char* kWhenTemplate = "template";

// Its further values select by plan::ConfigLoad. A step for the whole cluster runs with `restart` if any
// member restarts. With `together`, all members reload in that step, and none has a turn.
inline constexpr const char* kWhenReload = "reload";
inline constexpr const char* kWhenRestart = "restart";
inline constexpr const char* kWhenTogether = "together";

inline constexpr const char* kWhenWords[] = {
    kWhenJetStream, kWhenTemplate, kWhenReload, kWhenRestart, kWhenTogether};

// Argument of the steps that add and remove a temporary node which takes no clients, and its only
// value: the node gives natsctl access to the system account.
inline constexpr const char* kOnlyFor = "only_for";
inline constexpr const char* kSystemAccount = "system-account";

// Returns whether the step adds or removes a temporary node that takes no clients.
bool is_access_only(const Step& step);
void make_access_only(Step& step);

// A word that a playbook may use, and its description for documentation, schema and runbook.
struct Word {
  std::string name;
  std::string meaning;
};

using Words = std::vector<Word>;

// How the plan's release relates to the release of the members. With `none` every member is changed
// although it already runs the release, for example restarted.
enum class ReleaseChange { any, downgrade, none };

const std::map<std::string, ReleaseChange>& release_change_names();
std::string release_change_name(ReleaseChange release);  // "any"
ReleaseChange release_change_of(const Steps& steps);     // as recorded by the compiler

// Returns whether one of the steps has this effect; the steps of a recovery do not count.
bool has_effect(const Steps& steps, Effect effect);

struct StepTemplate {
  std::string action;
  std::map<std::string, std::string> args;  // values may contain {node} and {release.version}
  std::string gate;                         // key in Playbook::gates; empty: none
  std::string when = {};                    // one of the values above; empty: always

  const ActionType& type() const { return action_type(action); }

  bool operator==(const StepTemplate&) const = default;
};

// Either one step for the whole cluster, or a list of steps for each node in order.
struct Phase {
  std::vector<StepTemplate> steps;
  bool each_node = false;

  bool operator==(const Phase&) const = default;
};

struct Playbook {
  std::string name;
  std::string summary;
  // "unhealthy-first", "cluster-by-cluster", "meta-leader-last", "fewest-clients-first",
  // "plan-order"
  std::vector<std::string> order;
  ReleaseChange release = ReleaseChange::any;
  std::vector<Phase> phases;
  std::vector<StepTemplate> canary = {};  // after the canary nodes, before the next node
  std::vector<StepTemplate> recover;      // for the node whose step failed
  // An unset stable_for or timeout is taken from the plan's policy.gates.
  std::map<std::string, Gate> gates;

  bool operator==(const Playbook&) const = default;
};

}  // namespace playbook
