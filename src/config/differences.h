// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"
#include "plan/plan.h"
#include "rules/reload_prediction.h"

#include <string>
#include <vector>

// What a config changes, for the operator to read, and whether a reload can apply that.
namespace config {

struct Difference {
  std::string key;   // "accounts.APP.users.bob.password"
  std::string text;  // "1048576 → 2097152", "added { user: bob, password: *** }"; never a secret
  rules::Edit edit = rules::Edit::changed;

  bool operator==(const Difference&) const = default;
};

// Ignores comments, variables, aliases, and the order of keys and of items. The values of unknown keys are
// not shown, since they may be secrets under a misspelled name. Pure.
std::vector<Difference> differences_between(const ServerConfig& present, const ServerConfig& next);

struct ChangedSetting {
  std::string key;  // as in server_settings.h, or "client_advertise"
  std::string present;
  std::string next;

  Difference to_difference() const;
};

// Compares a config with what monitoring shows of the node's running server, which has these accounts.
std::vector<ChangedSetting> changed_settings(const plan::Node& node,
                                             const cluster::Sample& sample,
                                             const std::vector<std::string>& accounts,
                                             const ServerConfig& config);

// Returns the catalog's input for a server of that version, which is to load `next`. Pure.
rules::ReloadFacts reload_facts(const nats::Version& version,
                                bool has_jetstream,
                                const ServerConfig& next,
                                const std::vector<Difference>& differences);

}  // namespace config
