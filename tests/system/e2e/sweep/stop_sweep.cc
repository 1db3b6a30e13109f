// SPDX-License-Identifier: Apache-2.0
// Stops an upgrade between two releases of nats-server 2.14 in each way, and asserts that no stream
// rejects its own declaration afterwards (I46): `make test-long SUITE=stops`.
#include "base/text.h"
#include "run/journal.h"
#include "run/next_steps.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

using Words = std::vector<std::string>;

e2e::TestbedOptions two_patch_releases() {
  auto releases = support::Release::installed();
  std::erase_if(releases, [](const auto& one) { return !one.version.starts_with("2.14."); });
  REQUIRE_MESSAGE(releases.size() > 1, "$NATS_SERVERS needs two releases of 2.14");
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = releases.front();
  options.to = releases.back();
  options.jetstream = true;
  // The test of the target would be the same in each of these runs.
  options.accepted = {"defective-release", "target-differs", "target-crashed"};
  return options;
}

// A cluster with an R1 and an R2 stream, which every upgrade scales.
class StopSweep {
 public:
  StopSweep() : testbed_(options_) {
    testbed_.up();
    auto client = connect();
    for (const auto& [name, replicas] : kStreams) {
      client.make_stream(name, replicas, R"({"storage": "memory"})");
      declarations_[name] = client.api("STREAM.INFO." + name)["config"];
      REQUIRE(client.publish_many(name + ".new", kMessages, 100) == kMessages);
    }
  }

  // Pauses one run again and again: at the first step that it has not done or been paused at.
  void pause_at_each_step(const std::function<void(e2e::NatsctlProcess&)>& stop) {
    std::set<std::string> tried;
    auto command = upgrade();
    for (std::string step = "cluster/stage-release"; !step.empty(); command = {"resume"}) {
      tried.insert(step);
      const auto result = run_and_stop(command, step, stop);
      REQUIRE_MESSAGE((result.exit_code == run::kPaused || result.exit_code == 0), result.text);
      step.clear();
      const auto now = state();
      for (const auto* left : now.remaining_steps()) {
        if (step.empty() && !tried.contains(left->id)) step = left->id;
      }
    }
    if (state().phase != run::Phase::finished) run_to_end({"resume"}, 0);
    check_versions(options_.to.version);
  }

  // Ends a new run at each step, and returns the servers to the old release.
  void end_at_each_step(const Words& request) {
    run_to_end(upgrade(), 0);
    const auto steps = e2e::steps_of(testbed_);
    for (const auto& step : steps) {
      roll_back();
      run_and_stop(
          upgrade(), step, [&](auto&) { CHECK(testbed_.natsctl(request).exit_code == 0); });
      CHECK(state().phase == run::Phase::finished);
    }
    roll_back();
  }

  void pause_at_each_deadline() {
    auto command = upgrade();
    for (int seconds = 1; seconds == 1 || state().phase != run::Phase::finished; seconds += 4) {
      command.insert(command.end(), {"--deadline", std::to_string(seconds) + "s"});
      const auto result = testbed_.natsctl(command);
      REQUIRE_MESSAGE((result.exit_code == run::kPaused || result.exit_code == 0), result.text);
      check_nothing_left(result);
      command = {"resume"};
    }
    check_versions(options_.to.version);
  }

  void wait_at_each_approval() {
    auto command = upgrade();
    command.insert(command.end(), {"--approve", "each-node"});
    const auto running = testbed_.start_natsctl(command);
    std::uint64_t answered = 0;
    for (std::size_t done = 1; done < options_.members.size(); ++done) {
      const auto is_asked = [&] {
        const auto events = run::load_journal(testbed_.newest_run() / "journal.jsonl");
        const auto question = events ? run::fold(*events).question : std::nullopt;
        return question && std::exchange(answered, question->seq) != question->seq;
      };
      support::eventually("the run waits for an approval", is_asked, std::chrono::minutes(3));
      check_declarations();
      REQUIRE(testbed_.natsctl({"resume"}).exit_code == 0);
    }
    const auto result = running->wait();
    CHECK(result.exit_code == 0);
    check_nothing_left(result);
  }

  e2e::Testbed& testbed() { return testbed_; }

 private:
  static constexpr int kMessages = 50;
  static inline const std::map<std::string, int> kStreams = {{"CACHE", 1}, {"PAIR", 2}};

  Words upgrade() const { return {"upgrade", "--yes", "--keep-online", "all", testbed_.plan()}; }

  e2e::JetStreamClient connect() const {
    return e2e::JetStreamClient(base::split(testbed_.urls(), ','));
  }

  run::RunState state() const {
    return run::fold(*run::load_journal(testbed_.newest_run() / "journal.jsonl"));
  }

  e2e::CommandOutput run_and_stop(const Words& command,
                                  const std::string& step,
                                  const std::function<void(e2e::NatsctlProcess&)>& stop) {
    MESSAGE(step);
    testbed_.kill_at("suspend step_started " + step);
    const auto running = testbed_.start_natsctl(command);
    testbed_.kill_at("");
    running->wait_until_suspended();
    stop(*running);
    running->signal(SIGCONT);
    const auto result = running->wait();
    check_nothing_left(result);
    return result;
  }

  void run_to_end(const Words& command, int exit_code) {
    const auto result = testbed_.natsctl(command);
    REQUIRE_MESSAGE(result.exit_code == exit_code, result.text);
    check_nothing_left(result);
  }

  void roll_back() {
    if (!run::nodes_to_roll_back(state()).empty()) run_to_end({"rollback", "--yes"}, 0);
    check_versions(options_.from.version);
  }

  void check_versions(const std::string& version) const {
    for (const auto& member : options_.members)
      REQUIRE(testbed_.version(member) == version);
  }

  void check_declarations() const {
    auto client = connect();
    for (const auto& [name, config] : declarations_) {
      CAPTURE(name);
      // On a busy host, the first request through a restarted server can get no response.
      auto response = client.api("STREAM.CREATE." + name, config);
      if (response.is_null()) response = client.api("STREAM.CREATE." + name, config);
      CHECK_MESSAGE(response["config"]["num_replicas"].integer() == kStreams.at(name),
                    response.dump());
      CHECK(client.state(name)["messages"].integer() == kMessages);
    }
  }

  void check_nothing_left(const e2e::CommandOutput& result) const {
    INFO(result.text);
    check_declarations();
    CHECK_FALSE(testbed_.answers("C"));
  }

  const e2e::TestbedOptions options_ = two_patch_releases();
  e2e::Testbed testbed_;
  std::map<std::string, base::Json> declarations_;
};

}  // namespace

TEST_CASE("a request to pause leaves nothing behind") {
  StopSweep sweep;
  sweep.pause_at_each_step(
      [&](auto&) { CHECK(sweep.testbed().natsctl({"pause"}).exit_code == 0); });
}

TEST_CASE("Ctrl-C leaves nothing behind") {
  StopSweep().pause_at_each_step([](e2e::NatsctlProcess& running) { running.signal(SIGINT); });
}

TEST_CASE("a deadline leaves nothing behind") {
  StopSweep().pause_at_each_deadline();
}

TEST_CASE("no stream is scaled while the run waits for an approval") {
  StopSweep().wait_at_each_approval();
}

TEST_CASE("an abort leaves nothing behind") {
  StopSweep().end_at_each_step({"abort"});
}

TEST_CASE("a rollback leaves nothing behind") {
  StopSweep().end_at_each_step({"rollback", "--yes"});
}
