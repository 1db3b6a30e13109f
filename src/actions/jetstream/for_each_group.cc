// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/for_each_group.h"

#include "base/workers.h"
#include "cluster/io/jetstream_api.h"

#include <algorithm>
#include <atomic>
#include <set>

#include <fmt/format.h>

namespace actions {

namespace {

// Each account needs its own connection, so the number of workers is capped if there are many.
std::size_t count_workers(const Groups& groups, Concurrency concurrency) {
  std::set<std::string_view> accounts;
  for (const auto* group : groups)
    accounts.insert(group->account);
  const auto wanted = static_cast<std::size_t>(concurrency);
  const auto limit = cluster::max_concurrent_accounts();
  return accounts.size() > limit ? std::min(wanted, limit) : wanted;
}

}  // namespace

base::Result<void> for_each_group(
    const Context& context,
    const std::string& activity,
    const Groups& groups,
    Concurrency concurrency,
    const std::function<base::Result<void>(const cluster::RaftGroupView&)>& work) {
  constexpr auto kCountInterval = std::chrono::milliseconds(20);
  std::atomic<bool> has_failed = false;
  std::atomic<bool> is_incomplete = false;
  base::Result<void> result;  // written by the first thread that fails
  std::atomic<std::size_t> done = 0;
  const auto count = [&] {
    return fmt::format("{}: {} of {}", activity, done.load(), groups.size());
  };

  const auto& report = base::wait_context().on_progress;
  const base::Workers workers(
      groups.size(), count_workers(groups, concurrency), [&](std::size_t at) {
        const base::ProgressScope scope([&](const auto& text) { report(count() + "; " + text); });
        if (has_failed || context.stop.stop_requested()) {
          is_incomplete = true;
        } else if (auto worked = work(*groups[at]); !worked && !has_failed.exchange(true)) {
          result = std::move(worked);
        }
      });

  base::Wait wait{.interval = kCountInterval};
  TRY(context.wait_until(wait, [&] {
    done = workers.done();
    wait.progress = count();
    return done == groups.size();
  }));
  if (result && is_incomplete) return base::Error(base::ErrorCode::canceled, "stopped on request");
  return result;
}

}  // namespace actions
