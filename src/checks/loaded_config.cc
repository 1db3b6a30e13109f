// SPDX-License-Identifier: Apache-2.0
#include "checks/loaded_config.h"

#include "base/first_few.h"
#include "checks/config_digest.h"
#include "clients/expected_clients.h"
#include "config/hidden_settings.h"
#include "config/server_settings.h"
#include "net/secret.h"

#include <set>

namespace checks {

namespace {

constexpr std::size_t kMaxNamedUsers = 5;

std::vector<std::string> find_removed_users(const plan::LoadedConfig& loaded,
                                            const config::Logins& logins) {
  std::vector<std::string> removed;
  for (const auto& [user, account] : loaded.users) {
    const auto next = logins.accounts.find(user);
    if (next == logins.accounts.end() || next->second != account)
      removed.push_back(user + " from " + account);
  }
  return removed;
}

void remove_users_of_plan(std::set<std::string>& users,
                          const config::Logins& logins,
                          const plan::Plan& plan) {
  for (const auto& auth : {plan.auth, plan.system_auth.value_or(plan::Auth())}) {
    if (!users.contains(auth.user)) continue;
    const auto password = net::read_secret(auth.password);
    if (password && *password == logins.passwords.at(auth.user)) users.erase(auth.user);
  }
}

void remove_connected_users(std::set<std::string>& users,
                            const nats::ConfigValue& config,
                            const plan::Plan& plan,
                            const cluster::Poller& poller) {
  // Its clients may have sent no password.
  const auto* no_auth_user = config.find("no_auth_user");
  for (const auto& member : plan.nodes) {
    if (users.empty()) return;
    const auto clients = poller.clients(member.name);
    if (!clients) continue;
    for (const auto& client : *clients) {
      if (clients::is_expected_back(client, plan.policy.accept_missing_clients) &&
          (!no_auth_user || no_auth_user->as_text() != client.authorized_user))
        users.erase(client.authorized_user);
    }
  }
}

std::string anonymous_login(const nats::ConfigValue& config, const config::Logins& logins) {
  const auto* user = config.find("no_auth_user");
  return user ? user->as_text() : logins.anonymous.value_or("");
}

// Returns which logins the config may change unnoticed; empty if there are none.
std::string find_unverified_logins(const plan::Plan& plan,
                                   const nats::ConfigValue& config,
                                   const config::Logins& logins,
                                   const cluster::Poller* poller) {
  const auto& loaded = *plan.loaded_config;
  if (const auto removed = find_removed_users(loaded, logins); !removed.empty())
    return "it removes " + base::first_few(removed, kMaxNamedUsers);
  if (anonymous_login(config, logins) != loaded.anonymous)
    return "it changes the access of clients without credentials";
  std::set<std::string> users;
  for (const auto& [user, account] : loaded.users) {
    if (logins.passwords.contains(user)) users.insert(user);
  }
  if (users.empty()) return {};
  if (poller == nullptr) return "it may change passwords";
  remove_users_of_plan(users, logins, plan);
  remove_connected_users(users, config, plan, *poller);
  if (users.empty()) return {};
  return "no connected client uses the password of " +
         base::first_few({users.begin(), users.end()}, kMaxNamedUsers);
}

plan::LoadedConfig record_of(const nats::ConfigValue& config, const nats::Varz& varz) {
  const auto logins = config::logins_in(config).value_or(config::Logins());
  return {.as_of = varz.config_load_time,
          .users = logins.accounts,
          .anonymous = anonymous_login(config, logins),
          .digests = config::hidden_settings_in(config)};
}

// What differs between servers becomes unknown.
void merge_records(plan::LoadedConfig& into, const plan::LoadedConfig& other) {
  into.as_of = std::max(into.as_of, other.as_of);
  for (const auto& name : config::find_differences(into.digests, other.digests))
    into.digests[name] = config::kUnknownDigest;
  if (into.users != other.users || into.anonymous != other.anonymous)
    into.digests[config::kCredentials] = config::kUnknownDigest;
}

}  // namespace

std::optional<plan::LoadedConfig> record_loaded_config(const plan::Plan& plan,
                                                       cluster::Poller& poller,
                                                       Executors& executors) {
  const auto configs = config::read_server_configs(plan);
  const auto now = poller.poll_now();
  std::optional<plan::LoadedConfig> record;
  for (const auto& node : plan.nodes) {
    const auto& config = configs.at(node.name);
    const auto* sample = now.find(node.name);
    if (!config || !sample || !sample->varz ||
        !is_config_unmodified(*executors.at(node.name), node, *sample->varz, *config))
      return std::nullopt;
    const auto own = record_of(*config, *sample->varz);
    if (!record) record = own;
    merge_records(*record, own);
  }
  if (record && record->users.empty() && record->digests.empty()) return std::nullopt;
  return record;
}

UnverifiedChanges find_unverified_changes(const plan::Plan& plan,
                                          const nats::Varz& varz,
                                          const nats::ConfigValue& config,
                                          const cluster::Poller* poller) {
  const auto& loaded = plan.loaded_config;
  const bool is_current = loaded && varz.config_load_time <= loaded->as_of;
  const auto logins = config::logins_in(config).value_or(config::Logins());
  UnverifiedChanges changes;
  // An outdated record still knows settings that the edit may have removed.
  auto before = loaded ? loaded->digests : config::HiddenSettings();
  for (auto& [name, digest] : before)
    digest = is_current ? digest : config::kUnknownDigest;
  changes.names = config::find_differences(before, config::hidden_settings_in(config));
  if (!is_current) {
    if (logins.needed) changes.names.insert(config::kCredentials);
    changes.reason =
        "the plan has no current loaded_config, which `natsctl discover` writes before an edit";
  } else if (!changes.names.contains(config::kCredentials) &&
             !plan.policy.accepts_config_change(config::kCredentials)) {
    changes.reason = find_unverified_logins(plan, config, logins, poller);
    if (!changes.reason.empty()) changes.names.insert(config::kCredentials);
  }
  std::erase_if(changes.names,
                [&](const auto& name) { return plan.policy.accepts_config_change(name); });
  return changes;
}

}  // namespace checks
