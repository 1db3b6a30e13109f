// SPDX-License-Identifier: Apache-2.0
#include "base/interrupt.h"

#include "base/wait.h"

#include <atomic>
#include <chrono>
#include <csignal>
#include <string>
#include <thread>

#include <fmt/core.h>
#include <pthread.h>
#include <unistd.h>

namespace base {

namespace {

constexpr milliseconds kAcknowledgmentDelay(500);
constexpr std::chrono::seconds kCleanupTime(2);

// Avoids stdio, whose lock another thread may hold.
void acknowledge(const std::string& text) {
  const auto line = fmt::format("natsctl: {}\n", text);
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, line.data(), line.size());
}

}  // namespace

struct Interrupt::State {
  void receive_signals(const std::stop_token& end) {
    for (int signal = 0; ::sigwait(&signals, &signal) == 0 && !end.stop_requested();) {
      if (graceful.request_stop()) {
        after_first = std::jthread([this](const std::stop_token& stop) {
          if (real_clock().wait(kAcknowledgmentDelay, stop) && !is_acknowledged.exchange(true))
            acknowledge(fmt::format("Stopping. {}", kHowToStop));
        });
      } else if (signal != SIGHUP && immediate.request_stop()) {
        is_acknowledged = true;
        after_second = std::jthread([this](const std::stop_token& stop) {
          if (!real_clock().wait(kAcknowledgmentDelay, stop)) return;
          acknowledge("Stopped. Cleaning up.");
          if (real_clock().wait(kCleanupTime - kAcknowledgmentDelay, stop)) cleanup.request_stop();
        });
      }
    }
  }

  std::stop_source graceful;
  std::stop_source immediate;
  std::stop_source cleanup;
  std::atomic<bool> is_acknowledged = false;
  sigset_t signals{};
  std::jthread after_first;
  std::jthread after_second;
  std::jthread receiver;  // last, so that it is joined first
};

Interrupt::Interrupt() : state_(std::make_unique<State>()) {
  auto& signals = state_->signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);

  // A closed terminal sends SIGHUP, often twice. nohup ignores it.
  struct sigaction hangup {};

  if (::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
    sigaddset(&signals, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  state_->receiver = std::jthread([&state = *state_](const std::stop_token& end) {
    // Ctrl-C may have ended the reader of stderr, too. Writing there must not kill natsctl.
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    state.receive_signals(end);
  });
}

// The thread blocks in a wait for signals, so the destructor wakes it with one.
Interrupt::~Interrupt() {
  state_->receiver.request_stop();
  pthread_kill(state_->receiver.native_handle(), SIGINT);
}

std::stop_token Interrupt::graceful() const {
  return state_->graceful.get_token();
}

std::stop_token Interrupt::immediate() const {
  return state_->immediate.get_token();
}

std::stop_token Interrupt::cleanup() const {
  return state_->cleanup.get_token();
}

bool Interrupt::take_acknowledgment() const {
  return state_->graceful.stop_requested() && !state_->is_acknowledged.exchange(true);
}

}  // namespace base
