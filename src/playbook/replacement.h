// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "playbook/playbook.h"

#include <set>
#include <string>
#include <vector>

// The options of `natsctl replace`. They are stored as step arguments so that they are saved in the
// run's journal.
//
// The server being replaced is still monitored, but natsctl does not lock it or move clients to it.
// Health checks include that server for as long as it responds. No I/O.
namespace playbook {

inline constexpr const char* kReplace = "replace";  // playbook name

inline constexpr const char* kLeaving = "leaving";  // argument added to every step

struct Replacement {
  std::string leaving = {};    // server to remove; empty if the run is not a replacement
  std::string successor = {};  // empty: the remaining servers take over
  // Higher-numbered Pods that are removed along with the `leaving` server, highest ordinal first.
  // Each is removed from the meta group as soon as it hosts no streams, so that JetStream does not
  // move other streams onto it.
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

// Returns a message that tells the operator what state the departing server was left in when the
// replacement stopped, given the completed step IDs and the pending undo actions.
std::string describe_stopped_replacement(const Steps& steps,
                                         const std::set<std::string>& done,
                                         const std::vector<std::string>& undo);

}  // namespace playbook
