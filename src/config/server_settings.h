// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"

#include <map>
#include <string>
#include <vector>

// The settings that monitoring shows, in the same form for a config and for a running server, so
// that they can be compared. Pure.
namespace config {

// Values as text, by dotted config key: {"cluster.name", "shop"}. Values that are unknown or chosen
// at the start are absent. "listen" is the advertised address if there is one.
using Settings = std::map<std::string, std::string>;

// The values of switches. An address that is not used is also kOff.
inline constexpr const char* kOn = "on";
inline constexpr const char* kOff = "off";

Settings settings_in(const ServerConfig& config);

// Lacks "accounts", which needs another request.
Settings settings_of(const cluster::Sample& sample);

// Returns the value of "accounts" for a server with these accounts.
std::string accounts_text(std::vector<std::string> names, const std::string& system);

// A server without a cluster name generates one of 22 letters and digits, and adopts that of a
// server that has one. Source: nats-server server/route.go, processRouteConnect.
bool is_generated_cluster_name(const std::string& name);

}  // namespace config
