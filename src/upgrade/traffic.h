// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/traffic_probe.h"
#include "upgrade/session.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace upgrade {

// The traffic probes of the plan, one in each cluster, active during a run.
class Traffic {
 public:
  // Connects the probe clients; fails if they cannot connect. Without `probe:` in the plan there is
  // no traffic. The clients use the temporary node if the steps have one that takes clients.
  static base::Result<std::unique_ptr<Traffic>> start(Session& session,
                                                      const playbook::Steps& steps);

  bool flows() const { return !probes_.empty(); }

  probe::ProbeResult current_result() const;

  // Returns the longest gaps since the previous call; nothing without traffic. Thread-safe.
  std::optional<probe::Gaps> take_gaps();

  // Returns why the traffic fails the run: loss above the plan's limit, gaps that are too long,
  // and, in the final result, unconfirmed messages.
  std::optional<std::string> loss(run::Count count);

  // Stops the traffic and returns its ledger.
  probe::ProbeResult finish();

 private:
  std::vector<std::unique_ptr<probe::TrafficProbe>> probes_;  // one for each cluster
  std::optional<probe::ProbeResult> final_;
  plan::Probe settings_;
};

}  // namespace upgrade
