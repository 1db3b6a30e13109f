// SPDX-License-Identifier: Apache-2.0
#include "actions/common/added_settings.h"

#include "base/first_few.h"
#include "checks/try_passwords.h"
#include "config/inactive_settings.h"

#include <fmt/core.h>

namespace actions {

base::Result<std::vector<std::string>> find_inactive_additions(const Context& context,
                                                               const plan::Node& node,
                                                               const config::ServerConfig& next) {
  using base::Json;
  using cluster::MonitoringEndpoint;
  const auto describe_account = [&](const std::string& account) -> base::Result<Json> {
    const auto options = Json::object({{"account", account}});
    return TRY(
        context.poller.request(node.name, MonitoringEndpoint::accountz, options))["account_detail"];
  };
  const auto has_subscription = [&](const std::string& account,
                                    const std::string& subject) -> base::Result<bool> {
    const auto options = Json::object(
        {{"subscriptions", true}, {"account", account}, {"test", subject}, {"limit", 1}});
    const auto subsz = TRY(context.poller.request(node.name, MonitoringEndpoint::subsz, options));
    return !subsz["subscriptions_list"].items().empty();
  };
  const auto find_rejected = [&](const std::vector<std::string>& users) {
    return checks::find_rejected_users(context.plan, node, next, users);
  };

  auto inactive = config::find_inactive_settings(
      next.replaced(), next, {describe_account, has_subscription, find_rejected});
  if (inactive) return inactive;
  TRY(base::check_canceled());
  context.add_note("the new imports and mappings were not verified: " + inactive.error().what);
  return std::vector<std::string>();
}

StepResult verify_additions(const Context& context,
                            const plan::Node& node,
                            const config::ServerConfig& next) {
  constexpr std::size_t kMaxListed = 3;
  const auto inactive = TRY(find_inactive_additions(context, node, next));
  if (inactive.empty()) return {};
  const base::Error error(
      base::ErrorCode::refused,
      fmt::format("{} has loaded the config, but this is not in effect: {}; check the server's "
                  "log, or upgrade it first",
                  node.name,
                  base::first_few(inactive, kMaxListed)));
  return Failure(error, Evidence::change_rejected, node.name);
}

}  // namespace actions
