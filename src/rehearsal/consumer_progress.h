// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdint>
#include <string>

namespace rehearsal {

// Determines whether a consumer of the sandbox still works at the end of a rehearsal, from what its
// client has seen. No I/O. Not thread-safe.
class ConsumerProgress {
 public:
  void delivered(std::string ack_subject);

  void confirmed() { has_confirmation_ = true; }  // of any ack

  // Forgets the deliveries and confirmations so far, so that only new ones count as progress.
  void begin_check();

  // The subject for an ack of the latest delivery. Empty if there has been none.
  const std::string& last_ack_subject() const { return last_ack_subject_; }

  // Returns what has not happened since begin_check(), or an empty string if the consumer works. `info`
  // is its CONSUMER.INFO response. A consumer that has never delivered anything is not assessed.
  std::string find_problem(const base::Json& info) const;

 private:
  std::string last_ack_subject_;
  bool has_delivery_ = false;
  bool has_confirmation_ = false;
};

}  // namespace rehearsal
