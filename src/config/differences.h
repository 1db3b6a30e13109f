// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"
#include "plan/plan.h"
#include "rules/reload_prediction.h"

#include <string>
#include <vector>

// Computes a human-readable diff between two configs. Also builds the input that
// rules::predict_reload() needs to decide whether a reload can apply the changes.
namespace config {

struct Difference {
  std::string key;   // "accounts.APP.users.bob.password"
  std::string text;  // "1048576 → 2097152", "added { user: bob, password: *** }"; never a secret
  rules::Edit edit = rules::Edit::changed;

  bool operator==(const Difference&) const = default;
};

// Returns the differences between two configs, ignoring comments, variables, aliases and ordering.
// Values of unknown keys are masked, because they may be secrets under a misspelled key.
std::vector<Difference> differences_between(const ServerConfig& present, const ServerConfig& next);

struct ChangedSetting {
  std::string key;  // as in server_settings.h, or "client_advertise"
  std::string present;
  std::string next;

  Difference to_difference() const;
};

// Returns the settings that differ between `config` and the running server's monitoring data.
// `accounts` lists the running server's accounts.
std::vector<ChangedSetting> changed_settings(const plan::Node& node,
                                             const cluster::Sample& sample,
                                             const std::vector<std::string>& accounts,
                                             const ServerConfig& config);

// Builds the input to rules::predict_reload() for a server that is about to load `next`.
rules::ReloadFacts reload_facts(const nats::Version& version,
                                bool has_jetstream,
                                const ServerConfig& next,
                                const std::vector<Difference>& differences);

}  // namespace config
