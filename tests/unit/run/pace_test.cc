// SPDX-License-Identifier: Apache-2.0
#include "run/pace.h"

#include <doctest/doctest.h>

namespace {

// Three servers whose restarts are forecast at 10 s each, and a cleanup of 2 s.
class PacedRun {
 public:
  PacedRun() {
    for (const std::string node : {"A", "B", "C"}) {
      started_.steps.list.push_back({node + "/restart-node", "restart-node", node});
      started_.forecast[node + "/restart-node"] = std::chrono::seconds(10);
    }
    started_.steps.list.push_back({"T/remove-temp-node", "remove-temp-node", "T"});
    started_.forecast["T/remove-temp-node"] = std::chrono::seconds(2);
    add(0, {.data = started_});
  }

  void add(int seconds, run::Event event) {
    event.time = now_ += std::chrono::seconds(seconds);
    events_.push_back(std::move(event));
  }

  void finish(const std::string& node, int seconds) {
    add(seconds, {.step = node + "/restart-node", .node = node, .data = run::StepFinished{}});
    ++done_;
  }

  std::vector<double> seconds_until_each_is_done() const {
    std::vector<const playbook::Step*> remaining;
    for (auto at = done_; at < started_.steps.list.size(); ++at)
      remaining.push_back(&started_.steps.list[at]);
    std::vector<double> seconds;
    for (const auto& turn : run::estimate_turns(remaining, run::expected_durations(events_)))
      seconds.push_back(base::to_seconds(turn.duration));
    return seconds;
  }

 private:
  run::RunStarted started_;
  std::vector<run::Event> events_;
  base::WallTime now_;
  std::size_t done_ = 0;
};

}  // namespace

TEST_SUITE("run: pace") {
  TEST_CASE_FIXTURE(PacedRun, "before the first server, the forecast and the cleanup count") {
    CHECK(seconds_until_each_is_done() == std::vector<double>{12, 22, 32});
  }

  TEST_CASE_FIXTURE(PacedRun, "the slowest server so far sets the pace") {
    finish("A", 60);
    CHECK(seconds_until_each_is_done() == std::vector<double>{62, 122});
    finish("B", 5);
    CHECK(seconds_until_each_is_done() == std::vector<double>{62});
  }

  TEST_CASE_FIXTURE(PacedRun, "a fast server shortens the estimate, and a hold does not count") {
    add(600, {.data = run::HoldEnded{}});
    finish("A", 5);
    CHECK(seconds_until_each_is_done() == std::vector<double>{7, 12});
  }
}
