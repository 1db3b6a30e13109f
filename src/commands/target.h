// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/surroundings.h"
#include "commands/settings.h"
#include "commands/stored_target.h"
#include "plan/plan.h"
#include "playbook/step.h"
#include "run/event.h"

#include <memory>
#include <string>
#include <vector>

namespace commands {

// The cluster that the operator confirms: where its nodes are, and the working directory, variables
// and contexts of the commands that reach it. A target is resolved once, before the preview, and is
// stored with the run. While this object exists, all of natsctl's child processes keep to it,
// whatever the operator selects in the meantime (invariant I41).
class Target {
 public:
  // Resolves the plan in the current surroundings. Call it before any executor is made. Read-only.
  static std::shared_ptr<Target> resolve(plan::Plan& plan);

  struct Restored {
    std::shared_ptr<Target> target = {};  // null after a refusal, which has been printed
    int exit_code = run::kSuccess;
  };

  // Selects the stored target of a run again, and refuses if its plan now leads elsewhere, or if
  // another user has gained control of one of its paths. Read-only.
  static Restored restore(const Settings& settings, const std::string& run, plan::Plan& plan);

  explicit Target(StoredTarget stored) : stored_(std::move(stored)) {}

  ~Target() = default;
  Target(const Target&) = delete;
  Target& operator=(const Target&) = delete;

  // Locates those of the nodes that are new, or have not responded so far.
  void locate(plan::Plan& plan, const std::vector<std::string>& nodes);

  // Adds shell commands of the operator that run on this host. Empty ones are ignored.
  void add_commands(const plan::Plan& plan, std::vector<std::string> commands);

  // Records who else can write the paths of a run with these parts. Call it after add_commands().
  void add_paths(const plan::Plan& plan,
                 const playbook::Steps& steps,
                 const run::RunControls& controls);

  // Names at most `max_places` of the places, such as "context staging, namespace shop". Returns an
  // empty string for processes on this host.
  std::string describe(std::size_t max_places) const;

  // Returns `arguments` with the options that select the same context and namespace, if they name a
  // StatefulSet and leave those to kubectl.
  std::vector<std::string> with_explicit_options(std::vector<std::string> arguments) const;

  const StoredTarget& stored() const { return stored_; }

 private:
  std::string setting(const std::string& name) const;
  std::string kubeconfig_files(const plan::Plan& plan) const;
  void pin_kube_context(const std::string& files, const platform::KubeContext& context);
  void publish();

  StoredTarget stored_;
  base::Surroundings surroundings_;
  std::unique_ptr<base::ScopedEntry<base::Surroundings>> published_;
};

// Returns the operator's commands in the plan, or in its steps, that run on this host. Some may be empty.
std::vector<std::string> local_commands_of(const plan::Plan& plan);
std::vector<std::string> local_commands_of(const plan::Plan& plan, const playbook::Steps& steps);

// Returns the text of a prompt, followed by the target in parentheses. `target` may be null.
std::string with_target(const std::string& action, const Target* target);

}  // namespace commands
