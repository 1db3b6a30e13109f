// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "config/server_config.h"

#include <functional>
#include <string>
#include <vector>

// A server can accept a config, and still not apply all of it. This asks it about the accounts,
// imports, mappings and users that a config adds.
namespace config {

// Questions to the server that has loaded the config. Several threads call them at once.
struct ServerQuestions {
  // Returns `account_detail` of /accountz.
  std::function<base::Result<base::Json>(const std::string& account)> describe_account;
  // Returns whether a subscription in the account matches the literal subject.
  std::function<base::Result<bool>(const std::string& account, const std::string& subject)>
      has_subscription;
  // Returns those of the users whose password in the config the server rejects.
  std::function<std::vector<std::string>(const std::vector<std::string>& users)> find_rejected;
};

// Returns what `next` adds to `previous`, but is not in effect, such as "APP imports service pay from
// BANK as pay". Without `previous`, all of `next` counts as added. Fails if a question does.
base::Result<std::vector<std::string>> find_inactive_settings(const ServerConfig* previous,
                                                              const ServerConfig& next,
                                                              const ServerQuestions& server);

}  // namespace config
