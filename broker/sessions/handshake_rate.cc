// SPDX-License-Identifier: Apache-2.0
#include "broker/sessions/handshake_rate.h"

#include "broker/log/log.h"

#include <utility>

namespace broker {

namespace {

constexpr base::nanoseconds kSecond = std::chrono::seconds(1);

}  // namespace

bool HandshakeRate::allows(base::Time now) {
  const std::lock_guard lock(mutex_);
  if (now > window_end_) {
    started_ = 0;
    window_end_ = now + kSecond;
  }
  if (started_ < max_per_second_) {
    ++started_;
    return true;
  }
  if (rejected_++ == 0)
    loop_.post([this, remaining = window_end_ - now] {
      timer_.start(remaining, [this] { log_rejected(); });
    });
  return false;
}

void HandshakeRate::log_rejected() {
  std::unique_lock lock(mutex_);
  const std::int64_t rejected = std::exchange(rejected_, 0);
  lock.unlock();
  log::warn("Rejected {} connections due to TLS rate limiting", rejected);
}

}  // namespace broker
