// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/authenticator.h"

#include "broker/accounts/distinguished_name.h"
#include "broker/accounts/password.h"
#include "broker/accounts/pending_responses.h"
#include "broker/log/log.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {

namespace {

std::shared_ptr<const Permissions> make_permissions(const std::optional<PermissionRules>& rules) {
  return rules ? std::make_shared<const Permissions>(*rules) : nullptr;
}

const std::string* find_user(const std::vector<std::string>& users, const std::string& name) {
  const auto found = std::find(users.begin(), users.end(), name);
  return found != users.end() ? &*found : nullptr;
}

// Returns the user for a certificate subject or name, or null. In order of preference: an exact
// match, a distinguished name with the same parts in the same order, one with the same parts in any
// order, and the name as printed by nats-server.
const std::string* match_distinguished_name(const std::string& name,
                                            const std::vector<std::string>& users) {
  if (const std::string* user = find_user(users, name)) return user;
  const auto subject = DistinguishedName::read(name);
  if (!subject) return nullptr;
  const std::string* reordered = nullptr;
  for (const std::string& user : users) {
    const auto user_subject = DistinguishedName::read(user);
    if (user_subject == subject) return &user;
    if (user_subject && user_subject->has_parts_of(*subject)) reordered = &user;
  }
  if (reordered != nullptr) return reordered;
  for (const std::string& printed : subject->printed()) {
    if (const std::string* user = find_user(users, printed)) return user;
  }
  return nullptr;
}

// The name reported by monitoring for clients without credentials if only the system account has
// users. Constant while the server runs, so that a reload does not change any identity.
// Source: nats-server server/server.go (configureAccounts)
const std::string& guest_name() {
  static const std::string kName = "nats-" + random_token(8);
  return kName;
}

}  // namespace

Authenticator::Authenticator(AuthRules rules,
                             AccountTable& accounts,
                             std::shared_ptr<OperatorAccounts> trusted)
    : rules_(std::move(rules)), trusted_(std::move(trusted)) {
  anonymous_.account = &accounts.global();
  single_user_ = {rules_.user, &accounts.global(), make_permissions(rules_.default_permissions)};
  single_user_.proxy_required = rules_.proxy_required;
  for (const User& user : rules_.users) {
    Account& account = user.account.empty() ? accounts.global() : accounts.add(user.account);
    auto permissions = user.permissions ? user.permissions : rules_.default_permissions;
    if (rules_.callout && rules_.callout->account == account.name()) {
      permissions = deny_callout_subject(std::move(permissions));
    }
    users_[user.name] = {
        user.password,
        user.nkey,
        allows(user.connection_types, rules_.connection_type),
        {user.name, &account, make_permissions(permissions), {}, user.proxy_required}};
    has_nkeys_ = has_nkeys_ || user.nkey;
  }
}

std::optional<std::string> Authenticator::proxy_of(std::string_view signature,
                                                   std::string_view nonce) const {
  const auto& keys = rules_.trusted_proxies;
  if (signature.empty() || keys.empty()) return "";
  const auto signer = std::find_if(keys.begin(), keys.end(), [&](const std::string& key) {
    return nats::nkey_verifies(key, nonce, signature);
  });
  return signer == keys.end() ? std::nullopt : std::optional(*signer);
}

bool Authenticator::configured() const {
  return rules_.trust.enabled() || !users_.empty() || !rules_.token.empty() ||
         !rules_.user.empty() || rules_.only_system;
}

bool Authenticator::required() const {
  return configured() && (rules_.only_system || !anonymous());
}

std::optional<Identity> Authenticator::anonymous() const {
  if (!configured()) return anonymous_;
  if (rules_.only_system) return Identity{.user = guest_name(), .account = anonymous_.account};
  if (rules_.no_auth_user.empty()) return std::nullopt;
  const auto found = users_.find(rules_.no_auth_user);
  if (found == users_.end() || !found->second.allowed) return std::nullopt;
  return found->second.identity;
}

const Authenticator::Entry* Authenticator::find(const std::string& name, bool nkey) const {
  const auto found = users_.find(name);
  if (found == users_.end() || found->second.nkey != nkey) return nullptr;
  return found->second.allowed ? &found->second : nullptr;
}

// Source: nats-server server/auth.go
std::optional<Identity> Authenticator::by_nkey(const Credentials& credentials) const {
  const auto* entry = find(credentials.nkey, true);
  if (!entry) return std::nullopt;
  const bool is_no_auth_user = credentials.nkey == rules_.no_auth_user;
  if (!is_no_auth_user &&
      !nats::nkey_verifies(credentials.nkey, credentials.nonce, credentials.signature))
    return std::nullopt;
  return entry->identity;
}

// The certificate alone determines the user; a user name in CONNECT is ignored, but the password is
// checked. Source: nats-server server/auth.go, observed with 2.9.10, 2.10.27 and 2.15.1
std::optional<Authenticator::Claim> Authenticator::claim_by_certificate(
    const Credentials& credentials) const {
  std::vector<std::string> user_names;
  for (const auto& [name, entry] : users_) {
    if (entry.allowed) user_names.push_back(name);
  }
  for (const std::string& name : credentials.certificate_names) {
    const std::string* const user = match_distinguished_name(name, user_names);
    if (user == nullptr) continue;
    const Entry& entry = users_.at(*user);
    return Claim{&entry.password, &credentials.password, &entry.identity};
  }
  return std::nullopt;
}

std::optional<Authenticator::Claim> Authenticator::claim(const Credentials& credentials) const {
  if (rules_.map_certificates && !users_.empty()) return claim_by_certificate(credentials);
  // nats-server's precedence: users, then the token, then the single user.
  if (!users_.empty()) {
    const auto* entry = credentials.user.empty() ? nullptr : find(credentials.user, false);
    if (!entry) return std::nullopt;
    return Claim{&entry->password, &credentials.password, &entry->identity};
  }
  if (!rules_.token.empty()) return Claim{&rules_.token, &credentials.token, &single_user_};
  if (!rules_.user.empty() && rules_.user == credentials.user) {
    return Claim{&rules_.password, &credentials.password, &single_user_};
  }
  return std::nullopt;
}

std::optional<Identity> Authenticator::authenticate(const Credentials& credentials) const {
  if (!configured()) return anonymous_;
  if (credentials.empty() && !rules_.map_certificates) {
    if (auto identity = anonymous()) return identity;
  }
  if (has_nkeys_ && !credentials.nkey.empty()) return by_nkey(credentials);
  const auto claimed = claim(credentials);
  if (claimed && rules_.map_certificates && !credentials.user.empty()) {
    log::warn("User \"{}\" found in connect proto, but user required from cert", credentials.user);
  }
  if (!claimed || !password_matches(*claimed->stored, *claimed->given)) return std::nullopt;
  return *claimed->identity;
}

std::optional<Identity> Authenticator::revalidate(const Credentials& credentials,
                                                  const Authenticator& before) const {
  if (!credentials.nkey.empty()) return std::nullopt;
  const auto current = claim(credentials);
  const auto previous = before.claim(credentials);
  if (!current || !previous || *current->stored != *previous->stored) return std::nullopt;
  return *current->identity;
}

// Source: nats-server server/auth.go (processClientOrLeafAuthentication)
const CalloutRules* Authenticator::service_for(const Credentials& credentials,
                                               const std::optional<Identity>& identity) const {
  if (!rules_.callout) return nullptr;
  const CalloutRules& callout = *rules_.callout;

  const std::string& presented_name = !credentials.nkey.empty()   ? credentials.nkey
                                      : !credentials.user.empty() ? credentials.user
                                                                  : credentials.token;
  if (std::ranges::contains(
          callout.users, identity && !identity->user.empty() ? identity->user : presented_name)) {
    return nullptr;
  }

  const bool has_account = identity && identity->account != anonymous_.account;
  const bool is_exempt =
      has_account && credentials.connection_type != ConnectionType::leafnode &&
      !callout.allowed_accounts.empty() &&
      !std::ranges::contains(callout.allowed_accounts, identity->account->name());
  return is_exempt ? nullptr : &callout;
}

bool Authenticator::is_slow(const Credentials& credentials) const {
  if (has_nkeys_ && !credentials.nkey.empty()) return false;
  const auto claimed = claim(credentials);
  return claimed && is_slow_to_compare(*claimed->stored, *claimed->given);
}

}  // namespace broker
