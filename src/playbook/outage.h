// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/step.h"

// Estimates how long the R1 and R2 streams of a server are offline while it restarts. No I/O.
//
// A server shuts JetStream down as soon as it enters lame duck mode. The outage therefore has three
// parts: the time that lame duck mode needs for the remaining clients, the platform's time to
// restart the server, and the recovery of the store. tests/bench/README.md has the measurements.
namespace playbook {

// Client libraries wait this long for an ack by default. Up to here, an outage disrupts applications
// no more than scaling a stream up and down does.
inline constexpr base::nanoseconds kMaxShortOutage = std::chrono::seconds(5);

// Returns the members that `steps` can restart with an outage of at most kMaxShortOutage. Omits
// those whose outage has no bound, such as Pods and servers whose host is rebooted.
plan::ShortOutages find_short_outages(const plan::Plan& plan,
                                      const Steps& steps,
                                      const plan::ClusterView& view);

}  // namespace playbook
