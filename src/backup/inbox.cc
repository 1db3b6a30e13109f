// SPDX-License-Identifier: Apache-2.0
#include "backup/inbox.h"

#include "base/wait.h"

namespace backup {

void Inbox::push(const net::Message& message) {
  const std::lock_guard lock(mutex_);
  if (!is_closed_) messages_.push_back(message);
  arrived_.notify_one();
}

base::Result<net::Message> Inbox::pop(base::nanoseconds timeout) {
  auto& clock = base::current_clock();
  std::unique_lock lock(mutex_);
  clock.wait_on(arrived_, lock, base::wait_context().stop, clock.now() + timeout, [&] {
    return !messages_.empty();
  });
  TRY(base::check_canceled());
  if (messages_.empty())
    return base::Error(base::ErrorCode::timeout,
                       "the server has not responded for " + base::format_duration(timeout));
  auto message = std::move(messages_.front());
  messages_.pop_front();
  return message;
}

void Inbox::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  messages_.clear();
}

base::Result<std::shared_ptr<Inbox>> InboxPool::take(const Connection& connection) {
  std::unique_lock lock(mutex_);
  std::erase_if(idle_, [](const auto& entry) { return entry.first.expired(); });
  if (auto& idle = idle_[connection]; !idle.empty()) {
    auto inbox = std::move(idle.back());
    idle.pop_back();
    return inbox;
  }
  lock.unlock();
  auto inbox = std::make_shared<Inbox>(connection->new_inbox());
  TRY(connection->subscribe(
      inbox->subject(), "", [inbox](const net::Message& message) { inbox->push(message); }));
  return inbox;
}

void InboxPool::give_back(const Connection& connection, std::shared_ptr<Inbox> inbox) {
  const std::lock_guard lock(mutex_);
  idle_[connection].push_back(std::move(inbox));
}

}  // namespace backup
