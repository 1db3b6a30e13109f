// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"
#include "nats/monitoring.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <optional>
#include <string>
#include <vector>

// Validates the config files on a host, and detects whether the running server has loaded them.
namespace config {

// Validates the node's config with `binary -t` and its flags. Returns the reason for rejection, or an
// empty string if it is valid. `binary` is a path on the node's host if the platform has its own
// file system (has_foreign_paths), and a local path otherwise. An error means that the test could
// not be run, not that the config is invalid.
base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary);

// Validates `config` with `binary -t`, using temporary copies of any new files that are not
// installed on the host yet. Returns the reason for rejection, or an empty string if the config is
// valid.
base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary,
                                         const ServerConfig& config);

// Asks the running server's binary whether a reload can apply the new files of `config`. Returns
// nullopt if it cannot tell: it is too old, the loaded config is unknown, or the test fails.
std::optional<bool> can_reload(platform::Executor& executor,
                               const std::string& version,
                               const ServerConfig& config);

// Returns the content that the server will see when it next loads a file referenced by the config:
// the replacement from config.new_files() if there is one, otherwise the file on the host.
base::Result<std::string> read_next_file(platform::Executor& executor,
                                         const ServerConfig& config,
                                         const plan::fs::path& file);

// Extracts the config digest from `nats-server -t` output, such as "sha256:82ba…". Returns an empty
// string if there is none, as with versions before 2.11.
std::string digest_in(const std::string& output);

// Bundles a running server's plan entry and /varz data with access to its host.
struct ServerOnHost {
  const plan::Node& node;
  const nats::Varz& varz;
  platform::Executor& executor;
  const platform::Facts* host = nullptr;  // if null, fetched from the executor on demand
};

// Returns whether the config on disk is the one the server has loaded, by comparing the digest that
// the server reports (2.11+) with the one that `nats-server -t` prints. Returns nullopt if either
// digest is unavailable. That includes a container or Pod whose config uses variables or includes,
// because -t does not run in the server's environment there.
std::optional<bool> has_same_digest(const ServerOnHost& server);

// A config change that the running server may not have loaded yet.
struct PendingEdit {
  // The files modified since the config was loaded, or all files if timestamps are inconclusive.
  std::vector<std::string> files = {};
  // True if the config digests prove that the content changed. If false, the files may only have
  // been rewritten with the same content.
  bool is_certain = false;
};

// Detects edits to `config` that the running server may not have loaded. Returns nullopt if the
// server has already loaded this config.
std::optional<PendingEdit> find_pending_edit(const ServerOnHost& server,
                                             const ServerConfig& config);

// Returns whether a file used by the config, such as a certificate, may have changed since the
// server loaded it. Returns true when in doubt.
bool may_have_changed(const ServerOnHost& server,
                      const ServerConfig& config,
                      const plan::fs::path& file);

// Returns whether the server has restarted or reloaded its config since the state in `before` was
// recorded. Uses only the server's own timestamps, so clock skew does not matter.
bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz);

// Returns the digest of the config on disk, as printed by the server's binary with -t, or an empty
// string if the binary prints no digest.
base::Result<std::string> digest_of_file(const ServerOnHost& server);

}  // namespace config
