// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace probe {

// What became of the messages that were sent to one type of clients during one step.
struct StepTraffic {
  std::string step;
  std::string client_type;
  std::int64_t sent = 0;  // counted once per receiver; a request and its response are one message
  std::int64_t lost = 0;
  // The longest time from sending a message until it, or a later one, reached its receiver.
  base::nanoseconds unanswered{};

  bool operator==(const StepTraffic&) const = default;
};

// Attributes losses and delays to the steps of a run. Performs no I/O, and stores only the messages
// that have not arrived. Thread-safe.
class StepLedger {
 public:
  // Adds a subscriber, a queue group or a requester, and returns its ID.
  std::size_t add_receiver(const std::string& client_type);

  // Messages belong to the step during which they are sent; those before the first are ignored.
  void begin_step(const std::string& step);

  // The numbers of a receiver must increase. Repeated and unknown arrivals are ignored.
  void sent(std::size_t receiver, std::int64_t number, base::Time now);
  void received(std::size_t receiver, std::int64_t number, base::Time now);

  // Returns whether some receiver still waits for its latest message.
  bool is_waiting() const;

  // Returns the rows by step, then by client type. What has not arrived by `now` is lost.
  std::vector<StepTraffic> result(base::Time now) const;

 private:
  using RowKey = std::pair<std::size_t, std::string>;  // position of the step, client type

  struct Missing {
    base::Time sent;
    std::size_t step = 0;
  };

  struct Receiver {
    std::string client_type;
    std::map<std::int64_t, Missing> missing = {};  // by number
    std::int64_t highest = -1;                     // number that has arrived
  };

  mutable std::mutex mutex_;
  std::vector<std::string> steps_;
  std::vector<Receiver> receivers_;
  std::map<RowKey, StepTraffic> rows_;
};

}  // namespace probe
