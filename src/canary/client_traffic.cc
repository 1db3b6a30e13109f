// SPDX-License-Identifier: Apache-2.0
#include "canary/client_traffic.h"

#include "clients/client_balance.h"
#include "cluster/client_library.h"

#include <algorithm>
#include <utility>

namespace canary {

namespace {

using cluster::Backlog;
using cluster::Work;

// Clients choose their names and subjects, so memory must be bounded.
constexpr std::size_t kMaxSubscriptions = 10'000;
// A client that has reconnected may ask for its consumer and pull, without doing any work.
constexpr std::int64_t kMessagesOfReconnect = 2;
// In how many lists a subscriber must lag behind others. Once may be due to a reconnect, or to the order
// in which the servers responded.
constexpr int kMinMissed = 3;
// Allows for several publishers, and for several subscribers in one application.
constexpr std::uint64_t kMaxMessagesPerPublish = 5;
// A requester waits for its timeout before it sends again.
constexpr auto kMaxPauseOfPublisher = std::chrono::seconds(6);
// The default heartbeats and pull timeouts of client libraries are at least this far apart.
constexpr auto kMinHeartbeatInterval = std::chrono::seconds(4);
constexpr auto kMaxPauseOfReader = std::chrono::seconds(2);

bool is_inbox(const nats::SubInfo& subscription) {
  return subscription.subject.starts_with("_INBOX");
}

bool subscribes_to(const nats::ConnInfo& client, const std::string& subject) {
  return std::ranges::contains(client.subscriptions_list_detail, subject, &nats::SubInfo::subject);
}

bool gets_more_than_heartbeats(const nats::ConnInfo& client) {
  return client.out_msgs >
         kMessagesOfReconnect + (client.last_activity - client.start) / kMinHeartbeatInterval;
}

}  // namespace

struct ClientTraffic::Listing {
  base::Time time;
  const ChangeTimes& canaries;
  const std::set<std::string>& deliver_subjects;
};

void ClientTraffic::add(const clients::Connections& all,
                        base::Time time,
                        const ChangeTimes& canaries,
                        const std::set<std::string>& deliver_subjects) {
  if (listed_ && time <= *listed_) return;
  for (auto& [key, subscription] : subscriptions_)
    subscription.latest = {};
  servers_.clear();
  std::map<ConnectionId, Counts> connections;
  for (const auto& connection : all) {
    const auto& [node, client] = connection;
    if (clients::is_application(client))
      connections[{node, client.cid, client.start}] =
          count(connection, {time, canaries, deliver_subjects});
  }
  connections_ = std::move(connections);
  update_subscriptions(time);
  listed_ = time;
}

ClientTraffic::Counts ClientTraffic::count(const clients::Connection& connection,
                                           const Listing& listing) {
  const auto& [node, client] = connection;
  const auto known = connections_.find({node, client.cid, client.start});
  const bool is_new = known == connections_.end();
  const auto before =
      is_new ? Counts{{}, kMessagesOfReconnect, kMessagesOfReconnect} : std::move(known->second);
  const bool has_sent = listed_ && client.in_msgs > before.sent;
  const bool has_received = listed_ && client.out_msgs > before.received;
  Counts counts{listing.time,
                std::max(client.in_msgs, before.sent),
                std::max(client.out_msgs, before.received),
                before.published,
                has_sent ? listing.time : before.last_sent,
                has_received ? listing.time : before.last_received};

  // Without details, any message counts as the application's own.
  bool has_own_messages = client.subscriptions_list_detail.empty();
  bool may_consume = false;
  auto published = client.in_msgs;
  for (const auto& info : client.subscriptions_list_detail) {
    const auto earlier = before.by_subscription.find(info.sid);
    const auto received =
        info.msgs - (earlier == before.by_subscription.end() ? 0 : earlier->second);
    counts.by_subscription[info.sid] = info.msgs;
    const bool is_push = listing.deliver_subjects.contains(info.subject);
    const bool is_of_consumer = is_push || (is_inbox(info) && !info.subject.ends_with('*'));
    if (is_push) servers_[info.subject] = node;
    may_consume |= is_of_consumer;
    if (is_push) published -= info.msgs;
    has_own_messages |= received > 0 && !is_of_consumer;
    if (!is_push && !is_inbox(info))
      count_subscription(connection, info, listed_ ? received : 0, listing);
  }
  counts.published = std::max(published, before.published);
  note_publishes(client, counts.published - before.published);
  if (!has_sent && !has_received) return counts;

  // A reload keeps connections open, so their counts may predate it.
  const auto changed = listing.canaries.find(node);
  if (changed == listing.canaries.end() || (!is_new && before.listed < changed->second))
    return counts;
  auto& evidence = evidence_[cluster::application_name(client)];
  const bool gets_deliveries = may_consume && gets_more_than_heartbeats(client);
  evidence.has_traffic |=
      (has_received && (has_own_messages || gets_deliveries)) || (has_sent && !may_consume);
  if (may_consume) evidence.consuming_accounts.insert(nats::account_of(client));
  return counts;
}

void ClientTraffic::note_publishes(const nats::ConnInfo& client, std::int64_t count) {
  if (!listed_ || count == 0) return;
  auto& sender = senders_[nats::account_of(client)][cluster::application_name(client)];
  sender.total += static_cast<std::uint64_t>(count);
  if (sender.last != *listed_) sender.before_last = std::exchange(sender.last, *listed_);
}

void ClientTraffic::count_subscription(const clients::Connection& connection,
                                       const nats::SubInfo& info,
                                       std::int64_t received,
                                       const Listing& listing) {
  const auto& [node, client] = connection;
  const auto account = nats::account_of(client);
  const auto application = cluster::application_name(client);
  const auto key = account + " " + info.subject +
                   (info.qgroup.empty() ? " of " + application : " in " + info.qgroup);
  auto at = subscriptions_.find(key);
  if (at == subscriptions_.end()) {
    if (subscriptions_.size() >= kMaxSubscriptions / (info.msgs > 0 ? 1 : 2)) return;
    Work work{Work::Type::subscription, key, account + "/" + info.subject, account, info.subject};
    at = subscriptions_.emplace(key, Subscription{std::move(work), info.qgroup}).first;
  }

  at->second.applications.insert(application);
  auto& latest = at->second.latest;
  const auto count = static_cast<std::uint64_t>(std::max<std::int64_t>(received, 0));
  latest.exists = true;
  latest.received += count;
  if (!listing.canaries.contains(node)) return;
  latest.is_on_canary = true;
  latest.received_on_canaries += count;
  if (count > 0) latest.canary = node;
}

// Returns whether every application that may have fed the subscription until it fell silent still
// publishes. One that has sent only a fraction of its messages cannot explain the silence.
bool ClientTraffic::are_publishers_running(const Subscription& subscription,
                                           base::Time time) const {
  const auto senders = senders_.find(subscription.work.account);
  if (senders == senders_.end()) return false;
  const auto& progress = subscription.work.progress;
  bool is_any_running = false;
  for (const auto& [application, sender] : senders->second) {
    if (sender.total * kMaxMessagesPerPublish < subscription.total) continue;
    // The last messages of a publisher that has reconnected were never counted.
    if (subscription.applications.contains(application) ||
        sender.last + kMaxPauseOfPublisher < progress.moved_after())
      continue;
    if (sender.before_last < progress.moved_by() || time - sender.last > kMaxPauseOfPublisher)
      return false;
    is_any_running = true;
  }
  return is_any_running;
}

void ClientTraffic::update_subscriptions(base::Time time) {
  std::set<std::string> published;  // paths
  for (const auto& [key, subscription] : subscriptions_) {
    if (subscription.latest.received > 0) published.insert(subscription.work.path);
  }

  for (auto& [key, subscription] : subscriptions_) {
    const auto& latest = subscription.latest;
    auto& progress = subscription.work.progress;
    const auto completed = subscription.queue.empty() && latest.is_on_canary
                               ? latest.received_on_canaries
                               : latest.received;
    subscription.total += latest.received;
    const bool is_missing = completed == 0 && latest.exists;
    subscription.missed =
        is_missing ? subscription.missed + (published.contains(subscription.work.path) ? 1 : 0) : 0;
    auto backlog = Backlog::none;
    if (subscription.missed >= kMinMissed)
      backlog = Backlog::bypassed;
    else if (is_missing && (progress.is_frequent() || progress.backlog() == Backlog::silent) &&
             are_publishers_running(subscription, time))
      backlog = Backlog::silent;
    progress.add({time, latest.canary, {}, completed, backlog});
  }
}

std::vector<Work> ClientTraffic::work() const {
  std::vector<Work> all;
  for (const auto& [key, subscription] : subscriptions_) {
    if (subscription.latest.exists && subscription.work.progress.is_active())
      all.push_back(subscription.work);
  }
  return all;
}

std::string ClientTraffic::server_of(const std::string& deliver_subject) const {
  const auto at = servers_.find(deliver_subject);
  return at == servers_.end() ? "" : at->second;
}

clients::Connections ClientTraffic::find_clients(const Work& work,
                                                 const clients::Connections& all) const {
  const auto& progress = work.progress;
  const auto backlog = progress.backlog();
  const auto is_involved = [&](const clients::Connection& connection) {
    const auto& [node, client] = connection;
    const auto counts = connections_.find({node, client.cid, client.start});
    if (counts == connections_.end() || nats::account_of(client) != work.account) return false;
    const bool is_sending = counts->second.last_sent > progress.seen() - progress.waited();
    if (work.type == Work::Type::subscription)
      return subscribes_to(client, work.subject) || (backlog == Backlog::silent && is_sending);
    if (work.type == Work::Type::mqtt_session) return subscribes_to(client, work.subject);
    // A client that gets its messages and sends nothing hangs, whichever server it has.
    const bool is_receiving = *listed_ - counts->second.last_received < kMaxPauseOfReader;
    if (work.type == Work::Type::push_consumer)
      return subscribes_to(client, work.subject) && (is_sending || !is_receiving);
    return work.type == Work::Type::pull_consumer &&
           (is_sending || backlog == Backlog::undelivered) &&
           (backlog == Backlog::unacked || !is_receiving) &&
           std::ranges::any_of(client.subscriptions_list_detail, is_inbox);
  };
  clients::Connections involved;
  std::ranges::copy_if(all, std::back_inserter(involved), is_involved);
  return involved;
}

}  // namespace canary
