// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"

namespace cluster {

struct OrphanedStreams {
  std::vector<std::string> names;
  bool is_complete = false;  // natsctl could ask in every account
};

// Returns the streams that the meta group knows and no server of `now` has. Monitoring does not show
// them, so this asks the JetStream API of the accounts to which natsctl has access.
OrphanedStreams find_orphaned_streams(const plan::Plan& plan,
                                      const Poller& poller,
                                      const Snapshot& now,
                                      const std::string& domain);

}  // namespace cluster
