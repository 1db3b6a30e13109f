// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/e2e/testbed.h"

#include <ctime>
#include <map>
#include <string>
#include <thread>
#include <vector>

namespace e2e {

struct ServerCosts {
  double total = 0;       // CPU seconds of all servers
  double monitoring = 0;  // the part for answering monitoring requests
  double peak_mib = 0;    // resident memory of the largest server
};

// Follows the servers of a cluster through their restarts. A server counts the requests to each of its
// monitoring endpoints. Their cost is measured afterwards.
class ServerCostMeter {
 public:
  ServerCostMeter(const Testbed& cluster, std::vector<std::string> nodes);

  // Ends the count, without measuring the cost of monitoring.
  ServerCosts stop();

  // Ends the count, and then sends a series of each request to the first node.
  ServerCosts finish();

 private:
  struct Process {
    clockid_t clock{};
    int own_requests = 0;                // for /varz
    std::map<std::string, double> used;  // requests by endpoint, and "cpu"
  };

  void sample();
  std::map<std::string, double> total() const;

  const Testbed& cluster_;
  const std::vector<std::string> nodes_;
  std::map<std::string, Process> processes_;  // by server ID
  std::map<std::string, double> at_start_;
  double peak_mib_ = 0;
  std::jthread sampler_;
};

}  // namespace e2e
