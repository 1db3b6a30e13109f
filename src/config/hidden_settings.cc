// SPDX-License-Identifier: Apache-2.0
#include "config/hidden_settings.h"

#include "base/text.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <string_view>

namespace config {

namespace {

// Each key includes the keys below it. `*` is the name of an account.
constexpr std::string_view kKeysThatAreNotHidden =
    // See server_settings.h and flows.h.
    "server_name listen host port client_advertise http https http_port https_port "
    "max_connections max_subscriptions max_payload max_pending max_control_line ping_interval "
    "ping_max write_deadline system_account no_system_account mappings store_dir "
    "cluster.name cluster.listen cluster.host cluster.port cluster.routes cluster.no_advertise "
    "gateway.name gateway.listen gateway.host gateway.port "
    "leafnodes.listen leafnodes.host leafnodes.port mqtt.listen mqtt.host mqtt.port "
    "websocket.listen websocket.host websocket.port "
    "jetstream.enabled jetstream.store_dir jetstream.domain jetstream.max_file_store "
    "jetstream.max_memory_store accounts.*.imports accounts.*.mappings "
    // A handshake or a login shows these.
    "tls.cert_file tls.key_file tls.verify authorization.user authorization.password "
    "authorization.users.user authorization.users.password "
    "accounts.*.users.user accounts.*.users.password "
    // Applications do not notice these.
    "debug trace trace_verbose logtime logtime_utc log_file log_size_limit log_max_num syslog "
    "remote_syslog pid_file ports_file_dir lame_duck_duration lame_duck_grace_period";

// Blocks that can also be a switch, which monitoring shows.
constexpr std::string_view kSwitches = "jetstream accounts.*.jetstream";

bool is_listed(std::string_view keys, const std::string& key) {
  return std::ranges::contains(base::split(keys, ' '), key);
}

// `pattern` is `path` with `*` for the name of an account. Both end with a dot, or are empty.
void add_hidden_settings(std::set<std::string>& hidden,
                         const nats::ConfigValue& block,
                         const std::string& path,
                         const std::string& pattern) {
  for (const auto& item : block.items())
    add_hidden_settings(hidden, item, path, pattern);
  for (const auto& field : block.fields()) {
    const auto key = pattern + (pattern == "accounts." ? "*" : field.key);
    if (field.used_as_variable || is_listed(kKeysThatAreNotHidden, key)) continue;
    const auto& items = field.value.items();
    const auto is_block = [](const auto& value) { return value.is(nats::ConfigValue::Kind::map); };
    if (is_block(field.value) || (!items.empty() && std::ranges::all_of(items, is_block))) {
      add_hidden_settings(hidden, field.value, path + field.key + ".", key + ".");
    } else if (!is_listed(kSwitches, key)) {
      hidden.insert(path + field.key);
    }
  }
}

}  // namespace

std::vector<std::string> hidden_settings(const ServerConfig& config) {
  std::set<std::string> hidden;
  add_hidden_settings(hidden, config.tree_without_flags(), "", "");
  if (const auto auth = config.client_auth(); auth && auth->has_bcrypt_hash)
    hidden.insert("hashed passwords");
  return hidden | std::ranges::to<std::vector>();
}

}  // namespace config
