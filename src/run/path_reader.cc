// SPDX-License-Identifier: Apache-2.0
#include "run/path_reader.h"

#include "run/path.h"

#include <algorithm>
#include <iterator>

namespace run {

PathReader::PathReader(fs::path journal) : journal_(std::move(journal)) {
  hops_.emplace_back(journal_of_hop(1));
}

fs::path PathReader::journal_of_hop(std::size_t number) const {
  const auto directory = journal_.parent_path();
  return directory.parent_path() /
         hop_id_of(directory.filename().string(), static_cast<int>(number)) / journal_.filename();
}

base::Result<std::vector<Event>> PathReader::read() {
  // Look for new hops first, so that their events cannot overtake the last ones of an earlier hop.
  std::error_code failure;
  while (fs::exists(journal_of_hop(hops_.size() + 1), failure))
    hops_.emplace_back(journal_of_hop(hops_.size() + 1));

  std::vector<Event> events;
  std::vector<Event> rollbacks;  // hops are rolled back from the last to the first
  for (std::size_t at = 0; at < hops_.size(); ++at) {
    // A hop that could not start is removed again.
    if (at > 0 && !fs::exists(journal_of_hop(at + 1), failure)) continue;
    auto more = TRY(hops_[at].read());
    const auto finished = std::ranges::find_if(more, &Event::is<RunFinished>);
    const auto undone = std::ranges::find_if(finished, more.end(), &Event::is<RequestReceived>);
    events.insert(events.end(), std::move_iterator(more.begin()), std::move_iterator(undone));
    rollbacks.insert(rollbacks.begin(), std::move_iterator(undone), std::move_iterator(more.end()));
  }
  std::ranges::move(rollbacks, std::back_inserter(events));
  return events;
}

base::Result<std::vector<Event>> load_path(const fs::path& journal) {
  return PathReader(journal).read();
}

}  // namespace run
