// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "probe/traffic_probe.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace commands {

// Owns the traffic probes of a run, one per cluster. A probe sends test messages through the
// cluster to measure message loss and delivery gaps.
class Traffic {
 public:
  // Connects the probe clients and starts sending test messages. Fails if the clients cannot
  // connect. If the plan has no `probe:` section, returns an object that sends nothing. If `steps`
  // adds a temporary node that accepts clients, the probes connect to that node too.
  static base::Result<std::unique_ptr<Traffic>> start(Session& session,
                                                      const playbook::Steps& steps);

  bool flows() const { return !probes_.empty(); }

  probe::ProbeResult current_result() const;

  // Returns the longest delivery gaps since the previous call, or nullopt if there is no probe.
  // Thread-safe.
  std::optional<probe::Gaps> take_gaps();

  // Checks the probe results against the plan's limits. Returns a description of the violation
  // (lost or unconfirmed messages, or a long delivery gap), or nullopt if there is none. If `count`
  // is Count::final, stops the probes first.
  std::optional<std::string> loss(run::Count count);

  // Stops the probes and returns their final results.
  probe::ProbeResult finish();

 private:
  std::vector<std::unique_ptr<probe::TrafficProbe>> probes_;  // one for each cluster
  std::optional<probe::ProbeResult> final_;
  plan::Probe settings_;
};

}  // namespace commands
