// SPDX-License-Identifier: Apache-2.0
#include "net/login_backoff.h"

#include <algorithm>

namespace net {

namespace {

constexpr int kFreeRejections = 2;
constexpr int kMaxLoginDoublings = 9;

base::nanoseconds delay_after(int rejections) {
  if (rejections <= kFreeRejections) return {};
  return std::chrono::seconds(1 << std::min(rejections - kFreeRejections - 1, kMaxLoginDoublings));
}

}  // namespace

base::Result<void> LoginBackoff::admit(const std::string& login) {
  const std::lock_guard lock(mutex_);
  const auto found = rejections_.find(login);
  if (found == rejections_.end()) return {};
  auto& rejections = found->second;
  const auto now = base::current_clock().now();
  if (now < rejections.due) return rejections.error;
  // Other threads get the last rejection while this attempt is under way.
  rejections.due =
      now + std::min<base::nanoseconds>(delay_after(rejections.count), std::chrono::seconds(1));
  return {};
}

void LoginBackoff::note_rejection(const std::string& login, const base::Error& error) {
  const std::lock_guard lock(mutex_);
  auto& rejections = rejections_.try_emplace(login, Rejections{error}).first->second;
  rejections.error = error;
  rejections.due = base::current_clock().now() + delay_after(++rejections.count);
}

void LoginBackoff::note_acceptance(const std::string& login) {
  const std::lock_guard lock(mutex_);
  rejections_.erase(login);
}

void LoginBackoff::reset() {
  const std::lock_guard lock(mutex_);
  rejections_.clear();
}

LoginBackoff& login_backoff() {
  static LoginBackoff backoff;
  return backoff;
}

}  // namespace net
