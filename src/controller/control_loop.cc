// SPDX-License-Identifier: Apache-2.0
#include "controller/control_loop.h"

#include "base/wait.h"
#include "output/console.h"

#include <atomic>

namespace controller {

namespace {

constexpr base::nanoseconds kTickInterval = std::chrono::milliseconds(500);
constexpr base::nanoseconds kElectionInterval = std::chrono::seconds(5);  // of a standby
// After an error, and on a standby, which sees every write of a run.
constexpr base::nanoseconds kMinPassInterval = std::chrono::seconds(3);
constexpr auto kWatchTimeout = std::chrono::minutes(5);

// Sets `has_changed` when a labeled StatefulSet has changed since the last list, and waits for the
// next pass to clear it. If watches fail, this degrades to polling.
void watch_stateful_sets(platform::Kubectl& kubectl, std::atomic<bool>& has_changed) {
  const auto selector = std::string(platform::kControllerLabel) + "=true";
  static_cast<void>(base::wait_until({.interval = kTickInterval}, [&] {
    if (has_changed) return false;
    if (!kubectl.wait_for_change(
            "statefulset", selector, kubectl.list_version("statefulset"), kWatchTimeout))
      base::current_clock().wait(kMinPassInterval, base::wait_context().stop);
    has_changed = true;
    return false;
  }));
}

}  // namespace

void ControlLoop::run(View view) const {
  std::atomic<bool> has_changed = true;
  const base::Thread watch([&](const std::stop_token& stop) {
    const base::WaitScope scope({.stop = stop});
    watch_stateful_sets(kubectl, has_changed);
  });

  const auto& clock = base::current_clock();
  base::Time next_election = {};
  base::Time earliest_pass = {};
  // Returns whether there was a pass.
  const auto tick = [&]() -> base::Result<bool> {
    const bool was_leader = view.is_leader;
    if (was_leader || clock.now() >= next_election) {
      view.is_leader = election == nullptr || TRY(election->update());
      next_election = clock.now() + kElectionInterval;
    }
    if (election != nullptr && view.is_leader != was_leader)
      output::print_line(view.is_leader ? "this replica is now the leader"
                                        : "another replica is now the leader");
    const bool is_due = reconciler.poll() || has_changed;
    if (!evictions.take_new_eviction_flag() && view.is_leader == was_leader &&
        (!is_due || clock.now() < earliest_pass))
      return false;

    view.workloads =
        TRY(reconciler.step(view.is_leader ? Reconciler::Role::leader : Reconciler::Role::standby));
    has_changed = false;
    view.unprepared = reconciler.unprepared();
    view.time = clock.now();
    earliest_pass = view.is_leader ? view.time : view.time + kMinPassInterval;
    return true;
  };

  static_cast<void>(base::wait_until({.interval = kTickInterval}, [&] {
    const int write_errors = reconciler.write_errors();
    const auto has_passed = tick();
    if (has_passed ? !*has_passed : has_passed.error().code == base::ErrorCode::canceled)
      return false;
    if (has_passed && reconciler.write_errors() == write_errors)
      view.last_success = base::wall_now();
    else
      ++view.failed_passes;
    if (const auto published = publish(view); !published)
      output::print_error(published.error().what);
    if (has_passed) return false;
    output::print_error(has_passed.error().what);
    has_changed = true;
    base::current_clock().wait(kMinPassInterval, base::wait_context().stop);
    return false;
  }));
}

}  // namespace controller
