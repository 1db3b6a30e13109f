// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "findings/finding.h"
#include "nats/version.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The catalog of releases and their known incompatibilities, as parsed from rules.yaml.
namespace rules {

// A set of releases: in ">=2.10 <2.14.7" every part must match; in "<2.11.2 or >=2.12 <2.12.3" one
// side must match; "" matches every release. Omitted numbers are 0.
//
// Suffixes are ignored: 2.15.0-RC.1 is treated as 2.15.0, and a packager's 2.11.1-binary as 2.11.1.
class Range {
 public:
  static base::Result<Range> parse(std::string_view text);

  bool contains(const nats::Version& version) const;

 private:
  enum class Comparison { less, at_most, equal, at_least, more };

  struct Part {
    Comparison comparison = Comparison::equal;
    nats::Version version;
  };

  std::vector<std::vector<Part>> sides_;
};

enum class Kind {
  upgrade,           // from an older release to a newer one
  restart,           // any restart of a release, with the same release or another one
  downgrade,         // from a newer release to an older one, also as the way back after a failure
  chosen_downgrade,  // only one that the operator asks for
  mixed_mesh,        // both releases in one cluster, in either direction
  bad_release,       // the release itself, also if it runs already
  start,             // the release itself whenever it starts, also in a restart or a rollback
  new_release,       // the release itself, unless every server runs it already
  config_key,        // a config that one of the two releases rejects
};

// "jetstream: clustered" is the condition `jetstream` with the argument `clustered`; conditions.h
// has the table. All conditions of a rule must hold.
struct When {
  std::string condition;
  base::Json argument;  // a word, or a pattern (pattern.h)
};

struct Rule {
  Kind kind = Kind::upgrade;
  Range from;  // mixed_mesh: one of the releases
  Range to;    // mixed_mesh: the other release; the last four kinds: the release itself
  std::vector<When> when;
  std::string what;    // {from} and {to}: releases; {matches}: affected servers or assets
  std::string remedy;  // empty: that of its incompatibility
};

// A kind of finding, and the rules that raise it.
struct Incompatibility {
  findings::Description description;
  std::string remedy;
  std::vector<Rule> rules;
  // An upgraded server cannot rejoin its groups until the others are upgraded, too. If the risk is
  // accepted, a run goes on without it (run/harm.h).
  bool ends_with_upgrade = false;
  // Few streams meet its conditions, so those of a silent server are not assumed to meet them.
  bool only_if_seen = false;
};

// Format and API versions of the releases from `since` up to the next milestone.
struct Milestone {
  nats::Version since;
  int index = 0;      // version of index.db, the store's index; 0: none
  int api_level = 0;  // JetStream API level; 0: not reported
};

struct Series {
  nats::Version last;  // the last patch release that the catalog has reviewed
  bool is_supported = false;
};

struct Advisory {
  std::string id;
  std::string severity;  // "critical", "high", "medium" or "unrated"
  Range affects;
  std::string what;  // a phrase
};

// What a reload does with certain keys, or with a certain config. See reload_prediction.h.
struct ReloadRule {
  enum class Effect { reload, restart };

  std::vector<std::string> keys;  // each includes the keys below it; empty: any change
  Range versions;
  base::Json when;  // a pattern (pattern.h); null: always
  Effect effect = Effect::reload;
  std::string what;  // a phrase for the operator, in which {key} is the changed key; may be empty
};

struct Rules {
  std::string reviewed;              // the date up to which the catalog reaches: "2026-12-27"
  std::vector<Series> series;        // oldest first
  std::vector<Advisory> advisories;  // oldest first
  std::vector<Incompatibility> incompatibilities;
  std::vector<Milestone> milestones;    // oldest first
  std::vector<ReloadRule> reload_keys;  // the first match applies
  std::vector<ReloadRule> reload_bugs;  // every match applies

  const Incompatibility* find(std::string_view id) const;
  Rules only(Kind kind) const;  // a copy without the rules of other kinds
  Milestone milestone_at(const nats::Version& version) const;
  const Series* series_of(const nats::Version& version) const;  // nullptr: it is unknown
  bool is_defective(const nats::Version& version) const;        // for any cluster
};

inline constexpr std::string_view kDefectiveRelease = "defective-release";

// Returns {2, 12} for 2.12.3.
inline std::pair<int, int> series_number(const nats::Version& version) {
  return {version.major, version.minor};
}

// Returns "2.12" for 2.12.3.
std::string series_name(const nats::Version& version);

}  // namespace rules
