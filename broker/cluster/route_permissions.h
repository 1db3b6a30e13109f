// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/subjects/subject_set.h"
#include "nats/server_info.h"

#include <optional>
#include <string_view>

namespace broker {

// Subjects that may cross a route in one direction. If there are no rules, everything is allowed.
// Deny rules take precedence.
// Source: nats-server server/route.go (setRoutePermissions, canImport, canExport)
class RoutePermission {
 public:
  RoutePermission() = default;

  explicit RoutePermission(const std::optional<nats::SubjectPermissions>& rules)
      : allow_(rules ? rules->allow : std::vector<std::string>{}),
        deny_(rules ? rules->deny : std::vector<std::string>{}) {}

  bool allows(std::string_view filter) const {
    return (allow_.empty() || allow_.cover(filter)) && !deny_.cover(filter);
  }

 private:
  SubjectSet allow_;
  SubjectSet deny_;
};

}  // namespace broker
