// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/account_sharing.h"

#include "broker/accounts/sharing_check.h"

#include <algorithm>

namespace broker {

namespace {

std::shared_ptr<const SubjectMappings> make_mappings(const AccountRules& rules) {
  auto mappings = std::make_shared<SubjectMappings>();
  for (const Mapping& mapping : rules.mappings) {
    // Invalid mappings are reported when the rules are parsed; the valid ones still apply.
    if (const auto added = mappings->add(mapping); !added) continue;
  }
  return mappings->empty() ? nullptr : mappings;
}

void set_account_rules(Account& account, const AccountRules& rules) {
  const auto before = account.settings();
  if (before->rules == rules) return;
  auto settings = std::make_shared<AccountSettings>(*before);
  if (before->rules.mappings != rules.mappings) settings->mappings = make_mappings(rules);
  settings->rules = rules;
  account.set_settings(std::move(settings));
}

// Returns the stream imports that their exporters currently allow.
std::vector<AccountSettings::Stream> resolve_stream_imports(AccountTable& accounts,
                                                            const Account& account) {
  std::vector<AccountSettings::Stream> streams;
  const auto settings = account.settings();
  for (const StreamImport& import : settings->rules.stream_imports) {
    Account* from = accounts.find(import.account);
    auto resolved = resolve_import(import, account.name());
    if (from == nullptr || !resolved) continue;
    if (!may_import(from->settings()->rules, account.name(), import)) continue;
    streams.push_back({from, std::make_shared<const ImportedStream>(*std::move(resolved))});
  }
  return streams;
}

void update_stream_imports(AccountTable& accounts, Account& account) {
  auto streams = resolve_stream_imports(accounts, account);
  const auto before = account.settings();
  const bool unchanged = std::equal(
      streams.begin(),
      streams.end(),
      before->streams.begin(),
      before->streams.end(),
      [](const auto& a, const auto& b) { return a.from == b.from && *a.stream == *b.stream; });
  if (unchanged) return;
  auto settings = std::make_shared<AccountSettings>(*before);
  settings->streams = std::move(streams);
  account.set_settings(std::move(settings));
}

RequestorDetail requestor_detail(const ServiceImport& import,
                                 const Account& to,
                                 AccountTable& accounts) {
  if (import.share) return RequestorDetail::everything;
  return &to == &accounts.system() ? RequestorDetail::account_and_server : RequestorDetail::account;
}

SubscriptionPtr make_import_subscription(AccountTable& accounts,
                                         Account& account,
                                         const ServiceImport& import) {
  Account* to = accounts.find(import.account);
  auto resolved = resolve_import(import);
  if (to == nullptr || !resolved) return nullptr;
  const auto exporter = to->settings();
  if (!may_import(exporter->rules, account.name(), import)) return nullptr;
  const ServiceExport* service = find_export(exporter->rules.service_exports, import.subject);
  return make_service_import(resolved->local_subject,
                             {.from = &account,
                              .to = to,
                              .subject = std::move(resolved->remote_subject),
                              .disclosure = requestor_detail(import, *to, accounts),
                              .response = service->response,
                              .threshold = service->threshold,
                              .to_exporter = std::move(resolved->to_exporter),
                              .service = service->subject,
                              .latency = service->latency,
                              .allow_trace = service->allow_trace});
}

// Imports the JetStream API of other servers through the system account.
//
// Source: nats-server server/jetstream.go (enableAllJetStreamServiceImportsAndMappings)
SubscriptionPtr make_jetstream_import(AccountTable& accounts, Account& account) {
  return make_service_import(
      "$JS.API.>",
      {.from = &account, .to = &accounts.system(), .disclosure = RequestorDetail::everything});
}

std::vector<SubscriptionPtr> make_service_imports(AccountTable& accounts, Account& account) {
  std::vector<SubscriptionPtr> services;
  const auto settings = account.settings();
  for (const ServiceImport& import : settings->rules.service_imports) {
    if (auto service = make_import_subscription(accounts, account, import))
      services.push_back(std::move(service));
  }
  if (settings->rules.jetstream) services.push_back(make_jetstream_import(accounts, account));
  return services;
}

// Removes obsolete imports before it adds new ones, so that no request is served twice.
void update_service_imports(Dispatcher& dispatcher, AccountTable& accounts, Account& account) {
  auto& current = account.service_imports();
  std::vector<SubscriptionPtr> updated;
  std::vector<SubscriptionPtr> added;
  for (SubscriptionPtr& subscription : make_service_imports(accounts, account)) {
    const auto existing = std::find_if(current.begin(), current.end(), [&](const auto& each) {
      return each->subject == subscription->subject &&
             *each->service_import == *subscription->service_import;
    });
    if (existing != current.end()) {
      updated.push_back(*existing);
      current.erase(existing);
      continue;
    }
    subscription->sid = std::to_string(updated.size() + 1);
    added.push_back(subscription);
    updated.push_back(std::move(subscription));
  }

  for (const SubscriptionPtr& removed : current)
    dispatcher.unsubscribe(account, *removed);
  for (const SubscriptionPtr& subscription : added)
    dispatcher.subscribe(account, subscription);
  current = std::move(updated);
}

}  // namespace

void apply_rules(Dispatcher& dispatcher,
                 AccountTable& accounts,
                 const std::vector<AccountRules>& rules) {
  for (const AccountRules& each : rules)
    set_account_rules(accounts.add(each.name), each);
  for (Account* account : accounts.all()) {
    update_stream_imports(accounts, *account);
    update_service_imports(dispatcher, accounts, *account);
  }
}

SubscriptionPtr make_service_import(std::string subject, ActiveServiceImport service_import) {
  auto subscription = std::make_shared<Subscription>();
  subscription->subject = std::move(subject);
  subscription->kind = Subscription::Kind::service;
  subscription->service_import =
      std::make_shared<const ActiveServiceImport>(std::move(service_import));
  return subscription;
}

std::vector<ShadowSubscription> make_shadow_subscriptions(const Account& account,
                                                          const Subscription& subscription) {
  std::vector<ShadowSubscription> shadows;
  const auto settings = account.settings();
  for (const auto& [from, stream] : settings->streams) {
    const auto subject = exporter_interest(*stream, subscription.subject);
    if (!subject) continue;
    auto shadow = std::make_shared<Subscription>();
    shadow->subject = *subject;
    shadow->queue = subscription.queue;
    shadow->sid = subscription.sid;
    shadow->to = subscription.to;
    shadow->except = subscription.except;
    shadow->imported = stream;
    shadows.push_back({from, std::move(shadow)});
  }
  return shadows;
}

void update_shadow_subscriptions(Dispatcher& dispatcher,
                                 std::vector<ShadowSubscription>& shadows,
                                 std::vector<ShadowSubscription> updated) {
  std::vector<ShadowSubscription> added;
  for (ShadowSubscription& each : updated) {
    const auto existing =
        std::find_if(shadows.begin(), shadows.end(), [&](const ShadowSubscription& old) {
          return old.account == each.account &&
                 old.subscription->subject == each.subscription->subject &&
                 old.subscription->except == each.subscription->except &&
                 *old.subscription->imported == *each.subscription->imported;
        });
    if (existing != shadows.end()) {
      each = *existing;
      shadows.erase(existing);
    } else {
      added.push_back(each);
    }
  }

  for (const ShadowSubscription& removed : shadows)
    dispatcher.unsubscribe(*removed.account, *removed.subscription);
  for (const ShadowSubscription& shadow : added)
    dispatcher.subscribe(*shadow.account, shadow.subscription);
  shadows = std::move(updated);
}

}  // namespace broker
