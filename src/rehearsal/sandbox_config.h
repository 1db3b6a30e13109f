// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "plan/plan.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

// Derives sandbox server configs from the real servers' configs. No I/O.
//
// Replaced: listen addresses; route, gateway and leaf node URLs; the JetStream and account
// directories; the lame duck duration.
//
// Removed: advertised addresses, log and PID files, syslog, and links to servers outside the plan.
//
// Other keys are kept only if they are known not to reach outside the sandbox (I30, see
// config/known_keys.h). That covers every key in a typical config, so the new version is tested
// with production settings.
namespace rehearsal {

inline constexpr const char* kSandboxHost = "127.0.0.1";

// A server in the sandbox.
struct SandboxServer {
  // The server's name, cluster and sandbox addresses. `executor.dir` is its directory.
  plan::Node node = {};
  plan::Node original = {};  // the real node that this server mimics
  std::string cluster = {};  // plan::Plan::cluster_of()
  config::ServerConfig original_config = {};
  std::map<std::string, std::string> certificates = {};  // original PEM certificates, by path
  // The real server's storage limits. Used if the config sets none, because the defaults depend on
  // the host.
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

// Returns the server's JetStream store directory.
std::filesystem::path store_directory(const plan::Node& node);

}  // namespace rehearsal
