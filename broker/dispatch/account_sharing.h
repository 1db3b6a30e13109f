// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/accounts/active_service_import.h"
#include "broker/dispatch/dispatcher.h"

#include <string>
#include <vector>

// Applies the exports, imports and subject mappings of account rules (accounts/account_rules.h).
namespace broker {

// Replaces the rules of the given accounts, leaving other accounts unchanged. Unchanged imports are
// not interrupted. Imports that the exporter does not allow are skipped here; they are reported
// when the rules are parsed.
//
// Connected clients are updated separately, by ClientSession::update_account(). May be called from
// any thread, but calls must not overlap.
void apply_rules(Dispatcher& dispatcher,
                 AccountTable& accounts,
                 const std::vector<AccountRules>& rules);

// Creates the subscription that forwards messages on `subject` to another account. The caller
// inserts it into the sublist.
SubscriptionPtr make_service_import(std::string subject, ActiveServiceImport service_import);

// A subscription in the sublist of an exporting account.
struct ShadowSubscription {
  Account* account = nullptr;
  SubscriptionPtr subscription = {};
};

// Creates the shadow subscriptions that a client's subscription needs for the stream imports of its
// account. The caller inserts them into the sublists.
std::vector<ShadowSubscription> make_shadow_subscriptions(const Account& account,
                                                          const Subscription& subscription);

// Updates `shadows` to the current imports: keeps unchanged subscriptions, removes obsolete ones,
// then adds new ones. No message is delivered twice.
void update_shadow_subscriptions(Dispatcher& dispatcher,
                                 std::vector<ShadowSubscription>& shadows,
                                 std::vector<ShadowSubscription> updated);

}  // namespace broker
