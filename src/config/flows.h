// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "config/server_config.h"

#include <map>
#include <optional>
#include <set>
#include <string>

// Extracts account imports and subject mappings from a config or a running server, in a common
// format so that the two can be compared. No I/O.
namespace config {

struct Flows {
  std::set<std::string> imports;   // "APP imports stream edge.> from EDGE as edge.>"
  std::set<std::string> mappings;  // "APP maps old.* to new.$1 (10 %)"
  // The local subject of each service in `imports`. Only flows_of() sets it.
  std::map<std::string, std::string> service_subjects;
};

std::optional<Flows> flows_in(const ServerConfig& config);  // absent in operator mode
Flows flows_in(const ServerConfig& config, const std::string& account);

// Extracts imports and mappings from a /accountz `account_detail`. Omits the internal entries that
// servers add for JetStream and the system account.
Flows flows_of(const base::Json& account);

}  // namespace config
