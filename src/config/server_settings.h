// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"

#include <map>
#include <string>
#include <vector>

// Extracts the settings visible in monitoring from a config or a running server, in a common format
// so that the two can be compared. No I/O.
namespace config {

// String values keyed by dotted config path: {"cluster.name", "shop"}. Values that are unknown or
// chosen at startup are omitted. "listen" holds the advertised address if there is one.
using Settings = std::map<std::string, std::string>;

// The values of boolean settings. A disabled listener's address is also kOff.
inline constexpr const char* kOn = "on";
inline constexpr const char* kOff = "off";

Settings settings_in(const ServerConfig& config);

// Returns a running server's settings, except "accounts", which requires a separate request.
Settings settings_of(const cluster::Sample& sample);

// Formats a list of account names as the value of the "accounts" setting.
std::string accounts_text(std::vector<std::string> names, const std::string& system);

// Returns whether `name` looks auto-generated (22 letters and digits). A server without a
// configured cluster name generates one, and adopts a peer's configured name if there is one.
// Source: nats-server server/route.go, processRouteConnect.
bool is_generated_cluster_name(const std::string& name);

}  // namespace config
