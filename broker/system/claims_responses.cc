// SPDX-License-Identifier: Apache-2.0
#include "broker/system/claims_responses.h"

#include "base/text.h"
#include "broker/log/log.h"

namespace broker {

using base::Json;

std::string claimed_account(const std::string& subject) {
  const auto tokens = base::split(subject, '.');
  if (tokens.size() == 6) return tokens[3];
  return tokens.size() == 5 ? tokens[2] : std::string{};
}

Json claims_accepted(const ServiceContext& context,
                     const std::string& account,
                     const std::string& message) {
  log::debug("{} - {}", message, account);
  Json data = Json::object();
  if (!account.empty()) data.set("account", account);
  data.set("code", 200);
  data.set("message", message);
  return Json::object({{"data", std::move(data)}, {"server", context.stamp.next()}});
}

Json claims_rejected(const ServiceContext& context,
                     const std::string& account,
                     const std::string& message,
                     const std::string& reason) {
  log::error("{} - {} - {}", message, account, reason);
  Json error = Json::object();
  if (!account.empty()) error.set("account", account);
  error.set("code", 500);
  error.set("description", message + " - " + reason);
  return Json::object({{"error", std::move(error)}, {"server", context.stamp.next()}});
}

}  // namespace broker
