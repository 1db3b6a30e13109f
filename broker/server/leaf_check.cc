// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "broker/server/leaf_options.h"
#include "nats/nkey.h"

#include <set>

namespace broker {

namespace {

base::Error invalid_leafnodes(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// Rejects a remote that mixes WebSocket and non-WebSocket URLs.
base::Result<void> check_urls(const LeafRemoteSettings& remote) {
  std::vector<std::string> texts;
  bool all_same_kind = true;
  for (const nats::Url& url : remote.urls) {
    texts.push_back(base::in_quotes(url.redacted()));
    all_same_kind = all_same_kind && is_websocket_url(url) == remote.is_websocket();
  }
  if (all_same_kind) return {};
  return invalid_leafnodes(
      "remote leaf node configuration cannot have a mix of websocket and non-websocket urls: [" +
      base::join(texts, " ") + "]");
}

// Checks the accounts defined in the config file.
base::Result<void> check_accounts(const Options& options) {
  std::set<std::string> account_names = {std::string(), nats::kGlobalAccount};
  if (options.system_account.empty() && !options.no_system_account)
    account_names.insert(nats::kSystemAccount);
  for (const AccountRules& account : options.accounts)
    account_names.insert(account.name);

  const auto check = [&](const std::string& name, const char* where) -> base::Result<void> {
    if (account_names.contains(name)) return {};
    return invalid_leafnodes("cannot find local account " + base::in_quotes(name) +
                             " specified in leafnode " + where);
  };
  TRY(check(options.leaf.account, "authorization"));
  for (const User& user : options.leaf.users)
    TRY(check(user.account, "authorization"));
  for (const LeafRemoteSettings& remote : options.leaf.remotes)
    TRY(check(remote.account, "remote"));
  return {};
}

// Checks the accounts in operator mode.
base::Result<void> check_operator_accounts(const LeafSettings& leaf) {
  const auto is_account = [](const std::string& name) {
    return nats::is_nkey(name, nats::NkeyKind::account);
  };
  if (!leaf.users.empty() && !leaf.single)
    return invalid_leafnodes("operator mode does not allow specifying users in leafnode config");
  for (const LeafRemoteSettings& remote : leaf.remotes) {
    if (is_account(remote.account)) continue;
    return invalid_leafnodes(
        "operator mode requires account nkeys in remotes. Please add an `account` key to each "
        "remote in your `leafnodes` section, to assign it to an account. Each account value should "
        "be a 56 character public key, starting with the letter 'A'");
  }
  if (leaf.listens() && !leaf.account.empty() && !is_account(leaf.account))
    return invalid_leafnodes("operator mode and non account nkeys are incompatible");
  return {};
}

}  // namespace

base::Result<void> check_leaf_users(const LeafSettings& leaf) {
  std::set<std::string> names;
  for (const User& user : leaf.users) {
    if (names.insert(user.name).second) continue;
    return invalid_leafnodes("duplicate user " + base::in_quotes(user.name) +
                             " detected in leafnode authorization");
  }
  return {};
}

base::Result<void> validate_leafs(const Options& options) {
  const LeafSettings& leaf = options.leaf;
  TRY(check_leaf_users(leaf));
  if (options.trust.operators.empty()) {
    TRY(check_accounts(options));
  } else {
    TRY(check_operator_accounts(leaf));
  }

  TRY(normalize_compression(leaf.compression));
  for (const LeafRemoteSettings& remote : leaf.remotes) {
    TRY(check_urls(remote));
    TRY(normalize_compression(remote.compression));
  }

  TRY(validate_advertise("leafnode INFO with LeafNode.Advertise", leaf.advertise));
  if (leaf.listens() && options.gateway.enabled() && options.system_account.empty()) {
    return invalid_leafnodes(
        "leaf nodes and gateways (both being defined) require a system account to also be "
        "configured");
  }
  return {};
}

}  // namespace broker
