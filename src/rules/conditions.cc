// SPDX-License-Identifier: Apache-2.0
#include "rules/conditions.h"

#include "base/text.h"

#include <tuple>

#include <fmt/core.h>

namespace rules {

namespace {

using nats::ConfigValue;
using Status = Matches::Status;

Matches make_result(std::vector<std::string> matches) {
  const auto status = matches.empty() ? Status::no : Status::yes;
  return {status, std::move(matches)};
}

// ---- servers

Matches jetstream(const ConditionInput& input) {
  std::vector<std::string> with;
  bool known = true;
  for (const auto& server : input.facts.servers) {
    known = known && server.jetstream.has_value();
    if (server.jetstream.value_or(false)) with.push_back(server.name);
  }
  const bool clustered = input.arguments.front() == "clustered";
  if (with.size() >= (clustered ? 2U : 1U)) return {Status::yes, with};
  return {known ? Status::no : Status::unknown, with};
}

Matches pool_sizes_differ(const ConditionInput& input) {
  std::set<int> sizes;
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    if (!server.pool_size) continue;
    sizes.insert(*server.pool_size);
    matches.push_back(fmt::format("{}: {}", server.name, *server.pool_size));
  }
  return make_result(sizes.size() > 1 ? matches : std::vector<std::string>());
}

Matches names_with_blanks(const ConditionInput& input) {
  std::set<std::string> matches;
  for (const auto& server : input.facts.servers) {
    for (const auto* name : {&server.name, &server.cluster}) {
      if (name->find(' ') != std::string::npos) matches.insert("'" + *name + "'");
    }
  }
  return make_result({matches.begin(), matches.end()});
}

// ---- configs

// Paths like "jetstream.limits.default_max_consumers"; also through lists,
// "leafnodes.remotes.disabled", and with wildcards, "accounts.*.limits".
bool has_key(const ConfigValue& config, std::string_view path) {
  if (config.is(ConfigValue::Kind::list)) {
    return std::any_of(config.items().begin(), config.items().end(), [&](const ConfigValue& item) {
      return has_key(item, path);
    });
  }
  const auto dot = path.find('.');
  const auto key = path.substr(0, dot);
  const auto matches_rest = [&](const ConfigValue& value) {
    return dot == std::string_view::npos || has_key(value, path.substr(dot + 1));
  };
  if (key == "*") {
    return std::any_of(config.fields().begin(), config.fields().end(), [&](const auto& field) {
      return matches_rest(field.value);
    });
  }
  const auto* value = config.find(key);
  return value && matches_rest(*value);
}

Matches config_has(const ConditionInput& input) {
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    for (const auto& key : input.arguments) {
      if (server.config && has_key(*server.config, key))
        matches.push_back(server.name + ": " + key);
    }
  }
  return make_result(std::move(matches));  // an unreadable config is a separate finding
}

Matches config_lacks(const ConditionInput& input) {
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    if (!server.config || !has_key(*server.config, input.arguments.front()))
      matches.push_back(server.name);
  }
  return make_result(std::move(matches));
}

Matches config_test(const ConditionInput& input) {
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    const auto refusal = server.config_errors.find(input.to.text());
    if (refusal != server.config_errors.end())
      matches.push_back(server.name + ": " + refusal->second);
  }
  return make_result(std::move(matches));
}

bool flag_is(const ServerFacts& server, const std::string& flag, bool expected) {
  const auto* flags = server.config ? server.config->find("feature_flags") : nullptr;
  const auto* value = flags ? flags->find(flag) : nullptr;
  return value && value->is(ConfigValue::Kind::boolean) && value->as_boolean() == expected;
}

// Holds unless every server's config disables the flag.
Matches flag_not_off(const ConditionInput& input) {
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    if (!flag_is(server, input.arguments.front(), false)) matches.push_back(server.name);
  }
  return make_result(std::move(matches));
}

Matches flag_on(const ConditionInput& input) {
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    if (flag_is(server, input.arguments.front(), true)) matches.push_back(server.name);
  }
  return make_result(std::move(matches));
}

// ---- streams and consumers

template <class Predicate>
Matches match_assets(const ConditionInput& input, const Predicate& describe_match) {
  if (!input.facts.assets) {
    const bool none =
        std::all_of(input.facts.servers.begin(), input.facts.servers.end(), [](const auto& server) {
          return server.jetstream && !*server.jetstream;
        });
    return {none ? Status::no : Status::unknown, {}};
  }
  std::vector<std::string> matches;
  for (const auto& asset : *input.facts.assets) {
    const std::string match = describe_match(asset);
    if (!match.empty()) matches.push_back(asset.name + " (" + match + ")");
  }
  return make_result(std::move(matches));
}

Matches requires_newer_api(const ConditionInput& input) {
  const int offered = input.rules.milestone_at(input.to).api_level;
  return match_assets(input, [&](const AssetFacts& asset) {
    return asset.level > offered ? fmt::format("API level {}", asset.level) : std::string();
  });
}

Matches asset_uses(const ConditionInput& input) {
  auto result = match_assets(input, [&](const AssetFacts& asset) {
    std::vector<std::string> used;
    for (const auto& key : input.arguments) {
      if (asset.uses.contains(key)) used.push_back(key);
    }
    return base::join(used, ", ");
  });
  // The text of the rule already names a single key.
  if (input.arguments.size() == 1) {
    for (auto& name : result.names)
      name.erase(name.rfind(" ("));
  }
  return result;
}

Matches replicated_mirror(const ConditionInput& input) {
  auto result = match_assets(input, [](const AssetFacts& asset) {
    return asset.mirror && asset.replicas > 1 ? fmt::format("a mirror, R{}", asset.replicas)
                                              : std::string();
  });
  if (input.arguments.front() == "none") {
    if (result.status == Status::unknown) return {};  // covered by the rule for mirrors
    return {result.status == Status::no ? Status::yes : Status::no, {}};
  }
  return result;
}

Matches consumers_over(const ConditionInput& input) {
  const auto max = base::parse_int(input.arguments.front());
  return match_assets(input, [&](const AssetFacts& asset) {
    const bool over = max && asset.consumers > static_cast<std::uint64_t>(*max);
    return over ? base::count_of(asset.consumers, "consumer") : std::string();
  });
}

// ---- releases

Matches store_index(const ConditionInput& input) {
  const auto now = input.rules.milestone_at(input.from).index;
  const auto then = input.rules.milestone_at(input.to).index;
  const bool matches = input.arguments.front() == "newer" ? now > then : now < then;
  return {matches ? Status::yes : Status::no, {}};
}

Matches series(const ConditionInput& input) {
  const auto from = series_number(input.from);
  const auto to = series_number(input.to);
  const auto& which = input.arguments.front();
  std::vector<std::string> matches;
  if (which == "unknown") {
    if (!input.rules.series_of(input.to)) matches.push_back(series_name(input.to));
    return make_result(std::move(matches));
  }
  for (const auto& known : input.rules.series) {
    const auto number = series_number(known.last);
    if (std::min(from, to) < number && number < std::max(from, to))
      matches.push_back(series_name(known.last));
  }
  return make_result(std::move(matches));
}

Matches three_releases(const ConditionInput& input) {
  std::set<std::string> releases = {input.to.text()};
  for (const auto& server : input.facts.servers) {
    if (const auto version = nats::Version::parse(server.version)) releases.insert(version->text());
  }
  if (releases.size() < 3) return {};
  return make_result({releases.begin(), releases.end()});
}

// Matches -RC.1, -dev, -preview.2 and -beta, but not a packager's suffix, as in 2.11.1-binary.
Matches is_prerelease(const ConditionInput& input) {
  const auto suffix = base::lower(input.to.suffix);
  for (const auto* word : {"rc", "dev", "preview", "alpha", "beta"}) {
    if (suffix.starts_with(word)) return {Status::yes, {input.to.text()}};
  }
  return {};
}

}  // namespace

const std::vector<Condition>& conditions() {
  static const std::vector<Condition> table = {
      {"jetstream",
       "on: a server has JetStream; clustered: at least two servers have it",
       jetstream},
      {"pool_size", "differs: the servers have different route pool sizes", pool_sizes_differ},
      {"names",
       "with-blanks: the name of a server or the cluster contains a space",
       names_with_blanks},
      {"conf", "a server's config has one of these keys", config_has},
      {"conf_lacks", "a server's config does not have this key", config_lacks},
      {"conf_test", "refused: the release's own -t rejects a server's config", config_test},
      {"flag_not_off", "not every config disables this feature flag", flag_not_off},
      {"flag_on", "a config enables this feature flag", flag_on},
      {"api_level", "too-new: an asset requires more than the release offers", requires_newer_api},
      {"asset_uses", "a stream's or consumer's configuration has one of these keys", asset_uses},
      {"replicated_mirror",
       "some: a replicated stream is a mirror; none: there is none",
       replicated_mirror},
      {"consumers_over", "a stream has more consumers than this", consumers_over},
      {"store_index",
       "newer: the store's index has a later version; older: an earlier one",
       store_index},
      {"series",
       "skipped: another series lies between the releases; unknown: "
       "the catalog lacks that of the target",
       series},
      {"releases", "three: the running releases and the target are more than two", three_releases},
      {"suffix", "prerelease: the release is a prerelease", is_prerelease},
  };
  return table;
}

const Condition* find_condition(std::string_view name) {
  for (const auto& row : conditions()) {
    if (row.name == name) return &row;
  }
  return nullptr;
}

}  // namespace rules
