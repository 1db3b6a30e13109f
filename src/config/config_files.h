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

// Finds out whether a binary accepts the config files on a host, and whether the running server
// has loaded them.
namespace config {

// Returns why the binary rejects the node's config with -t; empty if it accepts it. The binary is
// on the node's host if that has foreign paths, and otherwise on this host. Returns an error if the
// test could not be run, which says nothing about the config.
base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary);

// The same for a config that may have new files, which are not on the host yet.
base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary,
                                         const ServerConfig& config);

// Reads a file that the config names, as the server will find it.
base::Result<std::string> read_next_file(platform::Executor& executor,
                                         const ServerConfig& config,
                                         const plan::fs::path& file);

// "nats-server: configuration file a.conf is valid (sha256:82ba…)" -> "sha256:82ba…". Empty for a
// release before 2.11 or any other output. Pure.
std::string digest_in(const std::string& output);

// A running server and its host.
struct ServerOnHost {
  const plan::Node& node;
  const nats::Varz& varz;
  platform::Executor& executor;
  const platform::Facts* host = nullptr;  // if null, the executor is asked when they are needed
};

// Compares the digest that the server reports (2.11+) with the one that its binary prints with -t.
// Returns nothing if one is unavailable. That includes a config with variables or includes in a
// container or a Pod, where -t does not run in the server's own environment.
std::optional<bool> has_same_digest(const ServerOnHost& server);

// What the server's next start or reload may load for the first time.
struct PendingEdit {
  // Those that were written after the server loaded its config; all if their times do not tell.
  std::vector<std::string> files = {};
  // The digests differ. Otherwise the files may have been written again with the same content.
  bool is_certain = false;
};

// Returns nothing if the server has loaded the config, which then has no new files.
std::optional<PendingEdit> find_pending_edit(const ServerOnHost& server,
                                             const ServerConfig& config);

// Returns false if it is certain that a file of the config, such as a certificate, is as the server has loaded it.
bool may_have_changed(const ServerOnHost& server,
                      const ServerConfig& config,
                      const plan::fs::path& file);

// Returns whether the server has loaded its config, by a start or a reload, since the baseline was
// taken. Compares only times of the server's own clock. Pure.
bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz);

// Returns the digest of the config file as computed by the running binary; empty if it has none.
base::Result<std::string> digest_of_file(const ServerOnHost& server);

}  // namespace config
