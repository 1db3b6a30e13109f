// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/temp_dir.h"

#include <chrono>
#include <string>
#include <vector>

#include <sys/types.h>

namespace bench {

// Simulates the monitoring ports of many servers in a separate process. /varz, /connz, /routez and
// /healthz return prepared responses in the format and size of nats-server 2.10, without delay.
// Servers form clusters of `mesh` members with four route connections to each other member. The
// destructor stops the process.
class Monitors {
 public:
  struct ServerShape {
    int count = 3;
    int mesh = 3;
    int clients = 10;                  // clients per server; the first 256 are listed
    std::chrono::milliseconds late{};  // response delay of the first server
  };

  explicit Monitors(const ServerShape& shape);
  ~Monitors();
  Monitors(const Monitors&) = delete;
  Monitors& operator=(const Monitors&) = delete;

  // Returns the path of a plan with all servers as nodes. The file exists as long as this object.
  std::string plan() const { return dir_ / "plan.yaml"; }

 private:
  support::TempDir dir_;
  std::vector<int> ports_;
  std::vector<int> listeners_;
  pid_t process_ = -1;
};

}  // namespace bench
