// SPDX-License-Identifier: Apache-2.0
#include "config/server_args.h"

#include "base/contains.h"
#include "base/text.h"
#include "nats/url.h"

#include <algorithm>
#include <array>

namespace config {

namespace {

using nats::ConfigValue;

// A flag and the config key that it sets: "cluster.name" is the key `name` of the block `cluster`.
struct Flag {
  std::string_view name;
  std::string_view key;
  enum class Kind { text, number, flag, routes, cluster } kind = Kind::text;
  std::string_view alias = {};    // an alternative name of the key in the same block
  std::string_view address = {};  // a key for host and port together, which takes precedence
};

using FlagKind = Flag::Kind;
constexpr auto kFlags = std::to_array<Flag>({
    {"a", "host", FlagKind::text, "net", "listen"},
    {"addr", "host", FlagKind::text, "net", "listen"},
    {"net", "host", FlagKind::text, "net", "listen"},
    {"p", "port", FlagKind::number, "", "listen"},
    {"port", "port", FlagKind::number, "", "listen"},
    {"n", "server_name"},
    {"name", "server_name"},
    {"server_name", "server_name"},
    {"client_advertise", "client_advertise"},
    {"m", "http_port", FlagKind::number, "monitor_port", "http"},
    {"http_port", "http_port", FlagKind::number, "monitor_port", "http"},
    {"ms", "https_port", FlagKind::number, "", "https"},
    {"https_port", "https_port", FlagKind::number, "", "https"},
    {"user", "authorization.user", FlagKind::text, "username"},
    {"pass", "authorization.password", FlagKind::text, "pass"},
    {"auth", "authorization.token"},
    {"cluster", "cluster", FlagKind::cluster},
    {"cluster_listen", "cluster", FlagKind::cluster},
    {"cluster_name", "cluster.name"},
    {"cluster_advertise", "cluster.advertise", FlagKind::text, "cluster_advertise"},
    {"connect_retries", "cluster.connect_retries", FlagKind::number},
    {"no_advertise", "cluster.no_advertise", FlagKind::flag},
    {"routes", "cluster.routes", FlagKind::routes},
    {"tls", "tls", FlagKind::flag},
    {"tlsverify", "tls.verify", FlagKind::flag},
    {"tlscert", "tls.cert_file"},
    {"tlskey", "tls.key_file"},
    {"tlscacert", "tls.ca_file"},
    {"js", "jetstream", FlagKind::flag},
    {"jetstream", "jetstream", FlagKind::flag},
    {"sd", "store_dir", FlagKind::text, "storedir"},
    {"store_dir", "store_dir", FlagKind::text, "storedir"},
});

// Flags of nats-server without a value.
constexpr auto kFlagsWithoutValue = std::to_array<std::string_view>({"D",
                                                                     "V",
                                                                     "DV",
                                                                     "VV",
                                                                     "DVV",
                                                                     "T",
                                                                     "t",
                                                                     "debug",
                                                                     "trace",
                                                                     "logtime",
                                                                     "logtime_utc",
                                                                     "s",
                                                                     "syslog"});

void replace(ConfigValue& map, std::string_view key, std::string_view alias, ConfigValue value) {
  map.remove(key);
  map.remove(alias);
  map.set(key, std::move(value));
}

// Replaces the host or port of an address like "127.0.0.1:4222" by the flag's. Returns false if the
// config has no such key.
bool change_address(ConfigValue& config, const Flag& flag, const ConfigValue& value) {
  auto* address = flag.address.empty() ? nullptr : config.find(flag.address);
  if (!address) return false;
  nats::HostPort changed;
  if (address->is(ConfigValue::Kind::integer)) {
    changed.port = static_cast<int>(address->as_integer());
  } else if (const auto parsed = nats::HostPort::parse(address->as_text(), -1)) {
    changed = *parsed;
  }
  if (value.is(ConfigValue::Kind::integer)) {
    changed.port = static_cast<int>(value.as_integer());
  } else {
    changed.host = value.as_text();
  }
  *address = ConfigValue::text(changed.text());
  return true;
}

void set_value(ConfigValue& config, const Flag& flag, ConfigValue value) {
  if (change_address(config, flag, value)) return;
  const auto dot = flag.key.find('.');
  if (dot == std::string_view::npos) {
    replace(config, flag.key, flag.alias, std::move(value));
  } else {
    auto& inner = find_or_add_block(config, flag.key.substr(0, dot));
    replace(inner, flag.key.substr(dot + 1), flag.alias, std::move(value));
  }
}

// An address without a login removes the login of the config; an empty address disables clustering.
void set_cluster(ConfigValue& config, const std::string& text) {
  const auto url = nats::Url::parse(text);
  if (text.empty() || !url) {
    config.remove("cluster");
    return;
  }
  auto& cluster = find_or_add_block(config, "cluster");
  for (const auto* key : {"host", "net", "port"})
    cluster.remove(key);
  replace(cluster, "listen", "", ConfigValue::text(url->address().text()));
  if (!url->has_user && !cluster.find("authorization")) return;
  auto& login = find_or_add_block(cluster, "authorization");
  for (const auto* key : {"user", "username", "password", "pass"})
    login.remove(key);
  if (!url->has_user) return;
  login.set("user", ConfigValue::text(url->user));
  login.set("password", ConfigValue::text(url->password));
}

void apply_flag(ConfigValue& config, const Flag& flag, const std::string& value) {
  switch (flag.kind) {
    case FlagKind::text:
      return set_value(config, flag, ConfigValue::text(value));
    case FlagKind::number:
      if (const auto number = base::parse_int(value))
        set_value(config, flag, ConfigValue::integer(*number));
      return;
    case FlagKind::flag: {
      const bool is_enabled =
          value.empty() || value == "1" || value == "t" || base::lower(value) == "true";
      if (flag.key == "tls" || flag.key == "jetstream") {
        if (is_enabled) find_or_add_block(config, flag.key);
        if (!is_enabled) config.remove(flag.key);
        return;
      }
      return set_value(config, flag, ConfigValue::boolean(is_enabled));
    }
    case FlagKind::routes: {
      std::vector<ConfigValue> routes;
      for (const auto& route : base::split(value, ','))
        routes.push_back(ConfigValue::text(route));
      return set_value(config, flag, ConfigValue::list(std::move(routes)));
    }
    case FlagKind::cluster:
      return set_cluster(config, value);
  }
}

struct Argument {
  std::string name;
  std::string value;
};

std::vector<Argument> parse_arguments(const std::vector<std::string>& args) {
  std::vector<Argument> result;
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (!args[i].starts_with("-")) continue;
    auto name = args[i].substr(args[i].starts_with("--") ? 2 : 1);
    if (const auto equals = name.find('='); equals != std::string::npos) {
      result.push_back({name.substr(0, equals), name.substr(equals + 1)});
      continue;
    }
    const auto* flag =
        std::find_if(kFlags.begin(), kFlags.end(), [&](const Flag& f) { return f.name == name; });
    const bool has_no_value = base::contains(kFlagsWithoutValue, name) ||
                              (flag != kFlags.end() && flag->kind == FlagKind::flag);
    std::string value;
    if (!has_no_value && i + 1 < args.size()) value = args[++i];
    result.push_back({std::move(name), std::move(value)});
  }
  return result;
}

// nats-server adds a user or token of the command line to those of the config, and then uses only
// the users, or, if there are none, only the token. A single config with both is rejected.
void remove_unused_logins(ConfigValue& config) {
  auto* login = config.find("authorization");
  if (!login || !login->is(ConfigValue::Kind::map)) return;
  const bool has_users = login->find("users") != nullptr;
  if (has_users) login->remove("token");
  if (!has_users && !login->find("token")) return;
  for (const auto* key : {"user", "username", "password", "pass"})
    login->remove(key);
}

}  // namespace

ConfigValue& find_or_add_block(ConfigValue& config, std::string_view key) {
  auto* found = config.find(key);
  if (found && found->is(ConfigValue::Kind::map)) return *found;
  config.remove(key);
  return config.set(key, ConfigValue::map()).value;
}

std::string find_config_argument(const std::vector<std::string>& args) {
  std::string file;
  for (const auto& [name, value] : parse_arguments(args)) {
    if (name == "c" || name == "config") file = value;
  }
  return file;
}

void apply_arguments(ConfigValue& config, const std::vector<std::string>& args) {
  const auto arguments = parse_arguments(args);
  const bool has_tls = std::any_of(arguments.begin(), arguments.end(), [](const auto& argument) {
    return argument.name.starts_with("tls");
  });
  if (has_tls) config.remove("tls");  // the arguments override the whole block
  for (const auto& [name, value] : arguments) {
    for (const auto& flag : kFlags) {
      if (flag.name == name) apply_flag(config, flag, value);
    }
  }
  if (!arguments.empty()) remove_unused_logins(config);
}

}  // namespace config
