// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "platform/place.h"
#include "run/run_store.h"

#include <map>
#include <optional>
#include <set>
#include <string>

// The file runs/RUN/target.json: what the operator's surroundings meant when the run began. It contains
// no secrets (invariant I21).
namespace commands {

inline constexpr int kTargetFormat = 2;

struct StoredTarget {
  std::map<std::string, platform::Place> places = {};  // by node
  std::string directory = {};
  // The variables with which common tools select a cluster or an account. Unset ones have no value.
  std::map<std::string, std::optional<std::string>> variables = {};
  // Other variables that the run uses. They may be secrets, so these only reveal a change.
  std::map<std::string, std::string> fingerprints = {};

  // The contexts that were selected in the files of other tools, for the operator's commands.
  struct Contexts {
    std::map<std::string, std::string> variables = {};  // DOCKER_CONTEXT and NATS_CONTEXT
    std::string kube_context = {};
    std::string kube_server = {};

    bool operator==(const Contexts&) const = default;
  };

  std::optional<Contexts> contexts = {};  // absent if the run has no such command

  // Who else could write the run's paths when the operator chose them, by the file or directory that
  // allowed it (stored_paths.h). Format 1 has no such record.
  std::optional<std::map<std::string, std::set<std::string>>> writers = {};

  bool operator==(const StoredTarget&) const = default;
};

base::Json to_json(const StoredTarget& target);

base::Result<void> write_target(const run::RunStore& store,
                                const std::string& run,
                                const StoredTarget& target);

// Returns nullopt for a run of a natsctl that stored no target. Fails with ErrorCode::refused for the
// format of a newer natsctl, and with ErrorCode::invalid if it sets a variable that natsctl never stores.
base::Result<std::optional<StoredTarget>> read_target(const run::RunStore& store,
                                                      const std::string& run);

}  // namespace commands
