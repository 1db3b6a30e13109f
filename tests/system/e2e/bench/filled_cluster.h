// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "tests/system/e2e/bench/crowd.h"
#include "tests/system/e2e/bench/distant_host.h"
#include "tests/system/e2e/testbed.h"

#include <optional>
#include <string>
#include <vector>

namespace e2e {

struct ClusterSize {
  unsigned servers = 0;
  unsigned streams = 0;  // with three replicas, spread over the accounts
  unsigned consumers = 0;
  unsigned subscriptions = 0;
  unsigned accounts = 0;
  unsigned messages = 0;  // all in the stream kLargeStream
};

// A JetStream cluster with data and idle clients. If `round_trip` is positive, the plan leads to it
// through ssh with that delay.
class FilledCluster {
 public:
  static constexpr const char* kLargeStream = "LARGE";

  FilledCluster(const ClusterSize& size, base::nanoseconds round_trip);

  Testbed& testbed() { return testbed_; }

  const std::vector<std::string>& members() const { return options_.members; }

  const support::Release& first_release() const { return options_.from; }

 private:
  void fill(const ClusterSize& size) const;
  void reach_through_ssh();

  const TestbedOptions options_;
  std::optional<DistantHost> host_;
  Testbed testbed_;
  std::optional<Crowd> crowd_;
};

}  // namespace e2e
