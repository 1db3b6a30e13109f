// SPDX-License-Identifier: Apache-2.0
#include "broker/server/options.h"

#include "base/text.h"
#include "broker/accounts/password.h"
#include "broker/server/leaf_options.h"
#include "broker/server/options_reader.h"
#include "broker/server/trust.h"

#include <algorithm>
#include <set>

namespace broker {
namespace {

base::Error invalid_option(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

// Source: nats-server 2.10 server/server.go (validateCluster)
base::Result<void> validate_pool(const RoutePool& pool) {
  if (pool.accounts.empty()) return {};
  if (pool.size < 0)
    return invalid_option("pool_size cannot be negative if pinned accounts are specified");
  std::set<std::string_view> seen;
  for (const std::string& account : pool.accounts) {
    if (seen.insert(account).second) continue;
    return invalid_option("found duplicate account name \"" + account +
                          "\" in pinned accounts list [\"" + base::join(pool.accounts, "\" \"") +
                          "\"]");
  }
  return {};
}

base::Result<void> validate_cluster(const Options& options) {
  const ClusterSettings& cluster = options.cluster;
  if (!cluster.routes.empty() && !cluster.enabled()) {
    return invalid_option("solicited routes require cluster capabilities, e.g. --cluster");
  }
  TRY(normalize_compression(cluster.compression));
  TRY(validate_pool(cluster.pool));
  return validate_advertise("route INFO with Cluster.Advertise", cluster.advertise);
}

}  // namespace

base::Result<void> validate_advertise(std::string_view what, const std::string& advertise) {
  if (advertise.empty()) return {};
  const auto parsed = nats::HostPort::parse(advertise, nats::kDefaultClientPort);
  if (parsed) return {};
  return invalid_option("Error setting " + std::string(what) + " value of " + advertise +
                        ", err=" + parsed.error().what);
}

base::Result<void> validate_no_auth_user(const Options& options, const std::string& user) {
  if (!options.trust.operators.empty()) {
    return invalid_option("no_auth_user not compatible with Trusted Operator");
  }
  const auto& users = options.auth.users;
  const bool known =
      std::any_of(users.begin(), users.end(), [&](const User& each) { return each.name == user; });
  if (known) return {};
  const std::string quoted = "\"" + user + "\"";
  if (users.empty()) {
    return invalid_option("no_auth_user: " + quoted + " present, but users/nkeys are not defined");
  }
  return invalid_option(
      "no_auth_user: " + quoted +
      " not present as user or nkey in authorization block or account configuration");
}

base::Result<void> validate(const Options& options) {
  if (options.lame_duck_grace_period >= options.lame_duck_duration) {
    return invalid_option("lame duck grace period (" +
                          base::format_go_duration(options.lame_duck_grace_period) +
                          ") should be strictly lower than lame duck duration (" +
                          base::format_go_duration(options.lame_duck_duration) + ")");
  }
  if (options.limits.max_payload > options.limits.max_pending) {
    return invalid_option("max_payload (" + std::to_string(options.limits.max_payload) +
                          ") cannot be higher than max_pending (" +
                          std::to_string(options.limits.max_pending) + ")");
  }

  TRY(validate_trust(options));
  if (!options.auth.no_auth_user.empty()) {
    TRY(validate_no_auth_user(options, options.auth.no_auth_user));
  }
  TRY(validate_gateway(options));
  TRY(validate_cluster(options));
  TRY(validate_leafs(options));
  TRY(validate_advertise("server INFO with ClientAdvertise", options.client_advertise));
  return validate_websocket(options);
}

ClusterSettings route_settings(const Options& options) {
  ClusterSettings settings = options.cluster;
  if (options.gateway.enabled()) settings.name = options.gateway.name;
  settings.ping_interval = std::min(settings.ping_interval, options.limits.ping_interval);
  if (!settings.write_deadline) settings.write_deadline = options.limits.write_deadline;
  if (settings.ping_max == nats::kMaxPingsOut) settings.ping_max = options.limits.ping_max;
  if (auto compression = normalize_compression(settings.compression)) {
    settings.compression = *std::move(compression);
  }

  RoutePool& pool = settings.pool;
  if (pool.size == 0) pool.size = kRoutePoolSize;
  const std::string& system =
      options.system_account.empty() ? nats::kSystemAccount : options.system_account;
  if (pool.enabled() && options.has_system_account() && !pool.has_dedicated_route(system))
    pool.accounts.push_back(system);
  return settings;
}

LeafSettings leaf_settings(const Options& options) {
  LeafSettings settings = options.leaf;
  const auto normalize = [](ServerCompression& compression) {
    if (auto normalized = normalize_compression(compression, kS2Auto))
      compression = *std::move(normalized);
  };
  normalize(settings.compression);
  for (LeafRemoteSettings& remote : settings.remotes)
    normalize(remote.compression);
  settings.connect_error_reports = options.cluster.connect_error_reports;
  settings.reconnect_error_reports = options.cluster.reconnect_error_reports;
  return settings;
}

bool has_plain_passwords(const Options& options) {
  const auto plain = [](const std::string& password) {
    return !password.empty() && !is_bcrypt(password);
  };
  const auto any_plain = [&](const std::vector<User>& users) {
    return std::any_of(
        users.begin(), users.end(), [&](const User& user) { return plain(user.password); });
  };
  return plain(options.auth.password) || any_plain(options.auth.users) ||
         any_plain(options.leaf.users);
}

}  // namespace broker
