// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"

#include <map>
#include <string>

namespace cluster {

// The times at which streams were unusable, or at which natsctl cannot tell.
struct Outages {
  // The longest time for which R1 or R2 streams or consumers were offline with their server, or have
  // been so far. This is an upper bound: it starts at the server's last passed health check. It
  // excludes `unobserved`.
  base::nanoseconds longest{};
  bool is_ongoing = false;     // such a server is still out of service
  bool began_earlier = false;  // one was out of service for an unknown time before its first sample
  // The longest time for which a replicated stream had no leader, if that exceeded a normal election.
  base::nanoseconds longest_leaderless{};
  std::string leaderless_stream = {};
  base::nanoseconds unobserved{};  // total time in which no server responded to natsctl
  // The longest time for which only a stream leader, or a server with R1 or R2 streams, did not
  // respond, and then continued. It may have been frozen, or merely out of natsctl's reach.
  base::nanoseconds longest_silence{};
  std::string silent_server = {};
  std::map<std::string, base::nanoseconds> offline_for = {};  // the ongoing outages, by server

  // Includes what an earlier command of the same run has measured.
  void merge(const Outages& earlier);

  bool operator==(const Outages&) const = default;
};

}  // namespace cluster
