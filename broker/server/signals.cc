// SPDX-License-Identifier: Apache-2.0
#include "broker/server/signals.h"

#include <csignal>

#include <pthread.h>

namespace broker {
namespace {

// Returns the signal that wakes the thread in sigwait(), so that it can stop.
int wakeup_signal() {
  return SIGRTMIN;
}

sigset_t handled_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2, wakeup_signal()}) {
    sigaddset(&set, number);
  }
  return set;
}

}  // namespace

Signals::Signals(std::function<void(int)> handler) : handler_(std::move(handler)) {
  std::signal(SIGPIPE, SIG_IGN);  // a closed connection is reported as an error of write()
  const sigset_t set = handled_signals();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  thread_ = std::thread([this, set] {
    while (!is_stopping_) {
      int number = 0;
      if (sigwait(&set, &number) == 0 && number != wakeup_signal()) handler_(number);
    }
  });
}

Signals::~Signals() {
  is_stopping_ = true;
  pthread_kill(thread_.native_handle(), wakeup_signal());
  thread_.join();
}

std::string signal_name(int number) {
  switch (number) {
    case SIGINT:
      return "interrupt";
    case SIGTERM:
      return "terminated";
    case SIGHUP:
      return "hangup";
    case SIGUSR1:
      return "user defined signal 1";
    case SIGUSR2:
      return "user defined signal 2";
    default:
      return "signal " + std::to_string(number);
  }
}

}  // namespace broker
