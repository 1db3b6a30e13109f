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
  // The higher Pods that go with it, highest first. JetStream would choose them as the destination of moves,
  // so each leaves the meta group as soon as it is empty.
  std::vector<std::string> ahead = {};

  std::vector<std::string> all() const;  // in the order in which they are emptied
  std::string names() const;             // "nats-4, nats-3"

  explicit operator bool() const { return !leaving.empty(); }
};

// Reads "n1" or "nats-3,nats-4".
void name_leaving_servers(Replacement& replacement, const std::string& names);

void add_arguments(Playbook& playbook, const Replacement& replacement);

Replacement replacement_of(const Step& step);
Replacement replacement_of(const Steps& steps);

// See describe_progress() in operation_type.h.
std::string describe_stopped_replacement(const Steps& steps,
                                         const std::set<std::string>& done,
                                         const std::vector<std::string>& undo);

}  // namespace playbook
