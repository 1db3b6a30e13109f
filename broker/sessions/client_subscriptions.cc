// SPDX-License-Identifier: Apache-2.0
#include "broker/sessions/client_subscriptions.h"

#include <map>
#include <utility>

namespace broker {

namespace {

// Queue group of servers that respond to system requests. Source: nats-server server/events.go
// (sysGroup)
constexpr std::string_view kSystemQueue = "_sys_";

using DeniedSubjects = std::shared_ptr<const SubjectSet>;

bool are_equal_sets(const DeniedSubjects& a, const DeniedSubjects& b) {
  if (a == nullptr || b == nullptr) return a == b;
  return *a == *b;
}

// Combines members of one queue group that are removed together, so that other servers receive one
// update. Skips members with a message limit, which a publisher may be removing concurrently.
void merge_queue_members(const std::vector<SubscriptionPtr>& subscriptions) {
  std::map<std::pair<std::string_view, std::string_view>, Subscription*> groups;
  for (const SubscriptionPtr& subscription : subscriptions) {
    if (subscription->queue.empty() || subscription->max > 0) continue;
    const auto [group, is_new] =
        groups.try_emplace({subscription->subject, subscription->queue}, subscription.get());
    if (is_new) continue;
    ++group->second->weight;
    subscription->weight = 0;
  }
}

SubscriptionPtr copy_subscription(const Subscription& old,
                                  std::shared_ptr<const SubjectSet> except) {
  auto subscription = std::make_shared<Subscription>();
  subscription->subject = old.subject;
  subscription->queue = old.queue;
  subscription->sid = old.sid;
  subscription->to = old.to;
  subscription->max = old.max.load();
  subscription->delivered = old.delivered.load();
  subscription->except = std::move(except);
  return subscription;
}

}  // namespace

Permissions::SubscribeAccess subscribe_permission(const Identity& identity,
                                                  std::string_view subject,
                                                  std::string_view queue) {
  if (queue == kSystemQueue) return Permissions::SubscribeAccess::denied;
  if (identity.permissions == nullptr) return Permissions::SubscribeAccess::allowed;
  return identity.permissions->may_subscribe(subject, queue);
}

SubscriptionPtr ClientSubscriptions::find(std::string_view sid) const {
  const auto found = table_.find(sid);
  return found == table_.end() ? nullptr : *found;
}

void ClientSubscriptions::add(Account& account, const SubscriptionPtr& subscription) {
  table_.insert(subscription);
  dispatcher_.subscribe(account, subscription);
  update_shadows(account, subscription);
}

void ClientSubscriptions::remove(Worker& worker,
                                 Account& account,
                                 const SubscriptionPtr& subscription) {
  withdraw(account, *subscription);
  dispatcher_.requests().cancel_pending_requests(worker, account, subscription->subject);
  const auto found = table_.find(subscription->sid);
  // The client may have reused the sid for a new subscription.
  if (found != table_.end() && *found == subscription) table_.erase(found);
}

void ClientSubscriptions::remove_all(Worker& worker, Account& account) {
  auto subscriptions = list();
  table_.clear();
  merge_queue_members(subscriptions);
  ClientSubscriptions remains(dispatcher_);
  remains.shadows_.swap(shadows_);
  worker.run_in_slices([&worker,
                        &account,
                        subscriptions = std::move(subscriptions),
                        remains = std::move(remains),
                        removed = std::size_t{0}]() mutable {
    Subscription& subscription = *subscriptions[removed++];
    remains.withdraw(account, subscription);
    remains.dispatcher_.requests().cancel_pending_requests(worker, account, subscription.subject);
    return removed < subscriptions.size();
  });
}

std::vector<SubscriptionPtr> ClientSubscriptions::authorize(const Identity& identity,
                                                            Account& previous) {
  using enum Permissions::SubscribeAccess;
  std::vector<SubscriptionPtr> removed;
  for (const SubscriptionPtr& old : list()) {
    const auto permission = subscribe_permission(identity, old->subject, old->queue);
    auto except = permission == filtered ? identity.permissions->denied() : nullptr;
    if (permission != denied && &previous == identity.account &&
        are_equal_sets(old->except, except))
      continue;
    withdraw(previous, *old);
    table_.erase(old);
    if (permission == denied) {
      removed.push_back(old);
    } else {
      add(*identity.account, copy_subscription(*old, std::move(except)));
    }
  }
  return removed;
}

void ClientSubscriptions::update_imports(Account& account) {
  for (const SubscriptionPtr& subscription : table_)
    update_shadows(account, subscription);
}

void ClientSubscriptions::update_shadows(Account& account, const SubscriptionPtr& subscription) {
  auto required = make_shadow_subscriptions(account, *subscription);
  const auto found = shadows_.find(subscription.get());
  if (required.empty() && found == shadows_.end()) return;
  auto& shadows = found == shadows_.end() ? shadows_[subscription.get()] : found->second;
  update_shadow_subscriptions(dispatcher_, shadows, std::move(required));
  if (shadows.empty()) shadows_.erase(subscription.get());
}

void ClientSubscriptions::withdraw(Account& account, Subscription& subscription) {
  dispatcher_.unsubscribe(account, subscription);
  const auto found = shadows_.find(&subscription);
  if (found == shadows_.end()) return;
  update_shadow_subscriptions(dispatcher_, found->second, {});
  shadows_.erase(found);
}

}  // namespace broker
