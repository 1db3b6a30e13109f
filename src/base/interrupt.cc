// SPDX-License-Identifier: Apache-2.0
#include "base/interrupt.h"

#include "base/wait.h"

#include <atomic>
#include <chrono>
#include <csignal>
#include <string>
#include <thread>

#include <fmt/core.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

namespace base {

namespace {

constexpr milliseconds kAcknowledgmentDelay(500);
constexpr std::chrono::seconds kCleanupTime(2);
constexpr std::chrono::seconds kExitTime(3);

// Never blocks: bypasses stdio's locks, and drops the line if stderr is not ready for writing.
void acknowledge(const std::string& text) {
  pollfd errors{STDERR_FILENO, POLLOUT, 0};
  if (::poll(&errors, 1, 0) != 1) return;
  const auto line = fmt::format("natsctl: {}\n", text);
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, line.data(), line.size());
}

}  // namespace

struct Interrupt::State {
  void receive_signals(const std::stop_token& end) {
    for (int signal = 0; ::sigwait(&signals, &signal) == 0 && !end.stop_requested();) {
      if (graceful.request_stop()) {
        after_first = std::jthread([this](const std::stop_token& stop) {
          if (current_clock().wait(kAcknowledgmentDelay, stop) && !is_acknowledged.exchange(true))
            acknowledge(fmt::format("Stopping. {}", kHowToStop));
        });
      } else if (signal != SIGHUP && immediate.request_stop()) {
        is_acknowledged = true;
        after_second = std::jthread([this](const std::stop_token& stop) { enforce_stop(stop); });
      }
    }
  }

  void enforce_stop(const std::stop_token& end) {
    if (!current_clock().wait(kAcknowledgmentDelay, end)) return;
    acknowledge("Cleaning up.");
    if (!current_clock().wait(kCleanupTime - kAcknowledgmentDelay, end)) return;
    cleanup.request_stop();
    if (current_clock().wait(kExitTime, end)) ::_exit(exit_code);
  }

  int exit_code = 0;
  std::stop_source graceful;
  std::stop_source immediate;
  std::stop_source cleanup;
  std::atomic<bool> is_acknowledged = false;
  sigset_t signals{};
  std::jthread after_first;
  std::jthread after_second;
  std::jthread receiver;  // last, so that it is joined first
};

Interrupt::Interrupt(int exit_code) : state_(std::make_unique<State>()) {
  state_->exit_code = exit_code;
  auto& signals = state_->signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);

  // A closed terminal sends SIGHUP, often twice. nohup ignores it.
  struct sigaction hangup{};

  if (::sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN)
    sigaddset(&signals, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  state_->receiver = std::jthread([&state = *state_](const std::stop_token& end) {
    // Block SIGPIPE, because Ctrl-C may also have killed the process that reads stderr.
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    state.receive_signals(end);
  });
}

Interrupt::Interrupt() : state_(std::make_unique<State>()) {}

void Interrupt::request_stop() {
  if (!state_->graceful.request_stop() && !state_->immediate.request_stop())
    state_->cleanup.request_stop();
}

// The thread blocks in a wait for signals, so the destructor wakes it with one.
Interrupt::~Interrupt() {
  if (!state_->receiver.joinable()) return;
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
