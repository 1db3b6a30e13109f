// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace controller {

// The requests to evict members, by the UID of the Pod. An evictor repeats its request until it is admitted,
// so one that is not repeated has been given up.
//
// Each Pod has a budget of time in which its eviction is held up and prepared. Afterwards it is admitted, so
// that no drain hangs (I27). The budget returns after six times its length, which also bounds the help that
// forged requests can cause.
//
// Thread-safe.
class Evictions {
 public:
  // kubectl repeats after 5 s, the Cluster Autoscaler after 10 s, and Cluster API after 20 s.
  static constexpr auto kMaxSilence = std::chrono::seconds(30);

  explicit Evictions(base::nanoseconds budget) : budget_(budget) {}

  // Returns whether the request is admitted.
  bool request(const std::string& uid, base::Time now);

  // Admits the eviction of this Pod, and no longer that of another. Empty: of none.
  void admit(const std::string& uid);

  // Returns the share of its budget that a Pod has used; nothing if no eviction waits for it.
  std::optional<double> waiting(const std::string& uid, base::Time now) const;

  // Returns true once, after the budget of this Pod has run out.
  bool take_timeout(const std::string& uid);

 private:
  struct Requests {
    base::Time first;
    base::Time last;
    base::nanoseconds held{};
    bool is_timeout_taken = false;
  };

  const base::nanoseconds budget_;
  mutable std::mutex mutex_;  // protects all that follows
  std::map<std::string, Requests> requests_;
  std::string admitted_;
};

}  // namespace controller
