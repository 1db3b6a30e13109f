// SPDX-License-Identifier: Apache-2.0
#include "output/notifier.h"

#include "base/log.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/download.h"
#include "output/console.h"
#include "output/notification.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace output {

namespace {

constexpr base::milliseconds kNotifierInterval(100);
constexpr base::nanoseconds kMaxPause = std::chrono::seconds(15);
// Drop a notification after this many rejections, so that it does not block the queue.
constexpr int kMaxRejections = 5;

// 408 and 429 are retryable.
bool is_rejection(int status) {
  return status < 500 && status != 408 && status != 429;
}

}  // namespace

Notifier::Notifier(std::string url, const run::fs::path& journal, Timing timing)
    : url_(std::move(url)), timing_(timing), reader_(journal) {
  read_journal();
  waiting_.clear();  // skip events from earlier processes
  thread_ = std::jthread([this](const std::stop_token& stop) { follow(stop); });
}

// Queues notifications for new events. Ignores read errors, which RunView reports.
void Notifier::read_journal() {
  const auto events = reader_.read();
  if (!events) return;
  for (const auto& event : *events) {
    if (const auto json = notification_of(event, state_)) waiting_.push_back(json->dump());
  }
}

// Posts the oldest queued notification. Returns false if it must be retried.
bool Notifier::post_first() {
  const auto status = net::post_json(url_, waiting_.front(), timing_.post);
  if (!status || *status / 100 != 2) {
    if (!status && status.error().code == base::ErrorCode::canceled) return false;
    failure_ = status ? fmt::format("HTTP status {}", *status) : status.error().what;
    base::log::debug("webhook: {}", failure_);
    if (!status || !is_rejection(*status) || ++rejections_ < kMaxRejections) return false;
    ++dropped_;
  }
  waiting_.pop_front();
  rejections_ = 0;
  return true;
}

void Notifier::follow(const std::stop_token& stop) {
  const base::WaitScope scope({.stop = stop});
  const auto& clock = base::current_clock();
  base::Time failed_at;
  base::nanoseconds pause{};
  const auto has_posted_all = [&] {
    const bool is_last_read = is_finishing_;
    read_journal();
    if (is_last_read) pause = std::min(pause, timing_.first_pause);
    if (clock.now() - failed_at < pause) return false;
    while (!waiting_.empty() && post_first())
      pause = {};
    if (waiting_.empty()) return is_last_read;
    failed_at = clock.now();
    pause = std::clamp(2 * pause, timing_.first_pause, kMaxPause);
    return false;
  };
  is_done_ = static_cast<bool>(base::wait_until({.interval = kNotifierInterval}, has_posted_all));
}

base::Result<void> Notifier::finish() {
  is_finishing_ = true;
  const base::ProgressScope scope([has_said = false](const std::string& text) mutable {
    if (!std::exchange(has_said, true)) print_error(text);
  });
  const base::Wait wait{"delivering the remaining webhook notifications; waiting up to " +
                            base::format_duration(timing_.finish),
                        timing_.finish,
                        kNotifierInterval};
  static_cast<void>(base::wait_until(wait, [this] { return is_done_.load(); }));

  thread_.request_stop();
  thread_.join();
  read_journal();

  const auto lost = dropped_ + waiting_.size();
  if (lost == 0) return {};
  return base::Error(base::ErrorCode::io,
                     fmt::format("{} {} not delivered to the webhook: {}",
                                 base::count_of(lost, "notification"),
                                 lost == 1 ? "was" : "were",
                                 failure_));
}

}  // namespace output
