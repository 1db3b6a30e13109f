// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/server_config.h"
#include "nats/config_value.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <filesystem>
#include <string>

// Creates the config of the temporary node from a member's. Pure.
//
// Copied: accounts, users, permissions, TLS, limits, timeouts; the cluster's name, login, TLS and
// permissions; the gateways to other clusters, whose servers learn of the temporary node when it
// connects.
//
// Replaced: name, listen addresses, monitoring port, routes to every member, the account directory
// in operator mode.
//
// Omitted: JetStream and its store (the temporary node must not become a peer of Raft groups),
// client_advertise, log and PID files; leafnode, websocket and mqtt listeners, which would conflict
// with the member's.
namespace config {

// Returns the account directory of the temporary node in operator mode, used if the member has one.
plan::fs::path accounts_directory(const plan::Node& node);

// Removes the config, which contains every user's password, and the account directory, so that
// accounts deleted later are not restored from it. Idempotent.
base::Result<void> remove_temp_config(platform::Executor& executor, const plan::TempNode& temp);

// `copy_from` is the member's complete config, as returned by config::read_server_config(). Returns
// an error if the plan has no temporary node.
base::Result<nats::ConfigValue> make_temp_config(const plan::Plan& plan,
                                                 const nats::ConfigValue& model_config);

// Reads the config of the plan's `copy_from` member and returns the temporary node's config as
// text. Errors name the file that could not be read, or the member whose users differ from those of
// `copy_from`.
base::Result<std::string> write_temp_config(const plan::Plan& plan, const ServerConfigs& configs);

// Returns the config of a temporary node that takes no clients and gives natsctl access to every
// account (cluster/temp_node_access.h): the same without the members' users, with users of natsctl
// that have a new random password. An error in operator mode, where users are not in the config.
base::Result<std::string> write_access_config(const plan::Plan& plan, const ServerConfigs& configs);

}  // namespace config
