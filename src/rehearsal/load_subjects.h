// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "rehearsal/jetstream_contents.h"

#include <cstdint>
#include <string>
#include <vector>

// Configs and subjects for the streams of a sandbox. Pure.
namespace rehearsal {

// Returns the config with which a stream or consumer is created again: without the parts that
// depend on the original's messages or age, such as a first sequence to copy or to deliver.
base::Json stream_to_create(base::Json config);
base::Json consumer_to_create(base::Json config);

// What the consumers of a stream ask for, and the streams that mirror or source it.
struct Readers {
  std::vector<std::string> filters = {};  // of both kinds, without duplicates
  std::vector<std::string> copied =
      {};  // the filters of these streams; ">" for one that copies all
};

Readers find_readers(const StreamModel& stream, const std::vector<StreamModel>& all);

// Subjects for the generated messages of a stream: "orders.*.new" gives "orders.7.new". Every eighth one
// matches one of the `filters`, so that its reader has something to do.
class LoadSubjects {
 public:
  explicit LoadSubjects(const base::Json& stream_config,
                        const std::vector<std::string>& filters = {});

  // Returns whether nothing can be published: mirrors, streams without subjects, and those that do
  // not confirm messages.
  bool empty() const { return patterns_.empty(); }

  std::string subject(std::uint64_t number) const;

  // Returns whether the stream stores no other message under the subject of this one.
  bool is_unique(std::uint64_t number) const;

 private:
  const std::string& pattern_of(std::uint64_t number) const;

  std::vector<std::string> patterns_;
  std::vector<std::string> filters_;  // those within a pattern
  std::uint64_t variety_ = 0;         // number of different words for each wildcard; 0: unlimited
  bool is_transformed_ = false;
};

}  // namespace rehearsal
