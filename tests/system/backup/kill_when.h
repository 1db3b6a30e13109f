// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/eventually.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

namespace backup_test {

// Kills natsctl once `condition` holds. It runs for a moment at a time, so that it cannot finish first.
inline void kill_when(e2e::NatsctlProcess& process, const std::function<bool()>& condition) {
  const auto advance = [&] {
    process.signal(SIGCONT);
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
    process.signal(SIGSTOP);
    return condition();
  };
  support::eventually("natsctl reaches the place to be killed", advance, std::chrono::minutes(3));
  process.signal(SIGKILL);
  process.wait();
}

}  // namespace backup_test
