// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace config {

// The allow and deny lists for either publishing or subscribing. Subscribe entries may include a
// queue group: "orders.* workers".
struct SubjectPermission {
  std::optional<std::vector<std::string>> allow = {};  // if unset, all subjects are allowed
  std::vector<std::string> deny = {};

  // Returns whether the subject is permitted. As in nats-server, a wildcard subscription is denied
  // only if a deny entry covers every subject that the wildcard matches.
  // Source: nats-server server/client.go, canSubscribe and pubAllowedFullCheck.
  bool allows(const std::string& subject, const std::string& queue = {}) const;
};

struct Permissions {
  SubjectPermission publish;
  SubjectPermission subscribe;
};

// Returns the effective permissions (including default_permissions) of each restricted user, keyed
// by name or public key. Omits users whose permissions come from a JWT or an auth callout.
std::map<std::string, Permissions> permissions_by_user(const ServerConfig& config);

// Returns a subject within `filter` that `before` allows and `after` denies, or nullopt if there is
// none.
std::optional<std::string> find_revoked_subject(const SubjectPermission& before,
                                                const SubjectPermission& after,
                                                const std::string& filter);

}  // namespace config
