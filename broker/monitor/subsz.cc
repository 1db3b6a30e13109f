// SPDX-License-Identifier: Apache-2.0
#include "broker/monitor/endpoints.h"
#include "broker/monitor/listing.h"
#include "broker/monitor/snapshot.h"
#include "broker/subjects/subject.h"
#include "nats/monitoring.h"

namespace broker {

namespace {

// Subscriptions of clients and of the server itself; those of other servers are not counted here.
// Source: nats-server server/sublist.go (addLocalSub)
bool is_local(const Subscription& subscription) {
  return subscription.kind != Subscription::Kind::routed &&
         subscription.kind != Subscription::Kind::leaf;
}

nats::SubInfo to_info(const Account& account, const Subscription& subscription) {
  nats::SubInfo info;
  info.account = account.name();
  if (const auto* imported = subscription.imported.get()) info.account = imported->importer;
  info.subject = subscription.subject;
  info.qgroup = subscription.queue;
  info.sid = subscription.sid;
  info.msgs = subscription.delivered;
  info.max = subscription.max;
  if (subscription.to != nullptr) info.cid = subscription.to->id;
  return info;
}

// Sums up the match caches of all workers.
base::Result<void> add_match_cache_stats(Workers& workers,
                                         const std::vector<Account*>& accounts,
                                         nats::Subsz& subsz) {
  MatchCacheStats all;
  const auto parts = TRY(call_every_worker(workers, [accounts](Worker& worker) {
    MatchCacheStats stats;
    for (Account* account : accounts)
      stats.add(worker.matches(*account).stats());
    return stats;
  }));
  for (const MatchCacheStats& part : parts)
    all.add(part);

  subsz.num_cache = static_cast<std::int64_t>(all.subjects);
  subsz.num_matches = static_cast<std::int64_t>(all.lookups);
  subsz.max_fanout = static_cast<std::int64_t>(all.max_fanout);
  if (all.lookups > 0)
    subsz.cache_hit_rate = static_cast<double>(all.hits) / static_cast<double>(all.lookups);
  if (all.subjects > 0)
    subsz.avg_fanout = static_cast<double>(all.fanout) / static_cast<double>(all.subjects);
  return {};
}

}  // namespace

base::Result<Answer> subsz_page(const MonitorContext& context, const Query& query) {
  const bool listed = TRY(query.flag("subs"));
  const Page page = TRY(Page::of(query));
  const std::string test = query.text("test");
  const std::string account_name = query.text("acc");
  if (!test.empty() && !is_literal_subject(test)) {
    return base::Error(base::ErrorCode::invalid,
                       "invalid test subject, must be valid publish subject: " + test);
  }

  nats::Subsz subsz;
  std::vector<nats::SubInfo> all;
  std::vector<Account*> accounts = context.server.accounts().all();
  std::erase_if(accounts, [&](const Account* account) {
    return !account_name.empty() && account->name() != account_name;
  });

  for (const Account* account : accounts) {
    const Sublist& sublist = account->subscriptions();
    subsz.num_subscriptions += static_cast<std::int64_t>(sublist.size());
    subsz.num_inserts += static_cast<std::int64_t>(sublist.inserts());
    subsz.num_removes += static_cast<std::int64_t>(sublist.removes());
    if (!listed) continue;
    sublist.for_each([&](const Subscription& subscription) {
      if (is_local(subscription) && (test.empty() || matches(subscription.subject, test)))
        all.push_back(to_info(*account, subscription));
    });
  }
  TRY(add_match_cache_stats(context.server.workers(), accounts, subsz));

  // Without a list, the HTTP response contains only the statistics.
  Answer answer = Answer::json(subsz.to_json());
  auto entries = page.cut(all);
  const auto total = static_cast<std::int64_t>(entries.size());
  subsz.page = nats::SubszPage{.server_id = context.server.id(),
                               .now = base::wall_now(),
                               .total = total,
                               .offset = page.offset,
                               .limit = page.limit,
                               .subscriptions_list = std::move(entries)};
  if (total > 0) return Answer::json(subsz.to_json());
  answer.value = subsz.to_json();
  return answer;
}

}  // namespace broker
