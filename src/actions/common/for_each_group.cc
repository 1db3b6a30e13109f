// SPDX-License-Identifier: Apache-2.0
#include "actions/common/for_each_group.h"

#include <algorithm>
#include <atomic>
#include <thread>

#include <fmt/format.h>

namespace actions {

base::Result<void> for_each_group(
    const Context& context,
    const std::string& activity,
    const Groups& groups,
    Concurrency concurrency,
    const std::function<base::Result<void>(const cluster::RaftGroupView&)>& work) {
  constexpr auto kCountInterval = std::chrono::milliseconds(20);
  const auto& waits = base::wait_context();
  std::atomic<std::size_t> next = 0;
  std::atomic<std::size_t> done = 0;
  std::atomic<std::size_t> ended = 0;  // threads
  std::atomic<bool> has_failed = false;
  base::Result<void> result;  // written by the first thread that fails
  const auto work_off = [&] {
    const base::WaitScope scope(waits);
    for (auto at = next++; at < groups.size() && !has_failed && !context.stop.stop_requested();
         at = next++) {
      auto worked = work(*groups[at]);
      if (!worked && !has_failed.exchange(true)) result = std::move(worked);
      ++done;
    }
    ++ended;
  };
  std::vector<std::jthread> threads;
  while (threads.size() < std::min(groups.size(), static_cast<std::size_t>(concurrency)))
    threads.emplace_back(work_off);
  base::Wait wait{.interval = kCountInterval};
  TRY(context.wait_until(wait, [&] {
    wait.progress = fmt::format("{}: {} of {}", activity, done.load(), groups.size());
    return ended == threads.size();
  }));
  if (result && done < groups.size())
    return base::Error(base::ErrorCode::canceled, "stopped on request");
  return result;
}

}  // namespace actions
