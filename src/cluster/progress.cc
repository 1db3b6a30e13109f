// SPDX-License-Identifier: Apache-2.0
#include "cluster/progress.h"

#include <algorithm>
#include <utility>

namespace cluster {

namespace {

constexpr base::nanoseconds kMinPatience = std::chrono::seconds(3);
// A client that has lost its pull request notices after 30 s by default, and a mirror after 20 s.
constexpr base::nanoseconds kPatienceWithRequests = std::chrono::seconds(35);
constexpr std::chrono::duration<double> kMaxFrequentPeriod{1.25};
constexpr auto kMaxFrequentPause = std::chrono::seconds(12);

}  // namespace

void Progress::add(const Reading& reading) {
  if (!process_) {
    first_seen_ = reading.time;
    began_with_backlog_ = reading.backlog != Backlog::none;
  }
  // A new leader's first report may include the work of the previous one.
  const bool is_same_process = std::exchange(process_, reading.process) == reading.process;
  if (!is_same_process) process_since_ = reading.time;
  const bool has_moved = reading.completed > 0;
  if (has_moved && is_same_process) {
    longest_wait_ = std::max(longest_wait_, waited_here());
    ++moves_;
    completed_ += reading.completed;
    moved_on_ = reading.node;
    moved_after_ = seen_;
    moved_by_ = reading.time;
  }

  seen_ = reading.time;
  backlog_ = reading.backlog;
  if (has_moved || backlog_ == Backlog::none) waiting_since_.reset();
  if (backlog_ != Backlog::none) waiting_since_ = waiting_since_.value_or(seen_);
}

base::nanoseconds Progress::waited_here() const {
  return std::min<base::nanoseconds>(waited(), seen_ - process_since_);
}

// The end of a wait that began before the first reading does not show how long a job takes.
bool Progress::is_active() const {
  return is_assumed_active_ ||
         (moves_ > (began_with_backlog_ ? 1 : 0) && longest_wait_ < kMaxClientPause);
}

bool Progress::is_frequent() const {
  return completed_ > 1 && seen_ - moved_by_ <= kMaxFrequentPause &&
         moved_by_ - first_seen_ <= kMaxFrequentPeriod * static_cast<double>(completed_);
}

bool Progress::is_stuck() const {
  const bool needs_request = backlog_ == Backlog::unrequested || backlog_ == Backlog::uncopied;
  return is_active() &&
         waited_here() >= std::clamp(2 * longest_wait_,
                                     needs_request ? kPatienceWithRequests : kMinPatience,
                                     kMaxClientPause);
}

}  // namespace cluster
