// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cerrno>
#include <csignal>
#include <ctime>

#include <pthread.h>

namespace net {

// Blocks SIGPIPE on the current thread while in scope, so that writing to a closed pipe or socket
// returns an error instead.
class BlockedPipeSignal {
 public:
  BlockedPipeSignal() {
    sigemptyset(&signal_);
    sigaddset(&signal_, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &signal_, &previous_);
  }

  ~BlockedPipeSignal() {
    const timespec now{};
    while (::sigtimedwait(&signal_, nullptr, &now) < 0 && errno == EINTR) {
    }
    ::pthread_sigmask(SIG_SETMASK, &previous_, nullptr);
  }

  BlockedPipeSignal(const BlockedPipeSignal&) = delete;
  BlockedPipeSignal& operator=(const BlockedPipeSignal&) = delete;

 private:
  sigset_t signal_{};
  sigset_t previous_{};
};

}  // namespace net
