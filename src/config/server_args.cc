// SPDX-License-Identifier: Apache-2.0
#include "config/server_args.h"

#include "base/text.h"
#include "config/key_paths.h"
#include "nats/arguments.h"
#include "nats/url.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace config {

using nats::Argument;
using nats::ConfigValue;
using nats::parse_arguments;

namespace {

enum class FlagType { text, number, boolean, block, routes, cluster };

// A flag and the config key that it sets.
struct Flag {
  std::string_view names;  // separated by spaces
  std::string_view key;
  FlagType type = FlagType::text;
  std::string_view address = {};  // a key for host and port together, which takes precedence
};

constexpr auto kFlags = std::to_array<Flag>({
    {"a addr net", "host", FlagType::text, "listen"},
    {"p port", "port", FlagType::number, "listen"},
    {"n name server_name", "server_name"},
    {"client_advertise", "client_advertise"},
    {"m http_port", "http_port", FlagType::number, "http"},
    {"ms https_port", "https_port", FlagType::number, "https"},
    {"user", "authorization.user"},
    {"pass", "authorization.password"},
    {"auth", "authorization.token"},
    {"cluster cluster_listen", "cluster", FlagType::cluster},
    {"cluster_name", "cluster.name"},
    {"cluster_advertise", "cluster.advertise"},
    {"connect_retries", "cluster.connect_retries", FlagType::number},
    {"no_advertise", "cluster.no_advertise", FlagType::boolean},
    {"routes", "cluster.routes", FlagType::routes},
    {"tls", "tls", FlagType::block},
    {"tlsverify", "tls.verify", FlagType::boolean},
    {"tlscert", "tls.cert_file"},
    {"tlskey", "tls.key_file"},
    {"tlscacert", "tls.ca_file"},
    {"js jetstream", "jetstream", FlagType::block},
    {"sd store_dir", "store_dir"},
});

const Flag* find_flag(const std::string& name) {
  const auto* found = std::ranges::find_if(kFlags, [&](const Flag& flag) {
    return std::ranges::contains(base::split(flag.names, ' '), name);
  });
  return found == kFlags.end() ? nullptr : found;
}

// If the config has an address like "127.0.0.1:4222", the flag replaces its host or its port.
void apply_value(ConfigValue& tree, const Flag& flag, ConfigValue value) {
  auto* address = flag.address.empty() ? nullptr : tree.find(flag.address);
  if (!address) return put(tree, flag.key, std::move(value));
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
}

// A URL without credentials clears those in the config. An empty URL disables clustering.
void apply_cluster(ConfigValue& tree, const std::string& text) {
  const auto url = nats::Url::parse(text);
  if (text.empty() || !url) return erase_keys(tree, {"cluster"});
  auto& cluster = block_at(tree, "cluster");
  erase_keys(cluster, {"host", "port", "authorization.user", "authorization.password"});
  put(cluster, "listen", url->address().text());
  if (!url->has_user) return;
  put(cluster, "authorization.user", url->user);
  put(cluster, "authorization.password", url->password);
}

void apply_flag(ConfigValue& tree, const Flag& flag, const std::string& value) {
  const bool is_on = value.empty() || value == "1" || value == "t" || base::lower(value) == "true";
  switch (flag.type) {
    case FlagType::text:
      return apply_value(tree, flag, ConfigValue::text(value));
    case FlagType::number:
      if (const auto number = base::parse_int(value))
        apply_value(tree, flag, ConfigValue::integer(*number));
      return;
    case FlagType::boolean:
      return put(tree, flag.key, ConfigValue::boolean(is_on));
    case FlagType::block:
      if (!is_on) return erase_keys(tree, {flag.key});
      block_at(tree, flag.key);
      return;
    case FlagType::routes: {
      auto routes = ConfigValue::list();
      for (const auto& route : base::split(value, ','))
        routes.items().push_back(ConfigValue::text(route));
      return put(tree, flag.key, std::move(routes));
    }
    case FlagType::cluster:
      return apply_cluster(tree, value);
  }
}

// nats-server adds a user or token of the command line to those of the config, and then uses only
// the users, or, if there are none, only the token. A single config with both is rejected.
void remove_unused_credentials(ConfigValue& tree) {
  const bool has_users = has_key(tree, "authorization.users");
  if (has_users) erase_keys(tree, {"authorization.token"});
  if (has_users || has_key(tree, "authorization.token"))
    erase_keys(tree, {"authorization.user", "authorization.password"});
}

}  // namespace

CommandLine read_command_line(const std::vector<std::string>& command,
                              const std::filesystem::path& working_directory) {
  CommandLine line;
  if (command.empty()) return line;
  for (const auto& argument : parse_arguments({command.begin() + 1, command.end()})) {
    const auto path = (working_directory / argument.value).lexically_normal();
    if (argument.name == "P" || argument.name == "pid") line.pid_file = path;
    if (argument.is_config()) {
      line.config = path;
    } else {
      line.args.insert(line.args.end(), argument.words.begin(), argument.words.end());
    }
  }
  return line;
}

std::string find_config_argument(const std::vector<std::string>& args) {
  return nats::find_flag_value(args, {"c", "config"});
}

void apply_arguments(ConfigValue& tree, const std::vector<std::string>& args) {
  const auto arguments = parse_arguments(args);
  const bool has_tls = std::ranges::any_of(
      arguments, [](const Argument& argument) { return argument.name.starts_with("tls"); });
  if (has_tls) tree.remove("tls");  // the arguments override the whole block
  for (const auto& argument : arguments) {
    if (const auto* flag = find_flag(argument.name)) apply_flag(tree, *flag, argument.value);
  }
  if (!args.empty()) remove_unused_credentials(tree);
}

}  // namespace config
