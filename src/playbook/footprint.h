// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/step.h"

#include <set>
#include <string>

namespace playbook {

// What the steps that a run has begun may have done to the cluster, even if it was undone since.
struct Footprint {
  std::set<std::string> changed = {};  // members; see Step::changes_member()
  std::set<std::string> restarted = {};
  std::string maintained = {};  // the first member on whose host a maintenance command has run
  bool has_applied_change = false;
  bool has_changed_all = false;     // by a command or a reload that is part of no member's turn
  bool has_lasting_effect = false;  // on more than files and provisions
  bool has_staged_files = false;
  bool has_moved_clients = false;
  bool has_moved_leaders = false;
};

// `begun` has the IDs of those steps. No I/O.
Footprint footprint_of(const Steps& steps, const std::set<std::string>& begun);

}  // namespace playbook
