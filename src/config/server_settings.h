// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "nats/config_value.h"
#include "nats/url.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Extracts comparable settings from a config and from a running server. Pure.
namespace config {

// Values as text, by dotted config key: {"cluster.name", "shop"}. Values that are unknown or chosen
// at the start are absent.
using Settings = std::map<std::string, std::string>;

// Reads the settings of a config, with nats-server's alternative key names and defaults. Source:
// nats-server server/opts.go.
Settings settings_in(const nats::ConfigValue& config);

// Reads the settings of a running server from its monitoring data.
Settings settings_of(const cluster::Sample& sample);

// A server without a cluster name generates one of 22 letters and digits, and adopts that of a
// server that has one. Source: nats-server server/route.go, processRouteConnect.
bool is_generated_cluster_name(const std::string& name);

// Returns the value of "accounts": the configured accounts, without the system account.
std::string accounts_text(std::vector<std::string> names, const std::string& system);

// Returns the address on which the server accepts clients. "listen" in Settings is the advertised
// one, if there is one, because /varz reports only that.
nats::HostPort client_address(const nats::ConfigValue& config);

// The imports and subject mappings of accounts, in words.
struct Flows {
  std::set<std::string> imports;   // "APP imports stream edge.> from EDGE as edge.>"
  std::set<std::string> mappings;  // "APP maps old.* to new.$1 (10 %)"
};

std::optional<Flows> flows_in(const nats::ConfigValue& config);  // absent with JWTs

// Reads an `account_detail` of /accountz. Omits what servers add by themselves, for JetStream and
// the system account.
Flows flows_of(const base::Json& account);

// The jetstream block. Absent limits are chosen at the start.
struct JetStreamOptions {
  bool enabled = false;
  bool encrypted = false;
  std::string store_dir = {};
  std::optional<std::uint64_t> max_file_store = {};
  std::optional<std::uint64_t> max_memory_store = {};
};

JetStreamOptions jetstream_options(const nats::ConfigValue& config);

// The logins that the config defines; absent with JWTs or an authorization service.
struct Logins {
  std::map<std::string, std::string> accounts = {};   // by user name or public key
  std::map<std::string, std::string> passwords = {};  // by user name; may be a hash, or empty
  std::optional<std::string> anonymous = {};          // the account of clients without credentials
  bool token = false;
  bool needed = false;  // clients need credentials, or no_auth_user applies
};

std::optional<Logins> logins_in(const nats::ConfigValue& config);

std::string account_of(const nats::ConnInfo& client);

// Returns the account of a client with these logins; nothing if they reject it.
std::optional<std::string> next_account(const nats::ConnInfo& client, const Logins& logins);

// The limits of an account with JetStream in the config; absent: unlimited.
struct AccountLimits {
  std::optional<std::uint64_t> file = {};
  std::optional<std::uint64_t> memory = {};
};

// By account name; "$G" if the config has no accounts. Absent with JWTs.
std::optional<std::map<std::string, AccountLimits>> jetstream_accounts(
    const nats::ConfigValue& config);

}  // namespace config
