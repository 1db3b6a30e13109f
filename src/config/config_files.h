// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"
#include "nats/monitoring.h"
#include "plan/plan.h"
#include "platform/executor.h"

#include <optional>
#include <set>
#include <string>

// Finds out whether a binary accepts the config files on a host, and whether the running server
// has loaded them.
namespace config {

// Returns why the binary rejects the node's config with -t; empty if it accepts it. The binary is
// on the node's host if that has foreign paths, and otherwise on this host.
std::string find_rejection(platform::Executor& executor,
                           const plan::Node& node,
                           const plan::fs::path& binary);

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
// Returns nothing if one is unavailable, or if the config has variables or includes, which the
// server may resolve differently.
std::optional<bool> has_same_digest(const ServerOnHost& server);

// Returns the files of the config that were changed or replaced after the server loaded it: by
// digest, or else by their times. Returns nothing if that cannot be determined.
std::optional<std::set<std::string>> find_edited_files(const ServerOnHost& server,
                                                       const ServerConfig& config);

// Returns whether the server has loaded its config, by a start or a reload, since the baseline was
// taken. Compares only times of the server's own clock. Pure.
bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz);

}  // namespace config
