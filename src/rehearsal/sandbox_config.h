// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "plan/plan.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

// Creates the configs of sandbox servers from those of the nodes that they stand for. Pure.
//
// Replaced: listen addresses, the URLs of routes, gateways and leaf node remotes, directories of
// JetStream and of accounts, the duration of lame duck mode.
//
// Removed: advertised addresses, log and PID files, syslog, and links to servers outside the plan.
//
// Of the rest, a server gets only the known keys that keep it inside the sandbox (I30, see
// config/known_keys.h). These are all that a usual config has, so the new release starts with what
// it will find in production.
namespace rehearsal {

inline constexpr const char* kSandboxHost = "127.0.0.1";

// One server of the sandbox.
struct SandboxServer {
  // Name, cluster, and the addresses in the sandbox. `executor.dir` is its directory.
  plan::Node node = {};
  plan::Node original = {};  // the node that it stands for
  std::string cluster = {};  // plan::Plan::cluster_of()
  config::ServerConfig original_config = {};
  std::map<std::string, std::string> certificates = {};  // of the original, as PEM, by path
  // The limits of the running server. A config without limits gets these, because the default
  // depends on the host.
  config::StorageLimits jetstream_limits = {};
  // Ports for the listeners that a plan does not describe.
  int gateway_port = 0;
  int leaf_port = 0;
  int websocket_port = 0;
  int mqtt_port = 0;
};

// Returns the config of each server, in the same order. `left_out` receives a sentence for each
// link to a server outside the plan, and for each key that is not copied.
std::vector<config::ServerConfig> make_sandbox_configs(const std::vector<SandboxServer>& servers,
                                                       std::vector<std::string>& left_out);

// Directory of a server's JetStream data.
std::filesystem::path store_directory(const plan::Node& node);

}  // namespace rehearsal
