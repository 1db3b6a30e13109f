// SPDX-License-Identifier: Apache-2.0
#include "rules/conditions.h"

#include "base/text.h"
#include "rules/advisories.h"
#include "rules/evaluate_rules.h"
#include "rules/pattern.h"

#include <set>

#include <fmt/core.h>

namespace rules {

namespace {

using base::Json;
using Status = Matches::Status;

Matches make_result(std::vector<std::string> matches) {
  const auto status = matches.empty() ? Status::no : Status::yes;
  return {status, std::move(matches)};
}

// ---- servers

Matches jetstream(const ConditionInput& input) {
  std::vector<std::string> with;
  for (const auto& server : input.facts.servers) {
    if (server.jetstream.value_or(false)) with.push_back(server.name);
  }
  const auto is_clustered = [&](const ServerFacts& server) {
    return server.jetstream.value_or(false) && server.is_clustered.value_or(with.size() > 1);
  };
  const bool holds = input.argument.text() == "clustered"
                         ? std::ranges::any_of(input.facts.servers, is_clustered)
                         : !with.empty();
  return {holds ? Status::yes : Status::no, with};
}

Matches pool_sizes_differ(const ConditionInput& input) {
  std::map<std::string, std::set<int>> sizes;  // by cluster, since routes stay within a cluster
  for (const auto& server : input.facts.servers) {
    if (server.pool_size) sizes[server.cluster].insert(*server.pool_size);
  }
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    if (server.pool_size && sizes.at(server.cluster).size() > 1)
      matches.push_back(fmt::format("{}: {}", server.name, *server.pool_size));
  }
  return make_result(std::move(matches));
}

Matches names_with_blanks(const ConditionInput& input) {
  std::set<std::string> matches;
  for (const auto& server : input.facts.servers) {
    for (const auto* name : {&server.name, &server.cluster}) {
      if (name->contains(' ')) matches.insert("'" + *name + "'");
    }
  }
  return make_result({matches.begin(), matches.end()});
}

Matches leaf_nodes(const ConditionInput& input) {
  const bool some = std::ranges::any_of(input.facts.servers, &ServerFacts::has_leaf_nodes);
  return {some ? Status::yes : Status::no, {}};
}

// ---- settings

// Returns nullopt if the settings do not match the condition's argument. Otherwise returns details
// for the finding: the matching keys if the argument is a list, or an empty string.
std::optional<std::string> match_settings(const Json& settings, const Json& argument) {
  if (argument.is_text()) return match_settings(settings, Json::object({{argument.text(), "set"}}));
  if (argument.is_object())
    return matches_pattern(settings, argument) ? std::optional(std::string()) : std::nullopt;
  std::optional<std::vector<std::string>> keys;
  for (const auto& one : argument.items()) {
    if (!match_settings(settings, one)) continue;
    if (!keys) keys.emplace();
    if (one.is_text()) keys->push_back(one.text());
    if (one.fields().size() == 1) keys->push_back(one.fields().front().first);
  }
  return keys ? std::optional(base::join(*keys, ", ")) : std::nullopt;
}

// Treats an unreadable config as empty, since it is reported separately.
Matches config_matches(const ConditionInput& input) {
  std::vector<std::string> matches;
  for (const auto& server : input.facts.servers) {
    const auto settings = server.config ? settings_of(*server.config) : Json();
    if (const auto keys = match_settings(settings, input.argument))
      matches.push_back(keys->empty() ? server.name : server.name + ": " + *keys);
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

const std::vector<AssetFacts>& known_assets(const Facts& facts) {
  return facts.assets ? *facts.assets : facts.seen_assets;
}

// `match` returns nothing, or the details that follow the name of the asset.
template <class Match>
Matches match_assets(const ConditionInput& input, const Match& match) {
  std::vector<std::string> matches;
  for (const auto& asset : known_assets(input.facts)) {
    if (const std::optional<std::string> details = match(asset))
      matches.push_back(details->empty() ? asset.name : asset.name + " (" + *details + ")");
  }
  const auto may_have_some = [](const auto& server) { return server.jetstream.value_or(true); };
  if (!input.facts.assets && std::ranges::any_of(input.facts.servers, may_have_some))
    return {Status::unknown, std::move(matches)};
  return make_result(std::move(matches));
}

Matches requires_newer_api(const ConditionInput& input) {
  const int offered = input.rules.milestone_at(input.to).api_level;
  return match_assets(input, [&](const AssetFacts& asset) {
    return asset.level > offered ? std::optional(fmt::format("API level {}", asset.level))
                                 : std::nullopt;
  });
}

Matches stream_matches(const ConditionInput& input) {
  return match_assets(input, [&](const AssetFacts& asset) {
    return asset.stream.empty() ? match_settings(asset.settings, input.argument) : std::nullopt;
  });
}

Matches no_stream_matches(const ConditionInput& input) {
  return {stream_matches(input).status == Status::no ? Status::yes : Status::no, {}};
}

// The key `stream` of the pattern applies to the stream of the consumer.
Matches consumer_matches(const ConditionInput& input) {
  const auto& of_stream = input.argument["stream"];
  std::set<std::string_view> streams;
  for (const auto& asset : known_assets(input.facts)) {
    if (asset.stream.empty() && matches_pattern(asset.settings, of_stream))
      streams.insert(asset.name);
  }
  auto own = input.argument;
  if (!of_stream.is_null()) own.set("stream", "!set");  // matches every consumer
  return match_assets(input, [&](const AssetFacts& asset) {
    const bool is_candidate =
        of_stream.is_null() ? !asset.stream.empty() : streams.contains(asset.stream);
    return is_candidate ? match_settings(asset.settings, own) : std::nullopt;
  });
}

// ---- releases

Matches store_index(const ConditionInput& input) {
  const auto now = input.rules.milestone_at(input.from).index;
  const auto then = input.rules.milestone_at(input.to).index;
  const bool matches = input.argument.text() == "newer" ? now > then : now < then;
  return {matches ? Status::yes : Status::no, {}};
}

Matches series(const ConditionInput& input) {
  const auto from = series_number(input.from);
  const auto to = series_number(input.to);
  const auto which = input.argument.text();
  std::vector<std::string> matches;
  if (which == "unknown") {
    // is_exposed() passes 0.0.0 to evaluate a release on its own.
    if (from != to && input.from != nats::Version{} && !input.rules.series_of(input.from))
      matches.push_back(series_name(input.from));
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

Matches adds_serious_advisories(const ConditionInput& input) {
  std::vector<std::string> ids;
  for (const auto* advisory :
       compare_advisories(input.rules, running_releases(input.facts), input.to).introduced) {
    if (is_serious(*advisory)) ids.push_back(advisory->id);
  }
  return make_result(std::move(ids));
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
       "on: JetStream is enabled on at least one server; clustered: on a cluster member",
       jetstream,
       {"on", "clustered"}},
      {"pool_size",
       "differs: servers of one cluster have different route pool sizes",
       pool_sizes_differ,
       {"differs"}},
      {"names",
       "with-blanks: the name of a server or the cluster contains a space",
       names_with_blanks,
       {"with-blanks"}},
      {"leaf_nodes", "connected: a server has a leaf node connection", leaf_nodes, {"connected"}},
      {"conf", "a server's config has this key, or matches this pattern", config_matches},
      {"conf_test",
       "refused: a server's config fails `nats-server -t` with the target version",
       config_test,
       {"refused"}},
      {"api_level",
       "too-new: a stream or consumer requires a higher API level than the release supports",
       requires_newer_api,
       {"too-new"}},
      {"stream", "a stream has this setting, or matches this pattern", stream_matches},
      {"no_stream",
       "natsctl can list all streams, and none matches this setting or pattern",
       no_stream_matches},
      {"consumer",
       "a consumer matches this setting or pattern; use the `stream` key to match on the "
       "consumer's stream",
       consumer_matches},
      {"store_index",
       "newer or older: how the index format of the existing JetStream store compares with the "
       "target version's format",
       store_index,
       {"newer", "older"}},
      {"series",
       "skipped: the version change skips a minor version; unknown: the running or the target "
       "minor version is not in the release catalog",
       series,
       {"skipped", "unknown"}},
      {"advisories",
       "added: the target version has a high or critical advisory that no running version has",
       adds_serious_advisories,
       {"added"}},
      {"releases",
       "three: at least three versions are involved, including the target version",
       three_releases,
       {"three"}},
      {"suffix", "prerelease: the target version is a prerelease", is_prerelease, {"prerelease"}},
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
