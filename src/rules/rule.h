// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "findings/finding.h"
#include "nats/version.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// The catalog of releases and their known incompatibilities, as parsed from rules.yaml.
namespace rules {

// A version range. Space-separated constraints must all match (">=2.10 <2.14.7"), and "or"
// separates alternatives ("<2.11.2 or >=2.12 <2.12.3"). An empty range matches every version.
// Omitted components default to 0.
//
// Suffixes are ignored: 2.15.0-RC.1 is treated as 2.15.0, and a packager's 2.11.1-binary as 2.11.1.
class Range {
 public:
  static base::Result<Range> parse(std::string_view text);

  bool contains(const nats::Version& version) const;

  // Extends the range by the versions of `other`. Both must come from parse().
  void add(const Range& other) {
    sides_.insert(sides_.end(), other.sides_.begin(), other.sides_.end());
  }

 private:
  enum class Comparison { less, at_most, equal, at_least, more };

  struct Part {
    Comparison comparison = Comparison::equal;
    nats::Version version;
  };

  std::vector<std::vector<Part>> sides_;
};

enum class Kind {
  upgrade,           // from an older version to a newer one
  restart,           // any restart, with or without a version change
  downgrade,         // from a newer version to an older one, including a rollback
  chosen_downgrade,  // only a downgrade that the operator requests
  mixed_mesh,        // both versions in one cluster, in either direction
  bad_release,       // the target version, even if it is already running
  start,             // any start of a version, including restarts and rollbacks
  new_release,       // the target version, unless every server already runs it
  config_key,        // a config that one of the two versions rejects
  unknown,           // of a newer natsctl; `from` and `to` may each be either version
};

// One condition of a rule. For example, "jetstream: clustered" is the condition `jetstream` with
// the argument `clustered` (see conditions.h). A rule applies only if all of its conditions hold.
struct When {
  std::string condition;
  base::Json argument;  // a word, or a pattern (pattern.h)
};

struct Rule {
  Kind kind = Kind::upgrade;
  Range from;  // the version before the change; for mixed_mesh, either version
  Range to;    // the version after the change; for mixed_mesh, the other version
  std::vector<When> when;
  std::string what;    // message template; may use {from}, {to} and {matches}
  std::string remedy;  // if empty, Incompatibility::remedy is used
  // The parts that this natsctl does not understand, such as "the condition 'moon'". The other fields
  // leave them out, and so match more than the whole rule would.
  std::vector<std::string> unknown = {};
};

// A known compatibility problem, and the rules that detect it.
struct Incompatibility {
  findings::Description description;
  std::string remedy;
  std::vector<Rule> rules;
  // True if an upgraded server cannot rejoin its Raft groups until its peers are upgraded too. If
  // the risk is accepted, the run continues without waiting for that server (run/impact.h).
  bool ends_with_upgrade = false;
};

// The JetStream store format and API level that nats-server uses from version `since` onward, until
// a later Milestone supersedes them.
struct Milestone {
  nats::Version since;
  int index = 0;      // version of index.db, the store's index; 0: none
  int api_level = 0;  // JetStream API level; 0: not reported
};

struct Series {
  nats::Version last;  // the last patch release that the catalog has reviewed
  bool is_supported = false;
  std::vector<int> untagged = {};  // patch numbers that were never released
};

struct Advisory {
  std::string id;
  std::string severity;  // "critical", "high", "medium", "low" or "unrated"
  Range affects;
  std::string what;                       // a short description of the vulnerability
  std::vector<std::string> aliases = {};  // its IDs in other databases
};

// A rule that states whether a change to particular config keys can be applied by a reload or
// requires a restart. Evaluated by predict_reload().
struct ReloadRule {
  enum class Effect { reload, restart };

  std::vector<std::string> keys;  // includes nested keys; empty matches any change
  Range versions;
  base::Json when;  // a pattern (pattern.h); null always matches
  Effect effect = Effect::reload;
  std::string what;  // optional message for the operator; {key} expands to the changed key
  std::vector<std::string> unknown = {};  // as in Rule
};

// A deliberate change of a result that the test of the target compares (src/parity).
struct IntendedChange {
  nats::Version since;
  std::string operation;
  std::vector<std::string> steps;  // whose results may differ
  std::string what;
  std::string source;
};

// Consecutive releases of the catalog.
struct ReleaseSpan {
  nats::Version first;
  nats::Version last;
  std::optional<nats::Version> next = {};  // unset if the catalog ends with `last`
};

struct Rules {
  std::string reviewed;              // the date of the last review: "2026-12-27"
  std::vector<Series> series;        // oldest first
  std::vector<Advisory> advisories;  // oldest first
  std::vector<nats::Version> fixes;  // the releases that an OSV file names as fixes
  std::vector<Incompatibility> incompatibilities;
  std::vector<Milestone> milestones;    // oldest first
  std::vector<ReloadRule> reload_keys;  // the first match applies
  std::vector<ReloadRule> reload_bugs;  // every match applies
  std::vector<IntendedChange> intended_changes;
  std::map<std::string, Range, std::less<>> behaviors;  // see behavior.h
  std::vector<std::string> unknown;                     // as in Rule, for everything but rules

  const Incompatibility* find(std::string_view id) const;
  Rules only(Kind kind) const;  // a copy without the rules of other kinds
  Milestone milestone_at(const nats::Version& version) const;
  const Series* series_of(const nats::Version& version) const;  // nullptr if unknown
  bool is_defective(const nats::Version& version) const;        // regardless of the cluster
  bool has_reviewed(const nats::Version& version) const;

  // Returns the reviewed releases, and those up to each of `fixes`. Oldest first.
  std::vector<nats::Version> releases() const;
  std::vector<ReleaseSpan> spans_of(const Range& range) const;
};

// The IDs of the rules that other code refers to.
inline constexpr std::string_view kDefectiveRelease = "defective-release";
inline constexpr std::string_view kUnknownRelease = "unknown-release";
inline constexpr std::string_view kSeriesSkipped = "series-skipped";
inline constexpr std::string_view kUnknownRule = "unknown-rule";

// Returns the major and minor numbers of `version`, for example {2, 12} for 2.12.3.
inline std::pair<int, int> series_number(const nats::Version& version) {
  return {version.major, version.minor};
}

// Returns the minor version as text, for example "2.12" for 2.12.3.
std::string series_name(const nats::Version& version);

}  // namespace rules
