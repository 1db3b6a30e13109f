// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "nats/version.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Known incompatibilities between releases, as parsed from rules.yaml.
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
  upgrade,      // from an older release to a newer one
  downgrade,    // from a newer release to an older one
  mixed_mesh,   // both releases in one cluster, in either direction
  bad_release,  // the release itself is defective
  config_key,   // a config that one of the two releases rejects
};

// "jetstream: clustered" is the condition `jetstream` with the argument `clustered`; conditions.h
// has the table. All conditions of a rule must hold.
struct When {
  std::string condition;
  std::vector<std::string> arguments;
};

struct Rule {
  Kind kind = Kind::upgrade;
  Range from;  // mixed_mesh: one of the releases
  Range to;    // mixed_mesh: the other release; bad_release, config_key: the release itself
  std::vector<When> when;
  std::string what;    // {from} and {to}: releases; {matches}: affected servers or assets
  std::string remedy;  // empty: that of its incompatibility
};

// A kind of finding, and the rules that raise it.
struct Incompatibility {
  findings::Description description;
  std::string remedy;
  std::vector<Rule> rules;
};

// Format and API versions of the releases from `since` up to the next milestone.
struct Milestone {
  nats::Version since;
  int index = 0;      // version of index.db, the store's index; 0: none
  int api_level = 0;  // JetStream API level; 0: not reported
};

struct Rules {
  std::vector<Incompatibility> incompatibilities;
  std::vector<Milestone> milestones;  // oldest first

  const Incompatibility* find(std::string_view id) const;
  Rules only(Kind kind) const;  // a copy without the rules of other kinds
  Milestone milestone_at(const nats::Version& version) const;
};

}  // namespace rules
