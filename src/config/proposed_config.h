// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "plan/plan.h"

#include <functional>
#include <string>

// Reads the files of `natsctl rehearse --config`, whose author may be anyone who can open a pull
// request. Errors and findings quote configs, so these files must not pull in a secret of this
// machine or of the server (invariant I21).
namespace config {

// `path` is like ".accounts.APP.users.password", without list indexes.
using ScalarVisitor =
    std::function<void(nats::ConfigValue& value, const std::string& path, bool is_variable)>;

// Visits each string and integer of a config. `is_variable` is true inside a variable's definition.
void for_each_scalar(nats::ConfigValue& value,
                     const ScalarVisitor& visit,
                     const std::string& path = {},
                     bool is_variable = false);

// Returns whether the value at such a path is a password, token or key, which no message quotes.
bool is_credential_path(const std::string& path);

// Fails if a symlink leads from the node's files at `path` to anything other than another of them,
// or a .conf file in the directory that `path` names before {node}. Hidden files never qualify.
base::Result<void> check_proposed_files(const plan::Node& node, const std::string& path);

// Reads the node's config with the files at `path`, like read_server_config(), but sees no more of
// the host than the current config does:
//
// - Includes that are not at `path` must be files that the current config reads.
// - A variable that the current config does not use gets a placeholder instead of its value.
// - A secret from a variable or from an include on the host may only stay where it is, or become a
//   password, token or key. The same goes for a placeholder. Anything else is an error.
base::Result<ServerConfig> read_proposed_config(const plan::Node& node, const std::string& path);

}  // namespace config
