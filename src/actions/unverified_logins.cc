// SPDX-License-Identifier: Apache-2.0
#include "actions/unverified_logins.h"

#include "actions/client_counts.h"
#include "actions/server_settings.h"
#include "base/contains.h"
#include "base/first_few.h"
#include "monitor/secret.h"

#include <set>

namespace actions {

namespace {

constexpr std::size_t kMaxNamedUsers = 5;

// Returns the users on disk, except NKeys, that clients of the running server can have used.
std::set<std::string> existing_users(const Logins& logins,
                                     const std::vector<std::string>& running_accounts) {
  std::set<std::string> users;
  for (const auto& [user, password] : logins.passwords) {
    if (base::contains(running_accounts, logins.accounts.at(user))) users.insert(user);
  }
  return users;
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

// Returns the closed connections that had logged in, and whose user the config lacks or moves.
std::vector<nats::ConnInfo> find_former_users(std::vector<nats::ConnInfo> closed,
                                              const Logins& logins) {
  std::erase_if(closed, [&](const nats::ConnInfo& client) {
    return client.reason.starts_with("Authentication") ||
           next_account(client, logins) == account_of(client) ||
           (client.name.empty() && client.lang.empty() && client.authorized_user.empty());
  });
  return closed;
}

}  // namespace

std::string find_unverified_logins(const plan::Plan& plan,
                                   const std::string& node,
                                   const nats::ConfigValue& config,
                                   const monitor::Poller& poller) {
  const auto logins = logins_in(config);
  if (!logins || logins->token)
    return "the config has a token, JWTs, mapped certificates or an authorization service";
  const auto accounts = poller.accounts(node);
  const auto closed = poller.closed_clients(node);
  if (!accounts || !closed) return "the server does not list its accounts or closed connections";
  if (closed->size() >= monitor::Poller::kMaxClosedClients)
    return "too many clients have come and gone to know their users";
  if (const auto former = count_clients(find_former_users(*closed, *logins)); !former.empty())
    return "the config rejects or moves clients that were connected: " + client_names(former);
  auto users = existing_users(*logins, *accounts);
  remove_users_of_plan(users, *logins, plan);
  // Its clients may have sent no password.
  const auto* no_auth_user = config.find("no_auth_user");
  for (const auto& member : plan.nodes) {
    if (users.empty()) return {};
    const auto clients = poller.clients(member.name);
    if (!clients) continue;
    for (const auto& client : *clients) {
      if (!no_auth_user || no_auth_user->as_text() != client.authorized_user)
        users.erase(client.authorized_user);
    }
  }
  if (users.empty()) return {};
  return "no connected client uses the password of " +
         base::first_few({users.begin(), users.end()}, kMaxNamedUsers);
}

}  // namespace actions
