// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/io/poller.h"
#include "config/read_config.h"
#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <string>

// Derives the temporary node's config from the cluster member named by `copy_from` in the plan.
//
// Copied: accounts, users, permissions, TLS, limits and timeouts; the cluster name, credentials,
// TLS and permissions; and gateways (remote clusters discover the temporary node when it connects).
//
// Replaced: the server name, listen addresses, monitoring port, routes, and the account directory
// in operator mode.
//
// Omitted: JetStream (the temporary node must not join Raft groups), client_advertise, log and PID
// files, and the leafnode, websocket and mqtt listeners, which would conflict with the member's.
//
// If the temporary node runs as a different user or on a different host than that member, anyone who
// can edit the member's config could gain its privileges. In that case, confine() sanitizes the
// derived config, and the node may read TLS files on its host only if the plan accepts that risk
// (invariant I30). The functions below report removed keys and TLS files in their `found` parameter.
namespace config {

// Returns whether the temporary node can accept both the cluster's existing users and the users
// that natsctl adds for its own connections. This is not possible in operator mode, with token
// authentication, or with client TLS (natsctl may not have the CA). Nor is it possible if the cluster
// needs no authentication, but `poller` shows a client that sends credentials anyway: a server that
// has users rejects all others. `poller` may be null.
bool can_share_temp_node(const plan::Plan& plan,
                         const ServerConfigs& configs,
                         const cluster::Poller* poller);

// Adds the users that natsctl needs for its own connections to `config`, without locking out
// existing clients.
void add_natsctl_users(ServerConfig& config, const std::string& password);

// Returns the temporary node's config text, including users for natsctl's own connections if
// possible. Fails if a config cannot be read, or if any cluster member defines different users than
// the member whose config is copied (`copy_from` in the plan).
base::Result<std::string> write_temp_config(const plan::Plan& plan,
                                            const ServerConfigs& configs,
                                            findings::Findings* found = nullptr,
                                            const cluster::Poller* poller = nullptr);

// Returns the config text for an access-only temporary node, which accepts no application clients
// and gives natsctl access to every account (cluster/temp_node_access.h). The cluster's users are
// replaced by natsctl users with a fresh random password, and monitoring is disabled. Fails in
// operator mode, where users are not defined in the config.
base::Result<std::string> write_access_config(const plan::Plan& plan,
                                              const ServerConfigs& configs,
                                              findings::Findings* found = nullptr);

// Issues the TLS certificate for a temporary node whose only client is natsctl. Returns the content
// to write to cluster::access_certificate_file().
base::Result<std::string> issue_access_certificate(const plan::TempNode& temp);

// Returns the directory where the temporary node's resolver stores account JWTs.
plan::fs::path accounts_directory(const plan::Node& node);

// Deletes the temporary node's config (which contains every user's password), its certificate, and
// its account directory (which could otherwise resurrect deleted accounts). Idempotent.
base::Result<void> remove_temp_config(platform::Executor& executor, const plan::TempNode& temp);

}  // namespace config
