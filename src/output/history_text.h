// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/terminal.h"
#include "run/cluster_history.h"
#include "run/outside_changes.h"

#include <string>
#include <vector>

// Lays out history entries for `natsctl runs` and the reports. No I/O.
namespace output {

struct ChangeFact {
  std::string label;  // one lower-case word
  std::string text;
};

// Returns who made a change and what it installed, without empty facts.
std::vector<ChangeFact> facts_of_change(const run::HistoryEntry& entry);

std::string describe_versions(const run::HistoryEntry& entry);  // "2.10.27 → 2.10.29"

// Returns "upgrade 2.10.27 → 2.10.29 by alice@laptop, started 2026-11-23 08:22 UTC".
std::string describe_history_entry(const run::HistoryEntry& entry);

// Returns the changes in the order of their numbers.
std::vector<run::HistoryEntry> changes_by_number(const run::ClusterHistory& history);

// Returns a headline and the details for each change, and then those that no run has made.
std::string history_text(const run::ClusterHistory& history,
                         const std::vector<run::OutsideChange>& outside,
                         const Terminal& terminal);

}  // namespace output
