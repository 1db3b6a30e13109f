// SPDX-License-Identifier: Apache-2.0
#include "cluster/outages.h"

#include <algorithm>

namespace cluster {

void Outages::merge(const Outages& earlier) {
  longest = std::max(longest, earlier.longest);
  // With `offline_for`, the later command has continued the measurement.
  began_earlier |= earlier.began_earlier || (earlier.is_ongoing && earlier.offline_for.empty());
  unobserved += earlier.unobserved;
  if (earlier.longest_leaderless > longest_leaderless) {
    longest_leaderless = earlier.longest_leaderless;
    leaderless_stream = earlier.leaderless_stream;
  }
  if (earlier.longest_silence > longest_silence) {
    longest_silence = earlier.longest_silence;
    silent_server = earlier.silent_server;
  }
}

}  // namespace cluster
