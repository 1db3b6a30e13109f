// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive_input.h"
#include "base/result.h"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace backup {

struct Transfer {
  std::uint64_t bytes = 0;  // an estimate
  std::function<void(const OnProgress&)> run;
  int round = 0;  // a round begins when all transfers of the lower ones have ended
};

// Runs many small transfers at a time, whose duration is mostly latency, but only a few large ones,
// which each take a window of memory. Reports progress such as "backing up: 12 of 300 streams, 1 GiB
// of 8 GiB", and calls `meanwhile` on the calling thread.
//
// After a cancellation or an error of `meanwhile`, stops the transfers and returns that error.
base::Result<void> run_transfers(const std::string& activity,
                                 const std::vector<Transfer>& transfers,
                                 const std::function<base::Result<void>()>& meanwhile = nullptr);

}  // namespace backup
