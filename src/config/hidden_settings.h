// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_value.h"

#include <map>
#include <set>
#include <string>

// The settings of a config that monitoring does not show, so that natsctl can neither compare them with
// the running server nor see what they deny to clients. That is every key that is not known to be shown
// or harmless, except the users of clients (loaded_config.h). Pure.
namespace config {

// Digests of the values, by the name with which a plan accepts their change: "tls.min_version";
// "permissions" for all permissions and limits of users and accounts; kCredentials.
using HiddenSettings = std::map<std::string, std::string>;

// Secrets and trusted authorities. Their digest is kUnknownDigest, so that a plan reveals no secret.
inline constexpr const char* kCredentials = "credentials";
inline constexpr const char* kUnknownDigest = "unknown";

HiddenSettings hidden_settings_in(const nats::ConfigValue& config);

// Returns the names of the settings that were added, removed or changed, or have an unknown digest.
std::set<std::string> find_differences(const HiddenSettings& before, const HiddenSettings& after);

}  // namespace config
