// SPDX-License-Identifier: Apache-2.0
#include "base/interrupt.h"

#include <csignal>
#include <thread>

#include <pthread.h>

namespace base {

struct Interrupt::State {
  std::stop_source graceful;
  std::stop_source immediate;
  sigset_t signals{};
  std::jthread thread;
};

Interrupt::Interrupt() : state_(std::make_unique<State>()) {
  auto& s = *state_;
  sigemptyset(&s.signals);
  sigaddset(&s.signals, SIGINT);
  sigaddset(&s.signals, SIGTERM);

  // A closed terminal sends SIGHUP, often twice. nohup ignores it.
  struct sigaction hangup {};

  if (::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
    sigaddset(&s.signals, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &s.signals, nullptr);
  s.thread = std::jthread([&s](const std::stop_token& end) {
    while (true) {
      int signal = 0;
      if (sigwait(&s.signals, &signal) != 0) continue;
      if (end.stop_requested()) return;
      if (!s.graceful.request_stop() && signal != SIGHUP) s.immediate.request_stop();
    }
  });
}

// The thread blocks in a wait for signals, so the destructor wakes it with one.
Interrupt::~Interrupt() {
  state_->thread.request_stop();
  pthread_kill(state_->thread.native_handle(), SIGINT);
}

std::stop_token Interrupt::graceful() const {
  return state_->graceful.get_token();
}

std::stop_token Interrupt::immediate() const {
  return state_->immediate.get_token();
}

}  // namespace base
