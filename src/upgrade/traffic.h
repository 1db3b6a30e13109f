// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/traffic_probe.h"
#include "upgrade/session.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace upgrade {

// The traffic probes that are active during a run, one per cluster.
class Traffic {
 public:
  // Connects the probe clients, and fails if they cannot connect. Generates no traffic unless the
  // plan has `probe:`. The probes also use the temporary node if the steps add one that accepts
  // clients.
  static base::Result<std::unique_ptr<Traffic>> start(Session& session,
                                                      const playbook::Steps& steps);

  bool flows() const { return !probes_.empty(); }

  probe::ProbeResult current_result() const;

  // Returns the longest delivery gaps since the previous call, or nullopt if there is no probe.
  // Thread-safe.
  std::optional<probe::Gaps> take_gaps();

  // Returns why the probe results fail the run, if they do: message loss above the plan's limit,
  // excessive delivery gaps, or unconfirmed messages in the final result.
  std::optional<std::string> loss(run::Count count);

  // Stops the probes and returns their final results.
  probe::ProbeResult finish();

 private:
  std::vector<std::unique_ptr<probe::TrafficProbe>> probes_;  // one for each cluster
  std::optional<probe::ProbeResult> final_;
  plan::Probe settings_;
};

}  // namespace upgrade
