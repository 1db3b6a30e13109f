// SPDX-License-Identifier: Apache-2.0

// Injects each fault at each step of each operation. Besides the invariants of every scenario, it asserts that
// each command that natsctl suggests works once the fault is gone. A failure prints its scenario.
// SWEEP_STEP=A/restart-node selects one step.
#include "base/environment.h"
#include "base/text.h"
#include "tests/scenario/simulation/scenario.h"

#include <doctest/doctest.h>

namespace {

using simulation::Scenario;
using Lines = std::vector<std::string>;

struct Job {
  std::string setup;
  std::string command;
  std::string goal;         // expectations for when it is complete
  std::string undisturbed;  // further ones if no server has failed
  std::string victim;       // of the faults in steps for the whole cluster
};

const Job kUpgrade{
    "cluster A,B,C jetstream\nstream ORDERS on=A,B,C\nstream SINGLE on=B\nclient orders on=B",
    "natsctl upgrade plan.yaml --yes",
    "expect A,B,C runs 2.14.5\nexpect peers A,B,C",
    "expect A,B,C started 2.14.5\nexpect stream SINGLE on=B",
    "A"};
const Job kReload{
    "cluster A,B,C\nclient orders on=A\nwrite new/common.conf 'max_connections: 100000'",
    "natsctl reload plan.yaml --config new --yes",
    "expect A,B,C loaded 100000",
    "expect A,B,C unrestarted",
    "B"};
const Job kRepair{
    "cluster A,B,C jetstream to=2.14.4\nstream ORDERS on=A,B,C storage=memory truncated=C",
    "natsctl repair plan.yaml --yes --accept repair-without-backup",
    "expect stream ORDERS on=A,B,C",
    "expect untouched",
    "A"};
const Job kReplace{
    "cluster A,B,C,D jetstream to=2.14.4\nstream ORDERS on=A,B,C\nclient orders on=A",
    "natsctl replace A --with D plan.yaml --yes",
    "expect peers B,C,D\nexpect stream ORDERS on=B,C,D",
    "expect A down\nexpect B,C,D unrestarted",
    "A"};

// Returns the commands of the lines such as "To continue: natsctl resume 1".
Lines suggested_commands(const std::string& output) {
  Lines commands;
  for (const auto& line : base::split(output, '\n')) {
    if (const auto at = line.find(" natsctl "); line.starts_with("To ") && at != std::string::npos)
      commands.push_back(line.substr(at + 1));
  }
  return commands;
}

// One run with one fault.
class Trial {
 public:
  Trial(const Job& job, const std::string& step, const std::string& fault)
      : job_(job),
        server_(step.starts_with("cluster/") ? job.victim : step.substr(0, step.find('/'))) {
    play(job.setup);
    for (const auto& event : base::split(base::replace_all(fault, "SERVER", server_), ';'))
      play("at " + step + ": " + event);
    play("$ " + job.command);
  }

  const Scenario::Outcome& last() const { return scenario_.last(); }

  void play(const std::string& lines) {
    INFO(transcript_);
    transcript_ += scenario_.play(lines);
  }

  // Removes the fault, and does what natsctl has suggested.
  void follow(const std::string& command) {
    play(server_ + " recovers\nwait 1m\nanswer y\n$ " + command + "\nexpect exit 0\nexpect T down");
    // What a run names as left over stays on record for the next one (I16).
    if (last().output.find("Additional replicas remain") == std::string::npos)
      play("expect B,C unlocked");
    if (!command.starts_with("natsctl abort") && !command.starts_with("natsctl rollback"))
      play(job_.goal);
  }

 private:
  const Job& job_;
  const std::string server_;
  Scenario scenario_;
  std::string transcript_;
};

Lines steps_of(const Job& job) {
  Scenario scenario;
  scenario.play(job.setup + "\n$ " + job.command + "\nexpect exit 0\n" + job.goal);
  auto steps = scenario.last().steps;
  REQUIRE(steps.size() > 2);
  if (const auto only = base::environment_variable("SWEEP_STEP"); !only.empty()) return {only};
  return steps;
}

void sweep_delays(const Job& job, const std::string& fault = "SERVER stalls 3s;SERVER is-slow 6s") {
  for (const auto& step : steps_of(job))
    Trial(job, step, fault).play("expect exit 0\n" + job.goal + "\n" + job.undisturbed);
}

void sweep_kills(const Job& job) {
  for (const auto& step : steps_of(job)) {
    for (const auto& command :
         {std::string("natsctl resume"), job.command + " --state-dir state/colleague"})
      Trial(job, step, "kill")
          .play("$ " + command + "\nexpect exit 0\n" + job.goal + "\n" + job.undisturbed);
  }
}

void sweep_failures(const Job& job, const std::string& fault) {
  for (const auto& step : steps_of(job)) {
    for (std::size_t choice = 0, count = 1; choice < count; ++choice) {
      Trial trial(job, step, fault);
      const auto commands = suggested_commands(trial.last().output);
      count = commands.size();
      if (trial.last().exit_code == 0) {
        trial.play(job.goal);
      } else if (
          commands.empty()) {  // only a run that has changed nothing may end without a suggestion
        trial.play("expect exit 3\nexpect untouched");
        trial.follow(job.command);
      } else {
        trial.follow(commands[choice]);
      }
    }
  }
}

}  // namespace

#define SWEEP(name, job)                            \
  TEST_CASE(name ": a slow server is waited for") { \
    sweep_delays(job);                              \
  }                                                 \
  TEST_CASE(name ": a killed run is completed") {   \
    sweep_kills(job);                               \
  }                                                 \
  TEST_CASE(name ": a server rejects requests") {   \
    sweep_failures(job, "SERVER rejects");          \
  }                                                 \
  TEST_CASE(name ": a server crashes") {            \
    sweep_failures(job, "SERVER crashes");          \
  }                                                 \
  TEST_CASE(name ": a host is unreachable") {       \
    sweep_failures(job, "SERVER is-unreachable");   \
  }

TEST_SUITE("fault sweep") {
  SWEEP("system: sweep of an upgrade", kUpgrade)

  TEST_CASE("system: sweep of an upgrade: a lagging or recovering server is waited for") {
    auto job = kUpgrade;
    job.setup += "\nedit plan.yaml 'timeout: 10s' 'timeout: 20s'";
    sweep_delays(job,
                 "C falls-behind 8s;publish ORDERS;B recovers-store-in 18s;B catches-up-in 25s");
  }

  SWEEP("system: sweep of a reload", kReload)
  SWEEP("system: sweep of a repair", kRepair)
  SWEEP("system: sweep of a replacement", kReplace)
}
