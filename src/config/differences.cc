// SPDX-License-Identifier: Apache-2.0
#include "config/differences.h"

#include "base/redact.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "config/key_paths.h"
#include "config/known_keys.h"
#include "config/read_config.h"
#include "config/server_settings.h"
#include "nats/config_writer.h"

#include <algorithm>
#include <map>
#include <sstream>

namespace config {

using nats::ConfigValue;

namespace {

// Each of these includes the keys below it.
constexpr const char* kReloadedKeys =
    "accounts authorization client_advertise connect_error_reports debug default_sentinel log_file "
    "logtime logtime_utc mappings max_connections max_control_line max_payload max_traced_msg_len "
    "no_fast_producer_stall ocsp ocsp_cache pid_file ping_interval ping_max ports_file_dir "
    "prof_block_rate proxies reconnect_error_reports remote_syslog resolver_preload resolver_tls "
    "server_metadata server_tags syslog tls trace trace_headers trace_verbose write_deadline "
    "cluster.advertise cluster.authorization cluster.compression cluster.no_advertise "
    "cluster.permissions cluster.routes";

// A value, and its counterpart in a tree without secrets and unknown keys.
struct Part {
  const ConfigValue* real = nullptr;
  const ConfigValue* shown = nullptr;  // null: nothing of it may be shown
  bool has_name = true;                // otherwise its text identifies it in its list
};

std::string in_one_line(const ConfigValue* value) {
  if (value == nullptr) return "***";
  auto map = ConfigValue::map();
  map.set("value", *value);
  std::istringstream lines(nats::write_config(map).substr(std::string_view("value:").size()));
  std::string text;
  for (std::string line; std::getline(lines, line);) {
    line = base::trim(line);
    const bool continues = !text.empty() && !text.ends_with('{') && !text.ends_with('[') &&
                           !text.ends_with(',') && !line.starts_with('}') && !line.starts_with(']');
    text += (text.empty() ? "" : continues ? ", " : " ") + line;
  }
  std::erase(text, '"');
  return base::redacted_output(base::replace_all(text, kRemovedSecret, "***"));
}

std::map<std::string, Part> parts_of(const Part& whole) {
  std::map<std::string, Part> parts;
  for (const auto& field : whole.real->fields()) {
    const auto same = std::ranges::find(whole.shown->fields(), field.key, &nats::ConfigField::key);
    const auto* shown = same == whole.shown->fields().end() ? nullptr : &same->value;
    if (shown != nullptr || !field.used_as_variable) parts[field.key] = {&field.value, shown};
  }
  for (std::size_t i = 0; i < whole.real->items().size(); ++i) {
    const auto& shown = whole.shown->items()[i];
    const auto name = text_at(shown, "user", text_at(shown, "nkey", text_at(shown, "name")));
    parts[name.empty() ? in_one_line(&shown) : name] = {
        &whole.real->items()[i], &shown, !name.empty()};
  }
  return parts;
}

bool is_block(const Part& part) {
  return !part.has_name || part.real->is(ConfigValue::Kind::map);
}

void compare(const std::string& key,
             const Part& present,
             const Part& next,
             std::vector<Difference>& found) {
  if (*present.real == *next.real) return;
  const auto kind = next.real->kind();
  if (present.shown == nullptr || next.shown == nullptr || !present.real->is(kind) ||
      (kind != ConfigValue::Kind::map && kind != ConfigValue::Kind::list)) {
    const auto from = in_one_line(present.shown);
    const auto to = in_one_line(next.shown);
    found.push_back({key,
                     from != to         ? from + " → " + to
                     : present.has_name ? "changed"
                                        : "changed in " + to});
    return;
  }
  const auto before = parts_of(present);
  const auto after = parts_of(next);
  const auto key_of = [&](const std::string& name, const Part& part) {
    return !part.has_name ? key : key.empty() ? name : key + "." + name;
  };
  for (const auto& [name, part] : before) {
    if (after.contains(name)) {
      compare(key_of(name, part), part, after.at(name), found);
    } else {
      found.push_back({key_of(name, part),
                       is_block(part) ? "removed " + in_one_line(part.shown)
                                      : in_one_line(part.shown) + " → unset"});
    }
  }
  for (const auto& [name, part] : after) {
    if (!before.contains(name))
      found.push_back(
          {key_of(name, part), (is_block(part) ? "added " : "unset → ") + in_one_line(part.shown)});
  }
}

ConfigValue shown_of(ServerConfig config) {
  ConfigEditor(config).remove_secrets();
  auto tree = config.tree();
  remove_unknown_keys(tree);
  return tree;
}

}  // namespace

std::vector<Difference> differences_between(const ServerConfig& present, const ServerConfig& next) {
  const auto shown_now = shown_of(present);
  const auto shown_next = shown_of(next);
  std::vector<Difference> found;
  compare({}, {&present.tree(), &shown_now}, {&next.tree(), &shown_next}, found);
  return found;
}

std::vector<ChangedSetting> changed_settings(const plan::Node& node,
                                             const cluster::Sample& sample,
                                             const std::vector<std::string>& accounts,
                                             const ServerConfig& config) {
  auto settings = settings_of(sample);
  if (const auto store = settings.find("jetstream.store_dir"); store != settings.end())
    store->second = absolute_path(node, store->second).string();
  settings["accounts"] = accounts_text(accounts, settings["system_account"]);
  std::vector<ChangedSetting> changed;
  for (const auto& [key, next] : settings_in(config)) {
    if (!settings.contains(key) || settings.at(key) == next) continue;
    const auto& present = settings.at(key);
    const bool only_advertises =
        key == "listen" && present == config.address(Listener::clients).text();
    changed.push_back({only_advertises ? "client_advertise" : key, present, next});
  }
  return changed;
}

bool needs_restart(const std::string& key) {
  if (key.starts_with("authorization.auth_callout")) return true;
  if (key.starts_with("cluster.tls.") || key.ends_with(".tls.cert_file") ||
      key.ends_with(".tls.key_file") || key.ends_with(".tls.ca_file"))
    return false;
  return std::ranges::none_of(base::split(kReloadedKeys, ' '), [&](const std::string& reloaded) {
    return key == reloaded || key.starts_with(reloaded + ".");
  });
}

}  // namespace config
