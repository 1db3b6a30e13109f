// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace config {

// The subjects of one direction. An entry for subscriptions may name a queue group: "orders.* workers".
struct SubjectPermission {
  std::optional<std::vector<std::string>> allow = {};  // absent: all subjects
  std::vector<std::string> deny = {};

  // Decides as the server does, so a subscription with wildcards is denied only as a whole.
  // Source: nats-server server/client.go, canSubscribe and pubAllowedFullCheck.
  bool allows(const std::string& subject, const std::string& queue = {}) const;
};

struct Permissions {
  SubjectPermission publish;
  SubjectPermission subscribe;
};

// Returns the users that the config restricts, by name or public key, with default_permissions applied.
// Omits the users whose permissions come from a JWT or an auth callout. Pure.
std::map<std::string, Permissions> permissions_by_user(const ServerConfig& config);

// Returns a part of `filter` that `before` allows and `after` denies, or nothing if there is none. Pure.
std::optional<std::string> find_revoked_subject(const SubjectPermission& before,
                                                const SubjectPermission& after,
                                                const std::string& filter);

}  // namespace config
