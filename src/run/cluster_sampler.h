// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/flow_tracker.h"
#include "run/journal.h"

#include <functional>
#include <optional>
#include <thread>

namespace run {

// Periodically writes cluster samples to the journal and feeds them to the FlowTracker. Runs on its
// own thread until destroyed, so that outputs stay current while a step blocks.
//
// A sample is written every two seconds, and whenever a server's state or version changes or a
// message flow stalls. Above 20 servers, the interval grows with the cluster size, which limits the
// samples to about 3 MB per hour.
class ClusterSampler {
 public:
  // Starts sampling. `latest` returns the most recent cluster snapshot, and `take_gaps` returns the
  // delivery gaps that the traffic probe measured since the previous call. Neither callback may
  // send network requests. The referenced objects must outlive the sampler.
  ClusterSampler(Journal& journal,
                 base::Clock& clock,
                 cluster::FlowTracker& flows,
                 std::function<cluster::Snapshot()> latest,
                 std::function<std::optional<probe::Gaps>()> take_gaps);

 private:
  base::Thread thread_;
};

}  // namespace run
