// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "config/read_config.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <string>

// Creates the config of the temporary node from that of the plan's `copy_from` member.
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
//
// A temporary node that does not run with the user and on the host of that member has other rights
// than the author of the config. Its config is confined (known_keys.h), and it reads the TLS files of
// its host only if the plan accepts that (I30). `found` receives the findings about both.
namespace config {

// Returns whether the temporary node can have the users of natsctl next to those of the members. It cannot
// in operator mode, with a token, or with TLS for clients, whose authority natsctl may not have.
bool can_share_temp_node(const plan::Plan& plan, const ServerConfigs& configs);

// Adds the users of natsctl to a config, and keeps all that admits the members' clients.
void admit_natsctl(ServerConfig& config, const std::string& password);

// Returns the text of the config, with the users of natsctl if possible. Errors name the file that could not be read, or the member whose
// users differ from those of `copy_from`.
base::Result<std::string> write_temp_config(const plan::Plan& plan,
                                            const ServerConfigs& configs,
                                            findings::Findings* found = nullptr);

// Returns the config of a temporary node that takes no clients and gives natsctl access to every
// account (cluster/temp_node_access.h): the same without the members' users, with users of natsctl
// that have a new random password, and without a monitoring port.
// An error in operator mode, where users are not in the config.
base::Result<std::string> write_access_config(const plan::Plan& plan,
                                              const ServerConfigs& configs,
                                              findings::Findings* found = nullptr);

// Returns the content of cluster::access_certificate_file(), to which that config refers.
base::Result<std::string> issue_access_certificate(const plan::TempNode& temp);

// Returns where the temporary node stores the accounts that its resolver receives.
plan::fs::path accounts_directory(const plan::Node& node);

// Removes the config, which contains every user's password, the certificate, and the account directory, so that
// accounts deleted later are not restored from it. Idempotent.
base::Result<void> remove_temp_config(platform::Executor& executor, const plan::TempNode& temp);

}  // namespace config
