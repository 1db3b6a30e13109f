// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

// Reads the configs of nodes from their hosts.
namespace config {

// Reads the config file (the plan's, or the one after -c) as the node's server does, with includes,
// the variables of the server's environment, and its arguments. Paths are made absolute, and an
// operator given as a file is replaced by its JWT.
base::Result<ServerConfig> read_server_config(const plan::Node& node);

// By node name.
using ServerConfigs = std::map<std::string, base::Result<ServerConfig>>;

// Reads the configs of several nodes in parallel.
ServerConfigs read_server_configs(const std::vector<const plan::Node*>& nodes);
ServerConfigs read_server_configs(const plan::Plan& plan);  // of all members

// Resolves a relative path against the working directory of the node's server.
plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path);

// Removes the values of the server's environment variables from an error message about its config.
std::string redact_variables(std::string_view error);

}  // namespace config
