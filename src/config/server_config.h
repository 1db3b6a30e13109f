// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/config_value.h"
#include "plan/plan.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

// The effective config of a server: its config file, overridden by its arguments, as one tree.
namespace config {

// Reads the config file (the plan's, or the one after -c) as the node's server does, with includes,
// the variables of the server's environment, and its arguments. Paths are made absolute, and an
// operator given as a file is replaced by its JWT. The result contains secrets.
base::Result<nats::ConfigValue> read_server_config(const plan::Node& node);

// Returns whether accounts and users are JWTs, signed by an operator, and not part of the config.
bool is_operator_mode(const nats::ConfigValue& config);

// Resolves a relative path against the working directory of the node's server.
plan::fs::path absolute_path(const plan::Node& node, const plan::fs::path& path);

// Removes the values of the server's environment variables from an error message about its config.
std::string redact_variables(std::string_view error);

// Operator mode: returns the resolver's account directory; nullptr if it has none.
nats::ConfigValue* resolver_directory(nats::ConfigValue& config);

// Preloads the system account and the accounts with these public keys from the directory of the
// node's resolver, since a server with a new directory starts without accounts. Does nothing for a
// config without a resolver directory.
void preload_accounts(nats::ConfigValue& config,
                      const plan::Node& node,
                      std::vector<std::string> accounts);

// By node name.
using ServerConfigs = std::map<std::string, base::Result<nats::ConfigValue>>;

// Reads the configs of several nodes in parallel.
ServerConfigs read_server_configs(const std::vector<const plan::Node*>& nodes);
ServerConfigs read_server_configs(const plan::Plan& plan);  // of all members

}  // namespace config
