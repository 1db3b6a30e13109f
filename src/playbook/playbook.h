// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"

#include <map>
#include <string>
#include <vector>

// A playbook defines an upgrade strategy as an ordered list of steps and their health gates.
// Playbooks are loaded from YAML files by playbook_reader.h.
namespace playbook {

// Names of built-in playbooks that commands select.
inline constexpr const char* kUpgrade = "upgrade";
inline constexpr const char* kRestart = "restart";

// Names of well-known actions. Every playbook runs kPreflight before its first change and kVerify
// after its last change.
inline constexpr const char* kPreflight = "preflight";
inline constexpr const char* kVerify = "verify";
inline constexpr const char* kAnalyzeCanary = "analyze-canary";
inline constexpr const char* kWait = "wait";
inline constexpr const char* kRemoveTempNode = "remove-temp-node";
inline constexpr const char* kRestoreReplicas = "restore-replicas";

// Values for a step's `when` key that restrict the step to JetStream clusters and to StatefulSet
// Pods, respectively.
inline constexpr const char* kWhenJetStream = "jetstream";
inline constexpr const char* kWhenTemplate = "template";

// Values for a step's `when` key that make the step conditional on how servers load their new
// config (plan::ConfigLoad). A cluster-wide step with `when: restart` runs if any server must
// restart. A step with `when: together` replaces the per-server steps if all servers must reload
// simultaneously.
inline constexpr const char* kWhenReload = "reload";
inline constexpr const char* kWhenRestart = "restart";
inline constexpr const char* kWhenTogether = "together";

inline constexpr const char* kWhenWords[] = {
    kWhenJetStream, kWhenTemplate, kWhenReload, kWhenRestart, kWhenTogether};

// The step argument `only_for: system-account`. It marks a temporary node that serves no clients
// and exists only so that natsctl can log in to the system account through it.
inline constexpr const char* kOnlyFor = "only_for";
inline constexpr const char* kSystemAccount = "system-account";

// Returns whether the step adds or removes a temporary node that serves no clients.
bool is_access_only(const Step& step);
void make_access_only(Step& step);

// Returns whether the step resets the time for which later gates count the cluster as stable.
bool outdates_samples(const Step& step);

// A playbook keyword, with its description for the documentation, schema and runbook.
struct Word {
  std::string name;
  std::string meaning;
};

using Words = std::vector<Word>;

// How the target version relates to the running version. With `none`, servers are processed (for
// example, restarted) even though they already run the target version.
enum class ReleaseChange { any, downgrade, none };

const std::map<std::string, ReleaseChange>& release_change_names();
std::string release_change_name(ReleaseChange release);  // "any"
ReleaseChange release_change_of(const Steps& steps);     // as recorded by the compiler

// Returns whether any step has this effect, ignoring recovery steps.
bool has_effect(const Steps& steps, Effect effect);

struct StepTemplate {
  std::string action;
  std::map<std::string, std::string> args;  // values may contain {node} and {release.version}
  std::string gate;                         // key in Playbook::gates; empty: none
  std::string when = {};                    // one of kWhenWords; empty: always

  const ActionType& type() const { return action_type(action); }

  bool operator==(const StepTemplate&) const = default;
};

// One entry in a playbook's step list: either a single cluster-wide step, or a sequence of steps
// that is repeated for each node.
struct Phase {
  std::vector<StepTemplate> steps;
  bool each_node = false;

  bool operator==(const Phase&) const = default;
};

struct Playbook {
  std::string name;
  std::string summary;
  // Sort criteria for the servers, such as "meta-leader-last". See order_words().
  std::vector<std::string> order;
  ReleaseChange release = ReleaseChange::any;
  std::vector<Phase> phases;
  std::vector<StepTemplate> recover;  // for the node whose step failed
  // The health gates that steps can refer to, keyed by name. If a gate does not set stable_for or
  // timeout, the value comes from the plan's policy.gates.
  std::map<std::string, Gate> gates;

  bool operator==(const Playbook&) const = default;
};

}  // namespace playbook
