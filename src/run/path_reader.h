// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/journal.h"

#include <vector>

namespace run {

// Reads the journals of all hops of a run (path.h) as one, including hops that begin later. Like a
// JournalReader, it never delays the writer.
class PathReader {
 public:
  // `journal` is that of any hop.
  explicit PathReader(fs::path journal);

  // Returns the events that were written since the last call, in the order in which they happened.
  base::Result<std::vector<Event>> read();

 private:
  fs::path journal_of_hop(std::size_t number) const;

  fs::path journal_;
  std::vector<JournalReader> hops_;
};

base::Result<std::vector<Event>> load_path(const fs::path& journal);

}  // namespace run
