// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// What a config changes, for the operator to read, and whether a reload can apply that.
namespace config {

struct Difference {
  std::string key;   // "accounts.APP.users.bob.password"
  std::string text;  // "1048576 → 2097152", "added { user: bob, password: *** }"; never a secret

  bool operator==(const Difference&) const = default;
};

// Ignores comments, variables, aliases, and the order of keys and of items. The values of unknown keys are
// not shown, since they may be secrets under a misspelled name. Pure.
std::vector<Difference> differences_between(const ServerConfig& present, const ServerConfig& next);

struct ChangedSetting {
  std::string key;  // as in server_settings.h, or "client_advertise"
  std::string present;
  std::string next;
};

// Compares a config with what monitoring shows of the node's running server, which has these accounts.
std::vector<ChangedSetting> changed_settings(const plan::Node& node,
                                             const cluster::Sample& sample,
                                             const std::vector<std::string>& accounts,
                                             const ServerConfig& config);

// Returns whether a server needs a restart for a change of this key. That holds for all keys of which it is
// not known that every release reloads them. Pure. Source: nats-server server/reload.go, diffOptions.
bool needs_restart(const std::string& key);

}  // namespace config
