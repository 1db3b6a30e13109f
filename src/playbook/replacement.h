// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <set>
#include <string>
#include <vector>

// The options of `natsctl replace`. They are stored as step arguments so that they are journaled.
//
// The plan treats the departing server as an excluded node: it is monitored, but holds no lease and
// receives no clients. Health gates include it for as long as it responds. No I/O.
namespace playbook {

inline constexpr const char* kReplace = "replace";  // playbook name

inline constexpr const char* kLeaving = "leaving";  // argument added to every step

struct Replacement {
  std::string leaving = {};    // server to remove; empty if the run is not a replacement
  std::string successor = {};  // empty: the remaining servers take over
  // Higher-numbered Pods that are removed along with `leaving`, highest first. Each is removed from
  // the meta group as soon as it is empty, so that JetStream does not move streams onto it.
  std::vector<std::string> ahead = {};

  std::vector<std::string> all() const;  // all departing servers, in drain order
  std::string names() const;             // "nats-4, nats-3"

  explicit operator bool() const { return !leaving.empty(); }
};

// Sets the departing servers from a comma-separated list such as "n1" or "nats-3,nats-4".
void set_leaving_servers(Replacement& replacement, const std::string& names);

void add_arguments(Playbook& playbook, const Replacement& replacement);

Replacement replacement_of(const Step& step);
Replacement replacement_of(const Steps& steps);

// See describe_progress() in operation_type.h.
std::string describe_stopped_replacement(const Steps& steps,
                                         const std::set<std::string>& done,
                                         const std::vector<std::string>& undo);

}  // namespace playbook
