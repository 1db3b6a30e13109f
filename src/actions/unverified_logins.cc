// SPDX-License-Identifier: Apache-2.0
#include "actions/unverified_logins.h"

#include "actions/config_digest.h"
#include "actions/server_settings.h"
#include "base/first_few.h"
#include "monitor/secret.h"

#include <set>

namespace actions {

namespace {

constexpr std::size_t kMaxNamedUsers = 5;

bool has_own_logins(const nats::ConfigValue* listener) {
  if (listener == nullptr) return false;
  const auto* tls = listener->find("tls");
  return listener->find("authorization") || listener->find("no_auth_user") ||
         listener->find("remotes") || (tls && tls->find("ca_file"));
}

// Returns nothing unless users with passwords or NKeys are the only logins of the config.
std::optional<Logins> plain_logins_in(const nats::ConfigValue& config) {
  for (const auto* key : {"gateway", "leafnodes", "leaf", "websocket", "ws", "mqtt"}) {
    if (has_own_logins(config.find(key))) return std::nullopt;
  }
  auto logins = logins_in(config);
  if (!logins || logins->token || settings_in(config).at("tls.verify") == "on") return std::nullopt;
  return logins;
}

std::vector<std::string> find_removed_users(const plan::LoadedUsers& loaded, const Logins& logins) {
  std::vector<std::string> removed;
  for (const auto& [user, account] : loaded.accounts) {
    const auto next = logins.accounts.find(user);
    if (next == logins.accounts.end() || next->second != account)
      removed.push_back(user + " from " + account);
  }
  if (!loaded.anonymous.empty() && logins.anonymous != loaded.anonymous)
    removed.push_back("clients without credentials from " + loaded.anonymous);
  return removed;
}

void remove_users_of_plan(std::set<std::string>& users,
                          const Logins& logins,
                          const plan::Plan& plan) {
  for (const auto& auth : {plan.auth, plan.system_auth.value_or(plan::Auth())}) {
    if (!users.contains(auth.user)) continue;
    const auto password = monitor::read_secret(auth.password);
    if (password && *password == logins.passwords.at(auth.user)) users.erase(auth.user);
  }
}

void remove_connected_users(std::set<std::string>& users,
                            const nats::ConfigValue& config,
                            const plan::Plan& plan,
                            const monitor::Poller& poller) {
  // Its clients may have sent no password.
  const auto* no_auth_user = config.find("no_auth_user");
  for (const auto& member : plan.nodes) {
    if (users.empty()) return;
    const auto clients = poller.clients(member.name);
    if (!clients) continue;
    for (const auto& client : *clients) {
      if (!no_auth_user || no_auth_user->as_text() != client.authorized_user)
        users.erase(client.authorized_user);
    }
  }
}

}  // namespace

std::optional<plan::LoadedUsers> find_loaded_users(const plan::Plan& plan,
                                                   monitor::Poller& poller,
                                                   Executors& executors) {
  const auto configs = gates::read_server_configs(plan);
  const auto now = poller.poll_now();
  std::optional<plan::LoadedUsers> found;
  for (const auto& node : plan.nodes) {
    const auto& config = configs.at(node.name);
    const auto* sample = now.find(node.name);
    const auto logins = config ? plain_logins_in(*config) : std::nullopt;
    if (!logins || !logins->needed || !sample || !sample->varz ||
        !is_config_unmodified(*executors.at(node.name), node, *sample->varz, *config))
      return std::nullopt;
    if (!found) found = {{}, logins->accounts, logins->anonymous.value_or("")};
    if (found->accounts != logins->accounts || found->anonymous != logins->anonymous.value_or(""))
      return std::nullopt;
    found->as_of = std::max(found->as_of, sample->varz->config_load_time);
  }
  return found;
}

std::string find_unverified_logins(const plan::Plan& plan,
                                   const nats::Varz& varz,
                                   const nats::ConfigValue& config,
                                   const monitor::Poller& poller) {
  const auto logins = plain_logins_in(config);
  if (!logins)
    return "the config has a token, JWTs, an authorization service, client certificates, or logins "
           "for other listeners";
  if (!logins->needed) return {};  // check_config_changes() reports if they were needed so far
  const auto& loaded = plan.loaded_users;
  if (!loaded || varz.config_load_time > loaded->as_of)
    return "it may remove users: the plan has no current loaded_users, which `natsctl discover` "
           "writes while the configs are unmodified";
  if (const auto removed = find_removed_users(*loaded, *logins); !removed.empty())
    return "it removes " + base::first_few(removed, kMaxNamedUsers);
  std::set<std::string> users;
  for (const auto& [user, account] : loaded->accounts) {
    if (logins->passwords.contains(user)) users.insert(user);
  }
  remove_users_of_plan(users, *logins, plan);
  remove_connected_users(users, config, plan, poller);
  if (users.empty()) return {};
  return "no connected client uses the password of " +
         base::first_few({users.begin(), users.end()}, kMaxNamedUsers);
}

}  // namespace actions
