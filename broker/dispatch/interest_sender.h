// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/worker.h"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

// Sends interest to one connection. Changes arrive on any worker and are buffered until the
// connection's worker sends them in one batch. Routes, gateways and leaf nodes derive from this
// class: they define which interest is sent, and its format.
//
// A message must not overtake the interest that its reply depends on: sessions therefore call
// flush() before they pass a message to their connection.
//
// Threads: flush_soon() is thread-safe, the buffer is guarded by mutex_; everything else is loop
// thread only.
namespace broker {

class InterestSender : public std::enable_shared_from_this<InterestSender> {
 public:
  using SendFunction = std::function<void(std::string_view lines)>;

  bool flush();  // false: there was nothing to send

 protected:
  InterestSender(Worker& worker, SendFunction send) : worker_(worker), send_(std::move(send)) {}

  ~InterestSender() = default;

  // Call flush_now() or flush_soon() after adding lines to the buffer.
  bool flush_now();
  void flush_soon();

  void end() { send_ = nullptr; }  // nothing is sent any more

  mutable std::mutex mutex_;
  std::string buffer_;  // guarded by mutex_

 private:
  Worker& worker_;
  SendFunction send_;                   // null after end()
  std::atomic<bool> has_lines_{false};  // the buffer may contain lines
};

}  // namespace broker
