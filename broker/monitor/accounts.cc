// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "broker/monitor/account_detail.h"
#include "broker/monitor/endpoints.h"
#include "broker/monitor/listing.h"
#include "broker/monitor/snapshot.h"

#include <algorithm>

namespace broker {

namespace {

using base::Json;

Json page_head(const MonitorContext& context) {
  return Json::object(
      {{"server_id", context.server.id()}, {"now", base::format_time(base::wall_now())}});
}

Json traffic_json(std::uint64_t messages, std::uint64_t bytes) {
  return Json::object({{"msgs", messages}, {"bytes", bytes}});
}

Json account_stats(Account& account, const AccountActivity& activity) {
  const Traffic& total = activity.traffic;
  return Json::object(
      {{"acc", account.name()},
       {"conns", account.clients().load()},
       {"leafnodes", account.leafs().load()},
       {"total_conns", account.clients().load() + account.leafs().load()},
       {"num_subscriptions", static_cast<std::int64_t>(account.subscriptions().size())},
       {"sent", traffic_json(total.out_messages, total.out_bytes)},
       {"received", traffic_json(total.in_messages, total.in_bytes)},
       {"slow_consumers", activity.slow_consumers}});
}

}  // namespace

base::Result<Answer> accountz_page(const MonitorContext& context, const Query& query) {
  Json page = page_head(context);
  if (context.server.options()->has_system_account())
    page.set("system_account", context.server.accounts().system().name());
  AccountTable& accounts = context.server.accounts();
  if (const std::string name = query.text("acc"); !name.empty()) {
    Account* account = accounts.find(name);
    if (account == nullptr) {
      return base::Error(base::ErrorCode::not_found, "Account " + name + " does not exist");
    }
    page.set("account_detail", account_detail(context, *account));
    return Answer::json(page);
  }

  std::vector<std::string> names;
  for (const Account* account : accounts.all())
    names.push_back(account->name());
  std::sort(names.begin(), names.end());
  page.set("accounts", names);
  return Answer::json(page);
}

base::Result<Answer> accstatz_page(const MonitorContext& context, const Query& query) {
  const bool include_unused = TRY(query.flag("unused"));
  // Used only by the system account's version of this endpoint.
  const auto names = query.text("accs").empty() ? std::vector<std::string>{}
                                                : base::split(query.text("accs"), ',');
  const auto is_selected = [&](const std::string& name) {
    return names.empty() || std::ranges::contains(names, name);
  };

  auto activity =
      TRY(activity_by_account(context.server.workers(), context.monitor_state.closed_activity));
  Json list = Json::array();
  for (Account* account : context.server.accounts().all()) {
    const bool used = account->clients() > 0 || account->leafs() > 0;
    if (is_selected(account->name()) && (include_unused || used))
      list.push(account_stats(*account, activity[account->name()]));
  }

  Json page = page_head(context);
  page.set("account_statz", std::move(list));
  return Answer::json(page);
}

base::Result<Answer> jsz_page(const MonitorContext& context, const Query& query) {
  if (TRY(query.flag("leader-only"))) {
    return base::Error(base::ErrorCode::refused, "filtered response: not leader");
  }
  Json page = page_head(context);
  page.set("disabled", true);
  page.set("config", Json::object({{"max_memory", 0}, {"max_storage", 0}}));
  for (const char* name :
       {"memory", "storage", "reserved_memory", "reserved_storage", "accounts", "ha_assets"}) {
    page.set(name, 0);
  }
  page.set("api", Json::object({{"total", 0}, {"errors", 0}}));
  for (const char* name : {"streams", "consumers", "messages", "bytes"})
    page.set(name, 0);
  return Answer::json(page);
}

base::Result<Answer> raftz_page(const MonitorContext&, const Query&) {
  return Answer::text(404, "No Raft nodes registered");
}

}  // namespace broker
