// SPDX-License-Identifier: Apache-2.0

// Injects each fault at each step of each operation. Besides the invariants of every scenario, it asserts that
// each command that natsctl suggests works once its stated condition holds. A failure prints its scenario.
// SWEEP_STEP=A/restart-node selects one step, and SWEEP_VICTIMS=B one server.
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
    "cluster A,B,C jetstream\nstream ORDERS on=A,B,C\nstream SINGLE on=B\nstream LOGS on=C\n"
    "client orders on=B\npolicy 'jetstream: { keep_online: [SINGLE] }'",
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
const Job kReloadWithJetStream{
    base::replace_all(kReload.setup, "A,B,C", "A,B,C jetstream\nstream ORDERS on=A,B,C"),
    kReload.command,
    kReload.goal,
    kReload.undisturbed,
    kReload.victim};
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

struct Suggestion {
  std::string label;  // "To continue once fixed:"
  std::string command;

  bool has_condition() const {
    return label.find(" once ") != std::string::npos || label.starts_with("To keep waiting") ||
           label.starts_with("To accept");
  }
};

// A long command follows on the next line. The commands that cure a server leave the run unfinished,
// and have scenarios of their own.
std::vector<Suggestion> find_suggestions(const std::string& output) {
  std::vector<Suggestion> found;
  for (const auto& line : base::split(base::replace_all(output, ":\n  ", ": "), '\n')) {
    const auto at = line.find(" natsctl ");
    if (line.starts_with("To ") && !line.starts_with("To restart ") && at != std::string::npos)
      found.push_back({line.substr(0, at), line.substr(at + 1)});
  }
  return found;
}

std::string server_of(const Job& job, const std::string& step) {
  return step.starts_with("cluster/") ? job.victim : step.substr(0, step.find('/'));
}

// One run with one fault.
class Trial {
 public:
  Trial(const Job& job, const std::string& step, const std::string& fault)
      : Trial(job, step, fault, server_of(job, step)) {}

  Trial(const Job& job, const std::string& step, const std::string& fault, std::string victim)
      : job_(job), server_(std::move(victim)) {
    play(job.setup);
    const auto events = base::replace_all(fault, "PEER", server_ == "A" ? "C" : "A");
    for (const auto& event : base::split(base::replace_all(events, "SERVER", server_), ';'))
      play("at " + step + ": " + event);
    play("$ " + job.command);

    INFO(transcript_);
    const bool is_route_cut = !scenario_.world().hosts.at(server_).cut_off_from.empty();
    for (const auto& [name, host] : scenario_.world().hosts) {
      if (name != server_ || is_route_cut)
        CHECK_MESSAGE(last().output.find("✗ " + name) == std::string::npos,
                      "I38: ",
                      name,
                      " is marked as failed");
    }
  }

  const Scenario::Outcome& last() const { return scenario_.last(); }

  void play(const std::string& lines) {
    INFO(transcript_);
    transcript_ += scenario_.play(lines);
  }

  // Checks that the run has not undone the change of another server because of the victim (I38).
  void check_other_servers() {
    INFO(transcript_);
    for (const auto& [name, host] : scenario_.world().hosts) {
      if ((name != server_ || !host.cut_off_from.empty()) && !host.is_temporary)
        CHECK_MESSAGE(std::ssize(host.starts) + host.reloads <= 1, "I38: ", name, " was reverted");
    }
  }

  // Checks that a run that has stopped names the victim (I38), and that a server that has crashed
  // without the change and is running again has not stopped it (I37).
  void check_cause() {
    INFO(transcript_);
    if (last().exit_code == 0) return;
    const auto says = [&](const std::string& text) {
      return last().output.find(server_ + " " + text) != std::string::npos;
    };
    CHECK((says("crashed") || says("is down") || says("cannot reach any other server") ||
           says("has disabled JetStream") ||
           last().output.find(" has no route to ") != std::string::npos ||
           last().output.find("cannot open the sky") != std::string::npos));
    const auto& host = scenario_.world().hosts.at(server_);
    const bool has_crashed_once = host.is_supervised && host.crashing_version.empty();
    if (has_crashed_once && job_.command == kUpgrade.command)
      CHECK(says("crashed (SIGKILL) on 2.14.5"));
  }

  // Checks that natsctl does not take its own lack of access for the fault of a server (I38).
  void check_no_blame() {
    INFO(transcript_);
    for (const auto* blame : {"✗", " is not responding", " did not respond", "miss messages"})
      CHECK_MESSAGE(last().output.find(blame) == std::string::npos, blame);
    check_other_servers();
  }

  // Does what natsctl has suggested, and removes the fault first if that is the condition.
  void follow(const Suggestion& suggestion) {
    const auto& command = suggestion.command;
    // natsctl offers a rollback because the change may cause the crashes. A simulated crash loop
    // depends only on the version, so the rollback of a reload could never end it.
    const bool outlasts_rollback = job_.command != kUpgrade.command &&
                                   command.starts_with("natsctl rollback") &&
                                   !scenario_.world().hosts.at(server_).crashing_version.empty();
    if (suggestion.has_condition() || outlasts_rollback) play(server_ + " recovers\nwait 1m");
    play("answer y\n$ " + command + "\nexpect exit 0");
    // After its remedy, a refused upgrade asks to be run again.
    if (job_.command == kUpgrade.command && command.starts_with("natsctl reload"))
      play("$ " + job_.command + "\nexpect exit 0");
    const auto names = [&](const char* leftover) {
      return !suggestion.has_condition() && last().output.find(leftover) != std::string::npos;
    };
    if (!names("The temporary node T ")) play("expect T down");
    if (names("could not be removed")) return;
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
  // The checks before a stop miss a fault that begins while the server restarts.
  for (const auto& step : scenario.last().steps) {
    if (step.ends_with("/restart-node"))
      steps.push_back(base::replace_all(step, "/restart-node", "/stop"));
  }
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

// Repeats the trial for each command that natsctl suggests.
void try_failure(
    const Job& job,
    const std::string& step,
    const std::string& fault,
    const std::string& victim,
    const std::function<void(Trial&)>& check = [](Trial&) {}) {
  for (std::size_t choice = 0, count = 1; choice < count; ++choice) {
    Trial trial(job, step, fault, victim);
    if (choice == 0) check(trial);
    const auto commands = find_suggestions(trial.last().output);
    count = commands.size();
    if (trial.last().exit_code == 0) {
      trial.play(job.goal);
    } else if (commands.empty()) {
      // Only a run that has changed nothing may end without a suggestion.
      trial.play("expect exit 3\nexpect untouched");
      trial.follow({"To retry once fixed:", job.command});
    } else {
      trial.follow(commands[choice]);
    }
  }
}

void sweep_failures(const Job& job, const std::string& fault) {
  for (const auto& step : steps_of(job))
    try_failure(job, step, fault, server_of(job, step));
}

// natsctl loses its access to all members for a while.
void sweep_loss_of_access(const Job& job) {
  std::vector<std::string> events;
  for (const std::string server : {"A", "B", "C"})
    events.push_back(server + " is-unreachable;after 40s: " + server + " is-reachable");
  for (const auto& step : steps_of(job))
    try_failure(job,
                step,
                base::join(events, ";"),
                server_of(job, step),
                std::mem_fn(&Trial::check_no_blame));
}

// Depending on the step, each server is the current one, a changed one, an untouched one, or the
// meta leader. The servers take turns, beginning with `first`, unless SWEEP_VICTIMS lists them.
void sweep_failures_of_any_server(const Job& job, const std::string& fault, std::size_t first) {
  const auto listed = base::environment_variable("SWEEP_VICTIMS");
  auto turn = first;
  for (const auto& step : steps_of(job)) {
    for (const auto& victim :
         base::split(listed.empty() ? std::string{"ABC"[turn++ % 3]} : listed, ','))
      try_failure(job, step, fault, victim, [](Trial& trial) {
        trial.check_other_servers();
        trial.check_cause();
      });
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
  TEST_CASE(name ": a host is unreachable") {       \
    sweep_failures(job, "SERVER is-unreachable");   \
  }

#define SWEEP_ANY_SERVER(name, job)                                              \
  TEST_CASE(name ": any server crashes") {                                       \
    sweep_failures_of_any_server(job, "SERVER crashes", 0);                      \
  }                                                                              \
  TEST_CASE(name ": any server crashes, and its supervisor starts it") {         \
    sweep_failures_of_any_server(job, "SERVER is-supervised;SERVER crashes", 1); \
  }                                                                              \
  TEST_CASE(name ": any server is in a crash loop") {                            \
    sweep_failures_of_any_server(job, "SERVER crash-loops 4s", 2);               \
  }                                                                              \
  TEST_CASE(name ": any server is isolated") {                                   \
    sweep_failures_of_any_server(job, "SERVER is-isolated", 0);                  \
  }                                                                              \
  TEST_CASE(name ": any server loses one route") {                               \
    sweep_failures_of_any_server(job, "SERVER loses-route PEER", 2);             \
  }                                                                              \
  TEST_CASE(name ": any server disables JetStream") {                            \
    sweep_failures_of_any_server(job, "SERVER disables-jetstream", 1);           \
  }

TEST_SUITE("fault sweep") {
  SWEEP("system: sweep of an upgrade", kUpgrade)
  SWEEP_ANY_SERVER("system: sweep of an upgrade", kUpgrade)

  TEST_CASE("system: sweep of an upgrade: the new version does not start on one server") {
    for (const auto* victim : {"A", "B", "C"})
      try_failure(kUpgrade,
                  "cluster/stage-release",
                  "SERVER cannot-start 2.14.5",
                  victim,
                  [](Trial& trial) {
                    trial.play("expect exit 5");
                    trial.check_other_servers();
                    trial.check_cause();
                  });
  }

  TEST_CASE("system: sweep of an upgrade: the operator restarts a server before its turn") {
    for (const auto* fault : {"SERVER restarts", "SERVER restarts-gracefully"}) {
      for (const auto* step : {"B/wait", "B/step-down", "B/move-clients"})
        Trial(kUpgrade, step, fault).play("expect exit 0\n" + kUpgrade.goal);
    }
  }

  TEST_CASE("system: sweep of an upgrade: a lagging or recovering server is waited for") {
    auto job = kUpgrade;
    job.setup += "\nedit plan.yaml 'timeout: 10s' 'timeout: 20s'";
    sweep_delays(job,
                 "C falls-behind 8s;publish ORDERS;B recovers-store-in 18s;B catches-up-in 25s");
  }

  TEST_CASE("system: sweep of an upgrade: natsctl loses its access") {
    sweep_loss_of_access(kUpgrade);
  }

  TEST_CASE("system: sweep of a reload: natsctl loses its access") {
    sweep_loss_of_access(kReloadWithJetStream);
  }

  SWEEP("system: sweep of a reload", kReload)
  SWEEP_ANY_SERVER("system: sweep of a reload", kReloadWithJetStream)

  SWEEP("system: sweep of a repair", kRepair)
  TEST_CASE("system: a repair survives a server crash at each step") {
    sweep_failures(kRepair, "SERVER crashes");
  }

  SWEEP("system: sweep of a replacement", kReplace)
  TEST_CASE("system: a replacement survives a server crash at each step") {
    sweep_failures(kReplace, "SERVER crashes");
  }
}
