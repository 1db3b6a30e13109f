// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/event_loop.h"

#include <cstddef>

namespace broker {

// Returns free heap memory to the OS after a burst. On its own, malloc releases memory only from
// the top of a heap, so one small live allocation pins everything below it.
//
// Trims when memory use has grown since the last trim, and about every ten seconds regardless. Free
// memory is not measured first, because malloc would block other threads while walking every free
// chunk; that took a second after a client with 400,000 subscriptions. A trim examines only whole
// pages, and a slow trim postpones the next one. Use only on the thread of `loop`, which serves no
// connections.
class HeapTrimmer {
 public:
  explicit HeapTrimmer(EventLoop& loop) : timer_(loop) {}

  void start();

 private:
  void check_usage();

  Timer timer_;
  std::size_t used_after_trim_ = 0;  // memory in use after the last trim
  int checks_ = 0;                   // checks since the last trim
};

}  // namespace broker
