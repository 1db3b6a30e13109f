// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "rehearsal/jetstream_contents.h"

#include <cstdint>
#include <string>
#include <vector>

// Derives the configs of sandbox streams from the real ones, and generates subjects for test
// messages. No I/O.
namespace rehearsal {

// Returns the config for recreating a stream or consumer in the sandbox. Drops settings, such as a
// start sequence, that only make sense with the real stream's message history.
base::Json stream_to_create(base::Json config);
base::Json consumer_to_create(base::Json config);

// The subject filters used by a stream's consumers and by the streams that mirror or source it.
struct StreamFilters {
  std::vector<std::string> filters = {};  // all filters, without duplicates
  std::vector<std::string> copied = {};   // mirror and source filters; ">" if unfiltered
};

StreamFilters find_stream_filters(const StreamModel& stream, const std::vector<StreamModel>& all);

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

}  // namespace rehearsal
