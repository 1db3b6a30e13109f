// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/outbound_interest.h"

#include "broker/subjects/subject.h"

namespace broker {

void OutboundInterest::begin(bool optimistic) {
  optimistic_ = optimistic;
  if (!optimistic_) return;
  for (Account* account : accounts_.all())
    update_catch_all(entry(account->name()));
}

void OutboundInterest::add(const std::string& account,
                           const std::string& subject,
                           const std::string& queue) {
  Entry& entry = this->entry(account);
  if (queue.empty() && entry.mode == InterestMode::optimistic) {
    // Revokes the refusal of every subject that matches this one.
    const auto is_covered = [&](const std::string& each) {
      return SubjectSet({subject}).match(each);
    };
    if (std::erase_if(entry.no_interest, is_covered) > 0) update_catch_all(entry);
    return;
  }

  auto [it, is_new] = entry.subscriptions.try_emplace(Key(subject, queue));
  if (!is_new) return;
  auto subscription = std::make_shared<Subscription>();
  subscription->subject = subject;
  subscription->queue = queue;
  subscription->to = to_;
  it->second = subscription;
  ++size_;
  insert(entry, subscription);
}

void OutboundInterest::remove(const std::string& account,
                              const std::string& subject,
                              const std::string& queue) {
  Entry& entry = this->entry(account);
  if (queue.empty() && entry.mode == InterestMode::optimistic) {
    if (entry.no_interest.insert(subject).second) update_catch_all(entry);
    return;
  }
  const auto found = entry.subscriptions.find(Key(subject, queue));
  if (found == entry.subscriptions.end()) return;
  erase(entry, *found->second);
  entry.subscriptions.erase(found);
  --size_;
}

void OutboundInterest::refuse_account(const std::string& account) {
  Entry& entry = this->entry(account);
  entry.refused = true;
  entry.no_interest.clear();
  update_catch_all(entry);
}

void OutboundInterest::accept_account(const std::string& account) {
  Entry& entry = this->entry(account);
  entry.refused = false;
  update_catch_all(entry);
}

void OutboundInterest::begin_interest_list(const std::string& account) {
  Entry& entry = this->entry(account);
  entry.mode = InterestMode::transitioning;
}

void OutboundInterest::end_interest_list(const std::string& account) {
  Entry& entry = this->entry(account);
  entry.mode = InterestMode::interest_only;
  entry.no_interest.clear();
  update_catch_all(entry);
}

void OutboundInterest::clear() {
  for (auto& [name, entry] : entries_) {
    for (const auto& [key, subscription] : entry.subscriptions)
      erase(entry, *subscription);
    if (entry.catch_all != nullptr) erase(entry, *entry.catch_all);
  }
  entries_.clear();
  size_ = 0;
}

void OutboundInterest::account_added(Account& account) {
  const auto found = entries_.find(account.name());
  if (found == entries_.end()) {
    if (optimistic_) update_catch_all(entry(account.name()));
    return;
  }
  Entry& entry = found->second;
  if (entry.account != nullptr) return;
  entry.account = &account;
  for (const auto& [key, subscription] : entry.subscriptions)
    insert(entry, subscription);
  update_catch_all(entry);
}

std::vector<AccountInterest> OutboundInterest::accounts() const {
  std::vector<AccountInterest> all;
  for (const auto& [name, entry] : entries_) {
    AccountInterest account{.name = name, .mode = entry.mode};
    account.no_interest = entry.no_interest.size();
    for (const auto& [key, subscription] : entry.subscriptions) {
      account.queues += key.second.empty() ? 0 : 1;
      account.subscriptions.push_back(subscription);
    }
    all.push_back(std::move(account));
  }
  return all;
}

OutboundInterest::Entry& OutboundInterest::entry(const std::string& account) {
  const auto [it, is_new] = entries_.try_emplace(account);
  if (is_new) it->second.account = accounts_.find(account);
  return it->second;
}

void OutboundInterest::insert(Entry& entry, const SubscriptionPtr& subscription) {
  if (entry.account == nullptr || !is_valid_subject(subscription->subject)) return;
  interest_.sublist(*entry.account).insert(subscription);
  if (subscription != entry.catch_all)
    registry_.add(*entry.account, subscription->subject, subscription->queue, source_);
}

void OutboundInterest::erase(Entry& entry, Subscription& subscription) {
  subscription.closed = true;
  if (entry.account == nullptr || !is_valid_subject(subscription.subject)) return;
  interest_.sublist(*entry.account).remove(subscription);
  if (&subscription != entry.catch_all.get())
    registry_.remove(*entry.account, subscription.subject, subscription.queue, source_);
}

// Replaces the subscription to ">" after a change of the refused subjects. Subscriptions in a
// sublist are immutable.
void OutboundInterest::update_catch_all(Entry& entry) {
  if (entry.catch_all != nullptr) erase(entry, *entry.catch_all);
  entry.catch_all.reset();
  if (!optimistic_ || entry.refused || entry.mode == InterestMode::interest_only) return;
  auto catch_all = std::make_shared<Subscription>();
  catch_all->subject = ">";
  catch_all->to = to_;
  if (!entry.no_interest.empty()) {
    catch_all->except = std::make_shared<const SubjectSet>(
        std::vector<std::string>(entry.no_interest.begin(), entry.no_interest.end()));
  }
  entry.catch_all = catch_all;
  insert(entry, catch_all);
}

}  // namespace broker
