// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/claims/user_claims.h"

#include <string>
#include <vector>

namespace broker {

// Account details that can be substituted into a scoped signing key's permission template.
struct TemplateAccount {
  std::string name = {};
  std::string key = {};
  std::vector<std::string> tags = {};
};

// Applies the template of a scoped signing key to a user. Replaces "{{name()}}", "{{subject()}}",
// "{{account-name()}}", "{{account-subject()}}", "{{tag(team)}}" and "{{account-tag(team)}}" with
// values of the user and its account; a tag with several values yields one subject for each.
//
// Invalid resulting subjects are dropped from `allow` lists and are an error in `deny` lists. If no
// allowed subject remains, everything is denied. Source: nats-server server/auth.go
// (processUserPermissionsTemplate)
base::Result<UserLimits> fill_template(UserLimits scope,
                                       const UserClaims& user,
                                       const TemplateAccount& account);

}  // namespace broker
