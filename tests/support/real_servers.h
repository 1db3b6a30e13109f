// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdio>
#include <mutex>

namespace support {

// Says in the output of the test that it depends on a real nats-server, host or container engine.
// These fail occasionally by themselves, so .ci/repeat gives such a test a second chance. Only the
// fixtures that provide them call this.
inline void announce_real_servers() {
  static std::once_flag once;
  std::call_once(once, [] { std::fputs("[uses real servers]\n", stderr); });
}

}  // namespace support
