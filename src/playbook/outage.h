// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/step.h"

// Estimates how long the R1 and R2 streams of a server are offline while it restarts. No I/O.
//
// The outage has three parts: the time that lame duck mode needs for the remaining clients, if the
// server stops JetStream first (lame-duck-stops-jetstream), the platform's time to restart the
// server, and the recovery of the store. tests/bench/README.md has the measurements.
namespace playbook {

// Client libraries wait this long for an ack by default. Up to here, an outage disrupts applications
// no more than scaling a stream up and down does.
inline constexpr base::nanoseconds kMaxShortOutage = std::chrono::seconds(5);

// Stands for an outage that the platform or lame duck mode determines, as in a manual restart.
inline constexpr std::chrono::seconds kOutageNotEstimated{};

// Returns the clustered members with kOutageNotEstimated if the versions of the run make scaling unsafe
// (scaling-can-lose-data), unless the operator has chosen the streams to scale.
plan::ShortOutages find_unscaled_members(const plan::Plan& plan, const plan::ClusterView& view);

// Returns the members whose streams are not scaled merely to keep them online: those that `steps` can
// restart with an outage of at most kMaxShortOutage, and those of find_unscaled_members(). An outage
// above kMaxShortOutage is that of a store that takes long to recover.
plan::ShortOutages find_short_outages(const plan::Plan& plan,
                                      const Steps& steps,
                                      const plan::ClusterView& view);

// Returns whether the node's outage is only stated before the run, and needs no accepted risk.
bool is_outage_expected(const plan::ShortOutages& outages, const std::string& node);

}  // namespace playbook
