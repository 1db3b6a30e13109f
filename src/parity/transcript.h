// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <functional>
#include <string>
#include <vector>

namespace parity {

inline constexpr const char* kTimedOut = "timed out";
inline constexpr const char* kNoLeader = "no leader responded in time";
// Begins the failure of an operation whose stream or consumer the server does not accept.
inline constexpr const char* kRejected = "rejected";

// What one step of an operation has observed.
struct StepResult {
  std::string step;                 // such as "redelivery"
  std::vector<std::string> values;  // one for each message, response or state
  std::string failure = {};         // why the operation ended at this step

  bool operator==(const StepResult&) const = default;
};

using Results = std::vector<StepResult>;

// Collects the results of one run of an operation. After a failure, such as a timeout, only the step
// in progress is recorded, and clients do nothing. An operation therefore needs no error handling.
// Not thread-safe.
class Transcript {
 public:
  // `id` is the name under which the run works, and is removed from the results. `patience` limits
  // each wait.
  Transcript(std::string id, base::nanoseconds patience)
      : id_(std::move(id)), patience_(patience) {}

  const std::string& id() const { return id_; }

  void record(const std::string& step, std::vector<std::string> values);
  void record(const std::string& step, const std::string& value);

  void fail(const std::string& what);  // only the first failure counts

  bool has_failed() const { return !failure_.empty(); }

  // Gives each later wait more time, for an operation that depends on the server's timers.
  void allow(base::nanoseconds more) { patience_ += more; }

  // Returns the end of a wait that begins now, and has to transfer that many bytes.
  base::Time deadline(std::size_t bytes = 0) const;

  // Polls until `is_done` returns true. A timeout is a failure.
  void wait_until(const std::function<bool()>& is_done,
                  base::nanoseconds interval = base::milliseconds(30));

  Results finish();

 private:
  const std::string id_;
  base::nanoseconds patience_;
  Results results_;
  std::string failure_;
};

}  // namespace parity
