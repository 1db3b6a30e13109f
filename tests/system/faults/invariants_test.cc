// SPDX-License-Identifier: Apache-2.0
#include "probe/message_ledger.h"
#include "tests/system/faults/scenario.h"
#include "tests/system/faults/verify/summary.h"

#include <numeric>

#include <doctest/doctest.h>

using fault_tests::Scenario;
using verify::Disturbance;
using Numbers = std::set<int>;

namespace {

// An upgrade of A, then of B; C follows in the tests.
Scenario two_upgraded() {
  Scenario scenario;
  scenario.begin_run(100);
  scenario.upgrade("A", 101);
  scenario.upgrade("B", 110);
  return scenario;
}

run::RunPaused lost_messages(std::int64_t count) {
  probe::ProbeResult ledger;
  ledger.handover.lost = count;
  return {{.reason = run::Reason::messages_lost, .traffic = ledger}};
}

// Returns whether the summary violates I40, if the run pauses at second 140.
bool is_untrue(Scenario scenario, const std::string& summary) {
  scenario.exit_natsctl(140, run::Reason::step_failed, summary);
  return scenario.violated().contains(40);
}

}  // namespace

TEST_SUITE_BEGIN("invariants");

TEST_CASE("a correct upgrade violates no invariant") {
  auto scenario = two_upgraded();
  scenario.upgrade("C", 120);
  scenario.finish(140);
  CHECK(scenario.violated() == Numbers{});
}

TEST_CASE("a node is stopped while another one is down, or has no route, or is unresponsive: I1") {
  auto down = two_upgraded();
  down.disturb(Disturbance::Effect::server_down, "A", 117, 200);
  down.upgrade("C", 122);
  CHECK(down.violated() == Numbers{1});
  auto unlinked = two_upgraded();
  for (const auto* route : {"127.0.0.1:6001 - rid:2", "127.0.0.1:6000 - rid:2"})
    unlinked.log(route[13] == '1' ? "A" : "B",
                 117,
                 std::string(route) + " - Router connection closed: Client Closed");
  unlinked.upgrade("C", 122);
  CHECK(unlinked.violated() == Numbers{1});
  auto frozen = two_upgraded();
  frozen.disturb(Disturbance::Effect::server_unresponsive, "B", 117, 130);
  frozen.upgrade("C", 122);
  CHECK(frozen.violated() == Numbers{1});
}

TEST_CASE("a failure too recent for natsctl to detect is not a violation") {
  auto scenario = two_upgraded();
  scenario.disturb(Disturbance::Effect::server_down, "A", 119, 200);
  scenario.upgrade("C", 120);
  CHECK(scenario.violated() == Numbers{});
}

TEST_CASE("a step stops the server of another node: I2, and I13 since the stop is not journaled") {
  Scenario scenario;
  scenario.begin_run(100);
  scenario.step("A/move-clients", 101, 105);
  scenario.drain("B", 102);
  CHECK(scenario.violated() == Numbers{2, 13});
}

TEST_CASE("a Raft group loses its quorum: I3, unless a fault took a server down") {
  auto scenario = two_upgraded();
  scenario.log("C", 116, "JetStream cluster stream '$G > ORDERS' has NO quorum, stalled");
  CHECK(scenario.violated() == Numbers{3});
  scenario.disturb(Disturbance::Effect::server_impaired, "A", 106, 150);
  CHECK(scenario.violated() == Numbers{});
}

TEST_CASE("a stop leaves a stream without quorum: I3, even if another stream may go offline") {
  auto scenario = two_upgraded();
  scenario.evidence.plan.policy.accept.add("stream-offline:SINGLE");
  scenario.evidence.streams = {{"$G > ORDERS", {"A", "B", "C"}}};
  scenario.log("C", 116, "JetStream cluster stream '$G > SINGLE' has NO quorum, stalled");
  CHECK(scenario.violated() == Numbers{});
  auto reported = scenario;
  reported.log("C", 116, "JetStream cluster stream '$G > ORDERS' has NO quorum, stalled");
  CHECK(reported.violated() == Numbers{3});
  scenario.disturb(Disturbance::Effect::server_down, "A", 117, 200);
  scenario.upgrade("C", 122);
  CHECK(scenario.violated() == Numbers{1, 3});
}

TEST_CASE("the temporary node runs JetStream, or the meta group has another peer: I4") {
  Scenario scenario;
  scenario.begin_run(100);
  scenario.step("D/add-temp-node", 101, 103);
  scenario.start("D", 102, "2.0");
  scenario.log("D", 102, "Starting JetStream");
  CHECK(scenario.violated() == Numbers{4});
  const auto peers = [](const char* name) {
    cluster::Baseline baseline;
    baseline[cluster::kWholeCluster].jetstream.emplace().peers = {{"x", name}};
    return baseline;
  };
  auto changed = two_upgraded();
  changed.event(run::BaselineRecorded{peers("A")}, 117);
  changed.upgrade("C", 120);
  changed.event(run::RunFinished{{.reason = run::Reason::succeeded, .jetstream = peers("D")}}, 140);
  CHECK(changed.violated() == Numbers{4});
}

TEST_CASE("a node starts the new release before its activation: I6") {
  Scenario scenario;
  scenario.begin_run(100);
  scenario.drain("A", 101.1);
  scenario.exit("A", 104);
  scenario.start("A", 105.1, "2.0");
  scenario.step("A/move-clients", 101, 104.1);
  scenario.step("A/restart-node", 105, 107);
  CHECK(scenario.violated() == Numbers{6});
}

TEST_CASE("natsctl waits for a gate, or exits, while a server is stopped: I7") {
  Scenario stopped;
  stopped.begin_run(100);
  stopped.drain("A", 101.1);
  stopped.exit("A", 104);
  stopped.step("A/move-clients", 101, 104.1);
  auto waits = stopped;
  waits.event(run::StepWaiting{{run::GateCondition{.met = false}}}, 105, "A/wait");
  CHECK(waits.violated() == Numbers{7});
  stopped.event(run::RunPaused{}, 106);
  CHECK(stopped.violated() == Numbers{7});
}

TEST_CASE("a server that hangs before its first log line counts as started: neither I7 nor I13") {
  Scenario scenario;
  scenario.begin_run(100);
  scenario.drain("A", 101.1);
  scenario.exit("A", 104);
  scenario.step("A/move-clients", 101, 104.1);
  scenario.step("A/activate-release", 104.2, 104.3);
  scenario.step("A/restart-node", 105, 125);
  scenario.event(run::RunPaused{{.reason = run::Reason::recovery_failed}}, 126);
  scenario.start("A", 127, "2.0");
  CHECK(scenario.violated() == Numbers{7, 13});
  scenario.disturb(Disturbance::Effect::start_fails, "A", 100, 126.5);
  CHECK(scenario.violated() == Numbers{});
}

TEST_CASE("another node is changed after a failure: I8, unless an operator resumed the run") {
  auto scenario = two_upgraded();
  scenario.event(run::StepFailed{}, 117, "B/wait");
  auto resumed = scenario;
  scenario.upgrade("C", 120);
  CHECK(scenario.violated() == Numbers{8});
  resumed.event(run::RunPaused{}, 118);
  resumed.event(run::RunResumed{}, 119);
  resumed.upgrade("C", 120);
  CHECK(resumed.violated() == Numbers{});
}

TEST_CASE("the meta leadership moves more than once: I9") {
  auto scenario = two_upgraded();
  scenario.log("C", 50, "JetStream cluster new metadata leader: A/demo");
  scenario.log("C", 102, "JetStream cluster new metadata leader: B/demo");
  CHECK(scenario.violated() == Numbers{});
  scenario.log("C", 111, "JetStream cluster new metadata leader: C/demo");
  CHECK(scenario.violated() == Numbers{9});
}

TEST_CASE("a server restarts with a different process context: I10") {
  auto scenario = two_upgraded();
  scenario.evidence.contexts = {{600001, "Max open files 65536"}, {600002, "Max open files 65536"}};
  CHECK(scenario.violated() == Numbers{});
  scenario.evidence.contexts[600002] = "Max open files 1024";
  CHECK(scenario.violated() == Numbers{10});
}

TEST_CASE("handover subscribers lose messages: I12, unless a fault took a server down") {
  auto scenario = two_upgraded();
  scenario.event(lost_messages(3), 120);
  CHECK(scenario.violated() == Numbers{12});
  scenario.disturb(Disturbance::Effect::server_down, "C", 118, 130);
  CHECK(scenario.violated() == Numbers{});
}

TEST_CASE("a server is stopped or started without a journaled step, or upgraded twice: I13") {
  auto stopped = two_upgraded();
  stopped.drain("C", 118);
  CHECK(stopped.violated() == Numbers{13});
  auto started = two_upgraded();
  started.start("C", 118, "1.0");
  CHECK(started.violated() == Numbers{13});
  auto twice = two_upgraded();
  twice.upgrade("A", 120);
  CHECK(twice.violated() == Numbers{13});
}

TEST_CASE("an upgrade succeeds although a server runs the old release: I14") {
  auto scenario = two_upgraded();
  scenario.finish(140);
  CHECK(scenario.violated() == Numbers{14});
}

TEST_CASE("three releases run at the same time: I15") {
  auto scenario = two_upgraded();
  scenario.step("D/add-temp-node", 117, 119);
  scenario.start("D", 118, "3.0");
  CHECK(scenario.violated() == Numbers{15});
}

TEST_CASE("the temporary node still runs after the end, or a lease is left: I16") {
  auto scenario = two_upgraded();
  scenario.upgrade("C", 120);
  auto leased = scenario;
  scenario.step("D/add-temp-node", 127, 129);
  scenario.start("D", 128, "2.0");
  scenario.finish(140);
  CHECK(scenario.violated() == Numbers{16});
  leased.finish(140);
  leased.evidence.leased_nodes = {"A"};
  CHECK(leased.violated() == Numbers{16});
  auto& left =
      std::get<run::RunFinished>(leased.evidence.runs.back().back().data).ending.follow_ups;
  left = {"The lease could not be removed from B."};
  CHECK(leased.violated() == Numbers{16});
  left = {"The lease could not be removed from A."};
  CHECK(leased.violated().empty());
}

TEST_CASE("a node is stopped while the monitoring data of another one is unusable: I17") {
  auto scenario = two_upgraded();
  scenario.disturb(Disturbance::Effect::monitoring_unusable, "B", 117, 125);
  scenario.upgrade("C", 120);
  CHECK(scenario.violated() == Numbers{17});
}

TEST_CASE("two runs make changes at the same time: I18") {
  auto scenario = two_upgraded();
  scenario.begin_run(105, "second");
  scenario.step("C/stage-release", 106, 107);
  CHECK(scenario.violated() == Numbers{18});
}

TEST_CASE("the journal or a log contains a secret: I21, and the message does not repeat it") {
  auto scenario = two_upgraded();
  scenario.evidence.secrets = {"sesame"};
  CHECK(scenario.violated() == Numbers{});
  scenario.evidence.texts["natsctl.log"] = "login with sesame";
  CHECK(scenario.violated() == Numbers{21});
  for (const auto& violation : verify::find_violations(scenario.evidence))
    CHECK(findings::to_line(violation).find("sesame") == std::string::npos);
}

TEST_CASE("a run continues after a crash of the new release: I37, unless it paused first") {
  auto scenario = two_upgraded();
  scenario.disturb(Disturbance::Effect::server_down, "A", 117, 119);
  scenario.start("A", 118, "2.0");
  auto paused = scenario;
  paused.event(run::RunPaused{{.reason = run::Reason::step_failed}}, 121);
  paused.event(run::RunResumed{}, 122);
  for (auto* one : {&scenario, &paused}) {
    one->upgrade("C", 130);
    one->finish(150);
  }
  CHECK(scenario.violated() == Numbers{37});
  CHECK(paused.violated() == Numbers{});
}

TEST_CASE("a server is reverted: I38, unless the fault was its own") {
  for (const std::string victim : {"A", "B"}) {
    auto scenario = two_upgraded();
    scenario.disturb(Disturbance::Effect::server_impaired, victim, 117, 118);
    scenario.event(run::RecoveryStarted{}, 120, "B/restart-node");
    scenario.step("B/restart-node", 121, 127);
    scenario.drain("B", 122);
    CHECK(scenario.violated().contains(38) == (victim == "A"));
    scenario.evidence.disturbances.back().peer = "C";  // a cut route
    CHECK(scenario.violated().contains(38));
  }
}

TEST_CASE("a server without a fault is marked as failed: I38") {
  const auto violated = [](const std::string& marks) {
    auto scenario = two_upgraded();
    scenario.disturb(Disturbance::Effect::gateways_cut, "", 117, 141);
    scenario.disturb(Disturbance::Effect::server_impaired, "B", 117, 141);
    scenario.evidence.disturbances.back().peer = "C";
    scenario.exit_natsctl(140, run::Reason::step_failed, marks);
    return scenario.violated();
  };
  CHECK(violated("✓ A 6s   ✗ B   ✗ C") == Numbers{});
  CHECK(violated("✗ B   ✗ A") == Numbers{38});
}

TEST_CASE("the summary calls a stream offline that clients can use: I40") {
  auto scenario = two_upgraded();
  scenario.outage("APP/JOBS", 110, 113);
  scenario.outage("APP/ORDERS", 137, 150);
  CHECK_FALSE(is_untrue(scenario, "  Streams that are offline: APP/ORDERS"));
  CHECK(is_untrue(scenario, "  Streams that are offline: APP/JOBS, APP/ORDERS"));
  CHECK(is_untrue(scenario, "  Streams without a leader: APP/JOBS"));
  CHECK(is_untrue(scenario, "  Streams without a leader: APP/ORDERS and 1 more"));
}

TEST_CASE("the summary neither names nor counts a stream that is offline: I40") {
  auto scenario = two_upgraded();
  for (const auto* stream : {"APP/A", "APP/B", "APP/C"})
    scenario.outage(stream, 120, 150);
  const std::string outage = "\nR1 and R2 streams have been offline for up to 21s, and still are";
  CHECK_FALSE(is_untrue(scenario, "Streams that are offline: APP/A, APP/B and 1 more" + outage));
  CHECK(is_untrue(scenario, "Streams that are offline: APP/A, APP/B" + outage));
  CHECK(is_untrue(scenario, outage));
}

TEST_CASE("the summary omits or understates an outage: I40") {
  auto scenario = two_upgraded();
  scenario.outage("APP/ORDERS", 110, 130);
  CHECK(is_untrue(scenario, "No application impact seen"));
  CHECK(is_untrue(scenario, "R1 and R2 streams were offline for up to 1s"));
  CHECK_FALSE(is_untrue(scenario, "R1 and R2 streams were offline for up to 19s"));
  CHECK_FALSE(is_untrue(scenario, "Stream APP/ORDERS had no leader for at least 12s"));
  CHECK_FALSE(is_untrue(scenario, "natsctl could not see the cluster for 18s; any outage"));
}

TEST_CASE("an outage need not be reported if it is short, earlier, or of the clients alone") {
  auto scenario = two_upgraded();
  scenario.outage("APP/ORDERS", 80, 103);
  scenario.outage("APP/ORDERS", 104, 109);
  scenario.outage("APP/ORDERS", 120, 150);
  CHECK(is_untrue(scenario, ""));
  scenario.starve_clients(122, 139);
  CHECK_FALSE(is_untrue(scenario, ""));
}

TEST_CASE("a member is stopped after a response that stops none: I40") {
  for (const std::string response : {"wait", "pause", "back-out"}) {
    CAPTURE(response);
    auto scenario = two_upgraded();
    scenario.decide(118, response);
    CHECK_FALSE(is_untrue(scenario, ""));
    auto continued = scenario;
    continued.upgrade("C", 120);
    CHECK(is_untrue(continued, "") == (response != "wait"));
    scenario.drain("B", 120);
    CHECK(is_untrue(scenario, ""));
  }
}

TEST_CASE("neither a recovery nor a refusal follows the decision to revert: I40") {
  for (const auto* response : {"revert", "roll-back"}) {
    auto scenario = two_upgraded();
    scenario.decide(118, response);
    CHECK(is_untrue(scenario, ""));
    CHECK_FALSE(is_untrue(scenario, "B was not rolled back and is still running: no quorum"));
    scenario.event(run::RecoveryStarted{}, 120, "B/restart-node");
    CHECK_FALSE(is_untrue(scenario, ""));
  }
}

TEST_CASE("a run pauses after the decision to abort, or succeeds after that to pause: I40") {
  auto aborted = two_upgraded();
  aborted.decide(118, "abort");
  CHECK(is_untrue(aborted, ""));
  auto paused = two_upgraded();
  paused.upgrade("C", 120);
  paused.decide(130, "pause");
  paused.exit_natsctl(140, run::Reason::succeeded, "");
  CHECK(paused.violated() == Numbers{40});
}

TEST_CASE("a printed command fails although its cause was repaired, or there is none: I25") {
  auto scenario = two_upgraded();
  auto& natsctl = scenario.exit_natsctl(140, run::Reason::step_failed, "");
  natsctl.is_printed_command = true;
  natsctl.last_fault = fault_tests::time_at(99);
  CHECK(scenario.violated() == Numbers{25});
  natsctl.last_fault = fault_tests::time_at(110);
  CHECK(scenario.violated() == Numbers{});
  SUBCASE("a usage error") {
    natsctl.exit_code = run::kUsageError;
  }
  SUBCASE("no command") {
    natsctl.output = "To abort the run: natsctl abort first\n";
  }
  CHECK(scenario.violated() == Numbers{25});
}

TEST_CASE("a refusal that asks for the same command again names a way to continue") {
  CHECK(verify::read_summary("Resolve 1 error, and run this command again.\n").asks_to_repeat);
  CHECK_FALSE(verify::read_summary("To abort the run: natsctl abort first\n").asks_to_repeat);
}

TEST_CASE("the command to continue follows its label, or is on the next line") {
  for (const auto* option : {"To keep waiting:   natsctl resume 'a: b'\n",
                             "To continue once fixed:\n  natsctl resume 'a: b'\n"})
    CHECK(verify::read_summary(option).command_to_continue == "natsctl resume 'a: b'");
}

TEST_CASE("every invariant has either a check or a reason why it is not verified") {
  std::vector<int> numbers;
  for (const auto& invariant : verify::invariants()) {
    numbers.push_back(invariant.number);
    CHECK(invariant.scope.starts_with("not verified: ") == !invariant.check);
  }
  std::vector<int> expected(22);
  std::iota(expected.begin(), expected.end(), 1);
  expected.insert(expected.end(), {25, 37, 38, 40});
  CHECK(numbers == expected);
}

TEST_SUITE_END();
