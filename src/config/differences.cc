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
#include "rules/pattern.h"

#include <algorithm>
#include <map>
#include <set>
#include <sstream>

namespace config {

using nats::ConfigValue;

namespace {

rules::Edit classify_edit(const std::string& from, const std::string& to) {
  const auto before = base::parse_int(from);
  const auto after = base::parse_int(to);
  return before && after && *after > *before ? rules::Edit::increased : rules::Edit::changed;
}

// A config value and its redacted copy, which has no secrets or unknown keys.
struct Part {
  const ConfigValue* real = nullptr;
  const ConfigValue* shown = nullptr;  // null if fully redacted
  bool has_name = true;                // false for a list item identified by its value
};

std::string format_on_one_line(const ConfigValue* value) {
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

std::map<std::string, Part> children_by_name(const Part& whole) {
  std::map<std::string, Part> parts;
  for (const auto& field : whole.real->fields()) {
    const auto same = std::ranges::find(whole.shown->fields(), field.key, &nats::ConfigField::key);
    const auto* shown = same == whole.shown->fields().end() ? nullptr : &same->value;
    if (shown != nullptr || !field.used_as_variable) parts[field.key] = {&field.value, shown};
  }
  for (std::size_t i = 0; i < whole.real->items().size(); ++i) {
    const auto& shown = whole.shown->items()[i];
    const auto name = text_at(shown, "user", text_at(shown, "nkey", text_at(shown, "name")));
    parts[name.empty() ? format_on_one_line(&shown) : name] = {
        &whole.real->items()[i], &shown, !name.empty()};
  }
  return parts;
}

bool is_block(const Part& part) {
  return !part.has_name || part.real->is(ConfigValue::Kind::map);
}

constexpr const char* kRemotes = "leafnodes.remotes";

std::set<std::string> hosts_of(const ConfigValue& remote) {
  std::set<std::string> hosts;
  for (const auto& url : urls_in(remote))
    hosts.insert(url.host);
  return hosts;
}

// A list item without a name is identified by its value, so an edit appears as a removal and an
// addition. A server, however, identifies a leaf node remote by its URLs, account and credentials.
// Returns whether `remote` may therefore be one of `others` that is not in `own`.
// Source: nats-server server/opts.go, generateRemoteLeafOptsName.
bool may_be_edited_remote(const Part& remote,
                          const std::map<std::string, Part>& own,
                          const std::map<std::string, Part>& others) {
  return std::ranges::any_of(others, [&](const auto& other) {
    return !own.contains(other.first) && hosts_of(*other.second.real) == hosts_of(*remote.real);
  });
}

void collect_differences(const std::string& key,
                         const Part& present,
                         const Part& next,
                         std::vector<Difference>& found) {
  if (*present.real == *next.real) return;

  const auto kind = next.real->kind();
  if (present.shown == nullptr || next.shown == nullptr || !present.real->is(kind) ||
      (kind != ConfigValue::Kind::map && kind != ConfigValue::Kind::list)) {
    const auto from = format_on_one_line(present.shown);
    const auto to = format_on_one_line(next.shown);
    found.push_back({key,
                     from != to         ? from + " → " + to
                     : present.has_name ? "changed"
                                        : "changed in " + to,
                     classify_edit(from, to)});
    return;
  }

  const auto before = children_by_name(present);
  const auto after = children_by_name(next);
  const auto key_of = [&](const std::string& name, const Part& part) {
    return !part.has_name ? key : key.empty() ? name : key + "." + name;
  };
  for (const auto& [name, part] : before) {
    if (after.contains(name)) {
      collect_differences(key_of(name, part), part, after.at(name), found);
    } else {
      const bool is_edited = key == kRemotes && may_be_edited_remote(part, before, after);
      found.push_back({key_of(name, part),
                       is_block(part) ? "removed " + format_on_one_line(part.shown)
                                      : format_on_one_line(part.shown) + " → unset",
                       is_edited ? rules::Edit::changed : rules::Edit::removed});
    }
  }

  for (const auto& [name, part] : after) {
    if (!before.contains(name))
      found.push_back({key_of(name, part),
                       (is_block(part) ? "added " : "unset → ") + format_on_one_line(part.shown),
                       rules::Edit::added});
  }
}

// Normalizes `jetstream`, which may be missing, a flag or a block, with sizes such as "10G". Missing
// leaf node remotes become an empty list, so that a `leafnodes` block is compared key by key.
ConfigValue normalized_tree(const ServerConfig& config) {
  auto tree = config.tree();
  if (!has_key(tree, kRemotes)) put(tree, kRemotes, ConfigValue::list());
  const auto jetstream = config.jetstream();
  put(tree, "jetstream.enabled", ConfigValue::boolean(jetstream.enabled));
  for (const auto& [key, limit] :
       {std::pair("jetstream.max_file_store", jetstream.limits.file),
        std::pair("jetstream.max_memory_store", jetstream.limits.memory)}) {
    if (limit) put(tree, key, ConfigValue::integer(static_cast<std::int64_t>(*limit)));
  }
  return tree;
}

ConfigValue redacted_tree(ServerConfig config) {
  ConfigEditor(config).remove_secrets();
  auto tree = normalized_tree(config);
  remove_unknown_keys(tree);
  return tree;
}

}  // namespace

std::vector<Difference> differences_between(const ServerConfig& present, const ServerConfig& next) {
  const auto shown_now = redacted_tree(present);
  const auto shown_next = redacted_tree(next);
  std::vector<Difference> found;
  const auto tree_now = normalized_tree(present);
  const auto tree_next = normalized_tree(next);
  collect_differences({}, {&tree_now, &shown_now}, {&tree_next, &shown_next}, found);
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

Difference ChangedSetting::to_difference() const {
  const auto shown = [](const std::string& value) { return value.empty() ? "none" : value; };
  auto edit = classify_edit(present, next);
  // Monitoring reports the remotes by their number.
  if (key == kRemotes)
    edit = edit == rules::Edit::increased ? rules::Edit::added : rules::Edit::removed;
  return {
      key == "jetstream" ? "jetstream.enabled" : key, shown(present) + " → " + shown(next), edit};
}

rules::ReloadFacts reload_facts(const nats::Version& version,
                                bool has_jetstream,
                                const ServerConfig& next,
                                const std::vector<Difference>& differences) {
  rules::ReloadFacts facts{.version = version,
                           .has_jetstream = has_jetstream,
                           .conf = rules::settings_of(next.tree()),
                           .file = rules::settings_of(next.tree_without_flags())};
  const auto accounts = next.accounts();
  facts.has_only_system_account =
      !accounts.empty() && std::ranges::none_of(accounts, [&](const auto& name) {
        return is_application_account(name, next.system_account());
      });
  for (const auto& difference : differences)
    facts.changes.push_back({difference.key, difference.edit});
  return facts;
}

}  // namespace config
