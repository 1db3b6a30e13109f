// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/for_each_group.h"

#include "tests/support/eventually.h"
#include "tests/support/fake_run.h"

#include <atomic>

#include <doctest/doctest.h>

namespace {

using actions::Concurrency;

struct ManyGroups {
  static constexpr int kCount = 200;

  plan::Plan plan;
  playbook::Step step;
  cluster::Baseline before;
  std::map<std::string, std::unique_ptr<platform::Executor>> executors;
  cluster::Poller poller{base::current_clock()};
  std::stop_source stop;
  std::function<void(const std::string&)> on_progress = [](const std::string&) {};
  cluster::RaftGroupView group;
  std::atomic<int> begun = 0;

  // `work` gets the number of its call, from 1.
  base::Result<void> for_each(Concurrency concurrency,
                              const std::function<base::Result<void>(int)>& work) {
    support::FakeRun run{plan, step};
    const actions::Context context{.plan = plan,
                                   .step = step,
                                   .before = before,
                                   .executors = executors,
                                   .poller = poller,
                                   .clock = base::current_clock(),
                                   .run = run,
                                   .stop = stop.get_token(),
                                   .run_id = "run-1"};
    const base::ProgressScope scope(on_progress);
    return actions::for_each_group(
        context, "working", actions::Groups(kCount, &group), concurrency, [&](const auto&) {
          return work(++begun);
        });
  }
};

}  // namespace

TEST_SUITE("actions: for each group") {
  TEST_CASE_FIXTURE(ManyGroups,
                    "groups are processed up to the concurrency limit, and progress is reported") {
    constexpr int kBound = static_cast<int>(Concurrency::requests);
    std::atomic<bool> is_counted = false;
    on_progress = [&](const std::string& text) {
      if (is_counted || begun < 10 + kBound) return;
      CHECK(begun == 10 + kBound);
      is_counted = text == "working: 10 of 200";
    };
    CHECK(for_each(Concurrency::requests, [&](int call) {
      support::eventually("the progress is reported", [&] { return call <= 10 || is_counted; });
      return base::Result<void>();
    }));
    CHECK(begun == kCount);
  }

  TEST_CASE_FIXTURE(ManyGroups, "the progress of one group is appended to the overall count") {
    std::atomic<bool> is_reported = false;
    on_progress = [&](const std::string& text) {
      if (text == "working: 199 of 200; ORDERS: 5 MiB") is_reported = true;
    };
    CHECK(for_each(Concurrency::transfers, [&](int call) {
      support::eventually("the others are done", [&] {
        base::report_progress("ORDERS: 5 MiB");
        return call > 1 || is_reported;
      });
      return base::Result<void>();
    }));
  }

  TEST_CASE_FIXTURE(ManyGroups, "no more groups are started after an error") {
    const auto result = for_each(Concurrency::transfers, [](int) -> base::Result<void> {
      return base::Error(base::ErrorCode::io, "disk full");
    });
    REQUIRE_FALSE(result);
    CHECK(result.error().what == "disk full");
    CHECK(begun <= static_cast<int>(Concurrency::transfers));
  }

  TEST_CASE_FIXTURE(ManyGroups, "no more groups are started after a stop request") {
    const auto result = for_each(Concurrency::transfers, [&](int) {
      stop.request_stop();
      return base::Result<void>();
    });
    REQUIRE_FALSE(result);
    CHECK(result.error().code == base::ErrorCode::canceled);
    CHECK(begun <= static_cast<int>(Concurrency::transfers));
  }
}
