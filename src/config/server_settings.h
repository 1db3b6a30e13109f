// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"

#include <map>
#include <string>
#include <vector>

// Extracts settings from either a config or a running server in a common format, so that the two
// can be compared. Covers only the settings that the monitoring endpoints expose. No I/O.
namespace config {

// A server's settings as strings, keyed by dotted config path, for example {"cluster.name",
// "shop"}. Values that are unknown or chosen at startup are omitted. If the server has an
// advertised address, "listen" holds that instead of the bind address.
using Settings = std::map<std::string, std::string>;

// The strings that represent true and false in Settings. kOff also stands in for the address of a
// disabled listener.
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
