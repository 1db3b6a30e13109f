// SPDX-License-Identifier: Apache-2.0
#include "broker/leaf/leaf_interest.h"

namespace broker {

void LeafInterest::add(Account& account,
                       std::string_view subject,
                       std::string_view queue,
                       std::int32_t weight,
                       std::shared_ptr<const SubjectSet> except) {
  account_ = &account;
  auto [it, is_new] = entries_.try_emplace(Key(subject, queue));
  Entry& entry = it->second;
  if (!is_new) {
    dispatcher_.set_queue_weight(account, *entry.subscription, weight);
    for (const ShadowSubscription& shadow : entry.shadows)
      dispatcher_.set_queue_weight(*shadow.account, *shadow.subscription, weight);
    return;
  }

  auto subscription = std::make_shared<Subscription>();
  subscription->subject = subject;
  subscription->queue = queue;
  subscription->kind = Subscription::Kind::leaf;
  subscription->to = to_;
  subscription->origin = to_->leaf->cluster;
  subscription->except = std::move(except);
  subscription->weight = weight;

  entry.subscription = subscription;
  dispatcher_.subscribe(account, subscription);
  update_shadows(entry);
}

void LeafInterest::update_shadows(Entry& entry) {
  auto required = make_shadow_subscriptions(*account_, *entry.subscription);
  if (required.empty() && entry.shadows.empty()) return;
  for (const ShadowSubscription& shadow : required) {
    shadow.subscription->kind = Subscription::Kind::leaf;
    shadow.subscription->origin = entry.subscription->origin;
    shadow.subscription->weight = entry.subscription->weight.load();
  }
  update_shadow_subscriptions(dispatcher_, entry.shadows, std::move(required));
}

void LeafInterest::remove(std::string_view subject, std::string_view queue) {
  const auto found = entries_.find(Key(subject, queue));
  if (found == entries_.end()) return;
  unsubscribe(found->second);
  entries_.erase(found);
}

void LeafInterest::clear(Worker& worker) {
  if (entries_.empty()) return;
  auto remaining = std::make_shared<decltype(entries_)>(std::exchange(entries_, {}));
  worker.run_in_slices([&worker, &dispatcher = dispatcher_, &account = *account_, remaining] {
    auto node = remaining->extract(remaining->begin());
    Entry& removed = node.mapped();
    dispatcher.unsubscribe(account, *removed.subscription);
    update_shadow_subscriptions(dispatcher, removed.shadows, {});
    dispatcher.requests().cancel_pending_requests(worker, account, removed.subscription->subject);
    return !remaining->empty();
  });
}

void LeafInterest::update_imports() {
  for (auto& [key, entry] : entries_)
    update_shadows(entry);
}

std::vector<SubscriptionPtr> LeafInterest::all() const {
  std::vector<SubscriptionPtr> result;
  for (const auto& [key, entry] : entries_)
    result.push_back(entry.subscription);
  return result;
}

void LeafInterest::unsubscribe(Entry& entry) {
  dispatcher_.unsubscribe(*account_, *entry.subscription);
  update_shadow_subscriptions(dispatcher_, entry.shadows, {});
}

}  // namespace broker
