// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <cstdint>
#include <string>
#include <vector>

namespace probe {

// Generates subjects for a stream's messages; for example, "orders.*.new" yields "orders.7.new".
// Every eighth subject matches one of `filters`, so that filtered consumers receive messages too.
class LoadSubjects {
 public:
  explicit LoadSubjects(const base::Json& stream_config,
                        const std::vector<std::string>& filters = {});

  // Returns true if there are no subjects to publish test messages to, because the stream is a
  // mirror, has no subjects configured, or has publish acks disabled.
  bool empty() const { return patterns_.empty(); }

  std::string subject(std::uint64_t number) const;

  // Returns whether message `number` is the only one stored under its subject.
  bool is_unique(std::uint64_t number) const;

 private:
  const std::string& pattern_of(std::uint64_t number) const;

  std::vector<std::string> patterns_;
  std::vector<std::string> filters_;  // filters covered by one of the patterns
  std::uint64_t variety_ = 0;         // distinct tokens per wildcard; 0 means unlimited
  bool is_transformed_ = false;
};

}  // namespace probe
