// SPDX-License-Identifier: Apache-2.0
// Stops an upgrade in each way at each step, and asserts that nothing that it has lent to the cluster
// remains (I46). A failure prints its scenario.
#include "base/text.h"
#include "tests/scenario/simulation/scenario.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using namespace std::chrono_literals;

// PAIR stays scaled from one turn to the next.
constexpr const char* kClusterWithLoans =
    "cluster A,B,C jetstream\nstream CACHE on=B storage=memory\nstream PAIR on=B,C\n"
    "client orders on=B\npolicy 'jetstream: { keep_online: all }'\n";
constexpr const char* kNoExtraReplicas =
    "expect stream CACHE on=B\nexpect stream PAIR replicas=2\n";
constexpr const char* kUpgradeCommand =
    "$ natsctl upgrade plan.yaml --yes --accept defective-release";

class StoppedUpgrade {
 public:
  explicit StoppedUpgrade(const std::string& lines) { play(kClusterWithLoans + lines); }

  const simulation::Scenario::Outcome& last() const { return scenario_.last(); }

  void play(const std::string& lines) {
    INFO(transcript_);
    transcript_ += scenario_.play(lines);
  }

  void expect_nothing_left() { play(std::string(kNoExtraReplicas) + "expect T down"); }

  // A stop that comes during the last step has no effect.
  void expect_clean_pause_and_resume() {
    expect_nothing_left();
    if (last().exit_code != 0) play("expect exit 4\n$ natsctl resume\nexpect exit 0");
    expect_nothing_left();
    play("expect A,B,C started 2.14.5");
  }

 private:
  simulation::Scenario scenario_;
  std::string transcript_;
};

// Calls `check` for an upgrade during each step of which `stop` was executed.
void stop_at_each_step(const std::string& stop,
                       const std::function<void(StoppedUpgrade&)>& check,
                       const std::string& options = {}) {
  const auto steps = StoppedUpgrade(kUpgradeCommand).last().steps;
  REQUIRE(steps.size() > 30);
  for (const auto& step : steps) {
    std::string lines;
    for (const auto& line : base::split(stop, ';'))
      lines += "at " + step + ": " + line + "\n";
    StoppedUpgrade upgrade(lines + kUpgradeCommand + options);
    check(upgrade);
  }
}

}  // namespace

TEST_SUITE("stop sweep") {
  TEST_CASE("system: a request to pause at any step leaves nothing behind") {
    stop_at_each_step("$ natsctl pause", &StoppedUpgrade::expect_clean_pause_and_resume);
  }

  TEST_CASE("system: Ctrl-C at any step leaves nothing behind") {
    stop_at_each_step("ctrl-c", &StoppedUpgrade::expect_clean_pause_and_resume);
  }

  TEST_CASE("system: an abort at any step leaves nothing behind") {
    stop_at_each_step("$ natsctl abort", &StoppedUpgrade::expect_nothing_left);
  }

  TEST_CASE("system: a rollback at any step leaves nothing behind") {
    stop_at_each_step("$ natsctl rollback --yes", &StoppedUpgrade::expect_nothing_left);
  }

  TEST_CASE("system: an abort after kill -9 at any step leaves nothing behind") {
    stop_at_each_step("kill", [](StoppedUpgrade& upgrade) {
      upgrade.play("$ natsctl abort\nexpect exit 0");
      upgrade.expect_nothing_left();
    });
  }

  TEST_CASE("system: a hold from any step on leaves no stream scaled") {
    const auto during_hold = base::replace_all(
        "after 2m: " + std::string(base::trim(kNoExtraReplicas)), "\n", ";after 2m: ");
    stop_at_each_step(
        "write alert '';" + during_hold + ";after 3m: remove alert",
        [](StoppedUpgrade& upgrade) {
          upgrade.play("expect exit 0\nwait 5m");
          upgrade.expect_clean_pause_and_resume();
        },
        " --hold-while 'test -e alert'");
  }

  TEST_CASE("system: a deadline at any time leaves nothing behind") {
    const auto whole = StoppedUpgrade(kUpgradeCommand).last().duration;
    for (auto window = 1s; window < whole + 30s; ++window)
      StoppedUpgrade(fmt::format("{} --deadline {}s", kUpgradeCommand, window.count()))
          .expect_clean_pause_and_resume();
  }
}
