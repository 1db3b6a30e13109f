// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"
#include "config/config_files.h"

// Preflight checks for the config files and certificates that a server will load at its next start
// or reload (invariant I5).
namespace checks {

extern const findings::Kind kCertificateInvalid;
extern const findings::Kind kConfigRejected;
extern const findings::Kind kConfigUntested;
extern const findings::Kind kConfigEdited;
extern const findings::Kind kConfigMaybeEdited;
extern const findings::Kind kPermissionRevoked;

// Checks that each config can be read, and has none of the mistakes that `nats-server -t` misses.
findings::Findings check_configs(const Input& input);

// Checks that all servers in a cluster define the same users, because a client may reconnect to any
// of them.
findings::Findings check_users(const Input& input);

// Validates each config with the target release (`nats-server -t`). If the release is not on the
// host yet, validation is deferred until the run has copied it there.
findings::Findings check_release_accepts_configs(const Input& input);

// Reports config files that were, or may have been, edited after the server loaded them.
findings::Findings check_edited_configs(const Input& input);

// Returns whether an edited config changes the route credentials so that the server and its peers
// would reject each other, or nullopt if unknown. May try the credentials on a peer's route port.
std::optional<bool> changes_route_credentials(const plan::Plan& plan,
                                              const config::ServerOnHost& server,
                                              const config::ServerConfig& config);

// Checks that new route credentials are identical on all servers and reloaded on all of them at
// once.
findings::Findings check_route_credentials(const Input& input);

// Checks that natsctl can install the files passed to `natsctl reload --config`, and that every
// file is used by a config.
findings::Findings check_new_files(const Input& input);

// Checks that each server will still be able to load its stored streams with the edited config.
findings::Findings check_stored_streams(const Input& input);

// Reports differences between each config on disk and the settings that the running server exposes
// through monitoring. Queries each server's accounts and clients.
findings::Findings check_config_changes(const Input& input);

// Returns the finding for a failed request to list a server's accounts or clients.
findings::Finding clients_not_listed(const std::string& node, const base::Error& error);

// Reports connected users for whom an edited config would revoke either an existing subscription or
// the permission to publish to an active stream.
findings::Findings check_permissions(const Input& input);

// A change to a server's config, and the clients that it could affect.
struct ProposedConfig {
  const std::string& node;
  const config::ServerConfig& current;
  const config::ServerConfig& next;
  const std::vector<nats::ConnInfo>& clients;
};

// The subjects of recently written streams, by account and stream name.
using ActiveStreams = std::map<std::string, std::map<std::string, std::vector<std::string>>>;
ActiveStreams find_active_streams(const cluster::Snapshot& now);

// The parts of check_config_changes() and check_permissions() that concern clients, for a rehearsal,
// whose sandbox does not have them. Passwords are not compared. No I/O.
findings::Findings check_proposed_users(const std::vector<ProposedConfig>& configs);
findings::Findings check_proposed_permissions(const std::vector<ProposedConfig>& configs,
                                              const ActiveStreams& streams);

// Checks that a run will not accidentally enable JetStream, or disable it on a server that has
// streams.
findings::Findings check_jetstream_toggle(const Input& input);

// Reports certificates and CA files on disk that would break new connections, and adds a note for
// changed files that cannot be verified. Performs TLS handshakes on each server's client port and
// on any port whose files have changed.
findings::Findings check_certificates(const Input& input);

// Reports certificates and JWTs that have expired or soon will; see expiry.h.
findings::Findings check_expiry(const Input& input);

// Checks that the directories of each server's log file, PID file and streams exist.
findings::Findings check_directories(const Input& input);

// Checks that each server has enough disk space, memory and file descriptors to restart.
findings::Findings check_resources(const Input& input);

}  // namespace checks
