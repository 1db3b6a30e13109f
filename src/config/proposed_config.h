// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "plan/plan.h"

#include <string>

// Reads the files of `natsctl rehearse --config`, whose author may be anyone who can open a pull
// request. Errors and findings quote configs, so these files must not pull in a secret of this
// machine or of the server (invariant I21).
namespace config {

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
