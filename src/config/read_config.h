// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "plan/plan.h"
#include "platform/config_files.h"
#include "playbook/reload.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

// Reads the configs of nodes from their hosts.
namespace config {

// Reads the config file (the plan's, or the one after -c) as the node's server does, with includes,
// the variables of the server's environment, and its arguments. Paths are made absolute, and an
// operator given as a file is replaced by its JWT. The files of `source` take the place of those on the host.
base::Result<ServerConfig> read_server_config(const plan::Node& node,
                                              const playbook::FileSource& source = {});

// Returns the value of FileSource::change. It differs whenever one of the operator's files does.
base::Result<std::string> identify_change(const plan::Plan& plan,
                                          const playbook::FileSource& source);

// By node name.
using ServerConfigs = std::map<std::string, base::Result<ServerConfig>>;

// Reads the configs of several nodes in parallel.
ServerConfigs read_server_configs(const std::vector<const plan::Node*>& nodes,
                                  const playbook::FileSource& source = {});
ServerConfigs read_server_configs(const plan::Plan& plan);  // of all members

// Resolves a relative path against the working directory of the node's server.
plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path);

// Redacts an error about a config, and adds a remedy for common mistakes with variables.
std::string explain_config_error(std::string_view error);

}  // namespace config
