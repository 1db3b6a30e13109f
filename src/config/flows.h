// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "config/server_config.h"

#include <optional>
#include <set>
#include <string>

// The imports and subject mappings of accounts, in the same words for a config and for a running
// server, so that they can be compared. Pure.
namespace config {

struct Flows {
  std::set<std::string> imports;   // "APP imports stream edge.> from EDGE as edge.>"
  std::set<std::string> mappings;  // "APP maps old.* to new.$1 (10 %)"
};

std::optional<Flows> flows_in(const ServerConfig& config);  // absent in operator mode

// Reads an `account_detail` of /accountz. Omits what servers add by themselves, for JetStream and
// the system account.
Flows flows_of(const base::Json& account);

}  // namespace config
