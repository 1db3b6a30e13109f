// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/flow_watch.h"
#include "run/journal.h"

#include <functional>
#include <optional>
#include <thread>

namespace run {

// Writes samples of the cluster to the journal during its lifetime, on a thread of its own, so
// that outputs stay current while a step blocks. It also shows each sample to the FlowWatch.
//
// It writes one every two seconds, and when a server changes its state or its release, or a flow stalls. Above 20
// servers the interval grows with the cluster, which limits the samples to about 3 MB per hour.
class ClusterSampler {
 public:
  // The referenced objects must outlive the sampler. The functions must not send requests.
  ClusterSampler(Journal& journal,
                 base::Clock& clock,
                 cluster::FlowWatch& flows,
                 std::function<cluster::Snapshot()> latest,
                 std::function<std::optional<probe::Gaps>()> take_gaps);

 private:
  base::Thread thread_;
};

}  // namespace run
