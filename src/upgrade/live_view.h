// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/session.h"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

namespace upgrade {

// The progress view that --output selects. Samples the cluster four times a second during its
// lifetime.
//
// Threads: runs its own thread; calls to observers are serialized.
class LiveView {
 public:
  // `session` must outlive this object.
  explicit LiveView(Session& session);
  ~LiveView();
  LiveView(const LiveView&) = delete;
  LiveView& operator=(const LiveView&) = delete;

  run::Observer& observer();

  // Stops sampling.
  void end();

 private:
  class SerializedObserver;
  std::unique_ptr<run::Observer> view_;
  std::unique_ptr<SerializedObserver> serialized_view_;
  std::jthread poll_thread_;
};

// Requests the run to stop: on a signal, at the deadline, or on a control request from another
// process.
//
// Threads: runs its own thread.
class StopConditions {
 public:
  StopConditions(const Settings& settings,
                 base::Clock& clock,
                 std::optional<base::nanoseconds> time_limit,
                 std::function<bool()> has_request);
  ~StopConditions();
  StopConditions(const StopConditions&) = delete;
  StopConditions& operator=(const StopConditions&) = delete;

  // Stops at the first signal, at the deadline or on a control request.
  std::stop_token graceful() const { return graceful_.get_token(); }

  std::optional<base::Time> deadline() const { return deadline_; }

 private:
  std::stop_source graceful_;
  std::optional<base::Time> deadline_;
  std::stop_callback<std::function<void()>> on_signal_;
  std::jthread wait_thread_;
};

}  // namespace upgrade
