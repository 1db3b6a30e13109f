// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <set>
#include <string>
#include <vector>

// What the operator says to `natsctl replace`. It becomes arguments of all steps, and so is journaled.
//
// The server that leaves is an excluded node of the plan: it is monitored, but holds no lease and takes no
// clients. Gates expect it as long as it responds. Pure.
namespace playbook {

inline constexpr const char* kReplace = "replace";  // the playbook

inline constexpr const char* kLeaving = "leaving";  // the argument that every step gets

struct Replacement {
  std::string leaving = {};    // empty: the run is no replacement
  std::string successor = {};  // empty: the remaining servers take over

  explicit operator bool() const { return !leaving.empty(); }
};

void add_arguments(Playbook& playbook, const Replacement& replacement);

Replacement replacement_of(const Step& step);
Replacement replacement_of(const Steps& steps);

// See OperationType::describe_stop.
std::string describe_stopped_replacement(const Steps& steps,
                                         const std::set<std::string>& done,
                                         const std::vector<std::string>& undo);

}  // namespace playbook
