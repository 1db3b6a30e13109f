// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "config/config_files.h"

// The checks of what a server's next start or reload will do with the files on its host (I5).
namespace checks {

extern const findings::Kind kConfigEdited;
extern const findings::Kind kConfigMaybeEdited;
extern const findings::Kind kPermissionRevoked;

// Checks that each config can be read, and has none of the mistakes that `nats-server -t` misses.
findings::Findings check_configs(const Input& input);

// Checks that the members of a cluster have the same users, since clients may reconnect to any.
findings::Findings check_users(const Input& input);

// Checks that the plan's release accepts each config (-t). Where the release is not on the host
// yet, the step that stages it makes this test.
findings::Findings check_release_accepts_configs(const Input& input);

// Reports config files that were, or may have been, edited after the server loaded them.
findings::Findings check_edited_configs(const Input& input);

// Returns whether the other members would reject the route login of an edited config, or it theirs. Returns
// nothing if that is unknown. May log in at the route port of one member.
std::optional<bool> changes_route_login(const plan::Plan& plan,
                                        const config::ServerOnHost& server,
                                        const config::ServerConfig& config);

// Checks that a changed route login is reloaded on all members at once, and is then the same on all.
findings::Findings check_route_logins(const Input& input);

// Checks that natsctl may replace the files of `natsctl reload --config`, and that the configs use all of them.
findings::Findings check_new_files(const Input& input);

// Checks that each server can still use its streams with an edited config.
findings::Findings check_stored_streams(const Input& input);

// Reports the differences between each config and its running server, as far as monitoring shows
// them. Sends requests for accounts and clients.
findings::Findings check_config_changes(const Input& input);

// Returns the error for a server that does not list its accounts or clients.
findings::Finding clients_not_listed(const std::string& node, const base::Error& error);

// Reports the live subscriptions and the active streams that an edited config denies to connected users.
findings::Findings check_permissions(const Input& input);

// Checks that a run neither enables JetStream by accident, nor disables it while there are streams.
findings::Findings check_jetstream_toggle(const Input& input);

// Reports certificates and authorities on disk with which new connections would fail, and notes
// changed ones for which that is unknown. Starts TLS handshakes with each server: on its client port, and
// on the ports whose files have changed.
findings::Findings check_certificates(const Input& input);

// Checks that the directories of each server's log file, PID file and streams exist.
findings::Findings check_directories(const Input& input);

// Checks that disk space, memory and open files suffice for the next start (resource_limits.h).
findings::Findings check_resources(const Input& input);

}  // namespace checks
