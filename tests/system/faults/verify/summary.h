// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// What natsctl told the operator, read from the text that it printed and logged. Pure.
namespace verify {

struct Summary {
  std::set<std::string> failed_servers;   // marked with ✗
  std::set<std::string> offline_streams;  // offline or without a leader: "APP/ORDERS"
  std::size_t unnamed_streams = 0;        // "and 3 more" in those lists

  std::optional<base::nanoseconds> offline_for;     // an upper bound
  std::optional<base::nanoseconds> leaderless_for;  // a lower bound
  std::optional<base::nanoseconds> silent_for;      // a server whose streams may have been offline
  std::optional<base::nanoseconds> unobserved_for;

  bool refuses_recovery = false;  // says that a server was not reverted or rolled back

  // Shell commands; empty if there is none.
  std::string command_to_continue;  // also to keep waiting, to retry, or to start again
  bool asks_to_repeat = false;      // a refusal ends with "run this command again"
  std::string command_to_accept;    // continues, and accepts the open risks
};

// Reads what follows the last progress line. The lines must not be wrapped.
Summary read_summary(std::string_view output);

// How natsctl decided to respond to a failed step.
struct Decision {
  base::WallTime time;
  std::string response;  // "back-out"
};

// Returns the decisions in a run's natsctl.log, in order.
std::vector<Decision> read_decisions(std::string_view log);

}  // namespace verify
