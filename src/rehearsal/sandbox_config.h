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

// Describes one server in the rehearsal sandbox, and the real server that it is copied from.
struct SandboxServer {
  // The sandbox server's plan entry, with its name, cluster and local addresses.
  // `node.executor.dir` is the directory for its files.
  plan::Node node = {};
  plan::Node original = {};  // the real node that this server mimics
  std::string cluster = {};  // name of the server's cluster
  config::ServerConfig original_config = {};
  std::map<std::string, std::string> certificates = {};  // original PEM certificates, by path
  // The real server's storage limits. Used if the config sets none, because the defaults depend on
  // the host.
  config::StorageLimits jetstream_limits = {};
  // Local ports for the gateway, leaf node, WebSocket and MQTT listeners. They are stored here
  // because plan::Node has no fields for them.
  int gateway_port = 0;
  int leaf_port = 0;
  int websocket_port = 0;
  int mqtt_port = 0;
};

// Returns a sandbox config for each of `servers`, in the same order. Appends a description of
// everything omitted to `left_out`: connections to servers outside the plan, and config keys that
// are not copied.
std::vector<config::ServerConfig> make_sandbox_configs(const std::vector<SandboxServer>& servers,
                                                       std::vector<std::string>& left_out);

// Returns the server's JetStream store directory.
std::filesystem::path store_directory(const plan::Node& node);

}  // namespace rehearsal
