// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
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

// Reads the node's config (from the plan or the -c argument) the way its server would, resolving
// includes, environment variables and command-line flags. Paths are made absolute, and operator
// files are replaced by their JWTs. Files in `source` override those on the host.
base::Result<ServerConfig> read_server_config(const plan::Node& node,
                                              const playbook::FileSource& source = {});

// Reads the node's config from the file or directory of a --config option, without access to the
// node's host. `path` must therefore have every included file. Environment variables and the
// operator JWT get their values from `recorded`, the node's previous config. Secrets are removed.
base::Result<ServerConfig> read_offline_config(const plan::Node& node,
                                               const std::string& path,
                                               const ServerConfig& recorded);

// Returns an ID for a config change, computed as a hash of all files that the user supplied. The ID
// is stored in FileSource::change.
base::Result<std::string> identify_change(const plan::Plan& plan,
                                          const playbook::FileSource& source);

// Returns the change with the given ID that installs the new files of `config`, which was read
// with `source`.
platform::FileChange make_file_change(const std::string& id,
                                      const ServerConfig& config,
                                      const playbook::FileSource& source);

// Each node's config, or the error from reading it, keyed by node name.
using ServerConfigs = std::map<std::string, base::Result<ServerConfig>>;

// Reads the configs of several nodes in parallel.
ServerConfigs read_server_configs(const std::vector<const plan::Node*>& nodes,
                                  const playbook::FileSource& source = {});
ServerConfigs read_server_configs(const plan::Plan& plan);  // reads all nodes in the plan

// Resolves a relative path against the working directory of the node's server.
plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path);

// Redacts secrets from a config error, and appends a hint for common mistakes with variables.
std::string explain_config_error(std::string_view error);

// Returns why `nats-server -t` has rejected a config, or an empty string if the server would start with
// it. The test also fails for warnings, which a starting server only prints.
std::string rejection_in(const base::CommandResult& test);

}  // namespace config
