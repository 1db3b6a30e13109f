// SPDX-License-Identifier: Apache-2.0
#include "commands/stop_conditions.h"

namespace commands {

namespace {

constexpr auto kStopCheckInterval = std::chrono::milliseconds(250);

}  // namespace

StopConditions::StopConditions(const Settings& settings,
                               base::Clock& clock,
                               std::optional<base::nanoseconds> time_limit,
                               std::function<bool()> has_request)
    : on_signal_(settings.graceful(), [this] { graceful_.request_stop(); }) {
  if (time_limit) deadline_ = clock.now() + *time_limit;
  wait_thread_.emplace([this, &clock, has_request = std::move(has_request), deadline = deadline_](
                           const std::stop_token& stop) {
    while (clock.wait(kStopCheckInterval, stop)) {
      if ((!deadline || clock.now() < *deadline) && !has_request()) continue;
      graceful_.request_stop();
      return;
    }
  });
}

StopConditions::~StopConditions() = default;

}  // namespace commands
