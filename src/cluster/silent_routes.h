// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <string>
#include <vector>

// Finds routes that are open, but carry nothing. After a network failure, both servers keep listing a
// route until its pings time out, which takes minutes. No I/O.
//
// Once a working route is idle, out_msgs at one end equals in_msgs at the other, even with route
// permissions. Source: /routez of 2.9.10, 2.10.27, 2.12.15 and 2.15.1.
namespace cluster {

inline constexpr base::nanoseconds kMaxRouteSilence = std::chrono::seconds(3);

struct SilentRoute {
  std::string sender;
  std::string receiver;
};

// Returns the routes on which nothing has arrived for `duration`, although messages had been sent by
// then. Takes time linear in the number of routes.
std::vector<SilentRoute> find_silent_routes(const Snapshot& now,
                                            base::nanoseconds duration = kMaxRouteSilence);

}  // namespace cluster
