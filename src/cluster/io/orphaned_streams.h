// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"
#include "findings/finding.h"

namespace cluster {

extern const findings::Kind kStreamLost;  // subject: the path of a stream

struct OrphanedStreams {
  std::vector<std::string> names;  // paths; without the account if that is unknown
  bool is_complete = false;        // true if natsctl was able to query every account
};

enum class Orphans { streams, streams_and_consumers };

// Returns the streams that are registered in the meta group but not hosted by any server in the
// snapshot. Monitoring endpoints do not list them, so this queries the JetStream API of each
// account that natsctl can access.
OrphanedStreams find_orphaned_streams(const plan::Plan& plan,
                                      const Poller& poller,
                                      const Snapshot& now,
                                      const std::string& domain,
                                      Orphans scope = Orphans::streams);

}  // namespace cluster
