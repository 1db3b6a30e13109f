// SPDX-License-Identifier: Apache-2.0
#include "run/run_state.h"

#include "run/baseline.h"
#include "run/next_steps.h"
#include "run/provisions/demand.h"

#include <doctest/doctest.h>

// Builds the events of a run with two members and a temporary node.
class EventBuilder {
 public:
  EventBuilder() {
    playbook::Steps steps;
    steps.list = {step("cluster/preflight", "preflight", ""),
                  step("C/add", "add-temp-node", "C"),
                  step("A/wait", "wait", "A"),
                  step("A/stop", "move-clients", "A"),
                  step("A/start", "restart-node", "A"),
                  step("B/wait", "wait", "B"),
                  step("B/stop", "move-clients", "B"),
                  step("B/start", "restart-node", "B"),
                  step("C/remove", "remove-temp-node", "C")};
    steps.recovery["A"] = {step("A/recover/start", "restart-node", "A")};
    steps.recovery["B"] = {step("B/recover/start", "restart-node", "B")};
    add_event({.data = run::RunStarted{.cluster = "demo", .playbook = "upgrade", .steps = steps}});
  }

  static playbook::Step step(std::string id, std::string action, std::string node) {
    return {.id = std::move(id), .action = std::move(action), .node = std::move(node)};
  }

  static bool changes(const std::string& action) {
    return action != "preflight" && action != "wait";
  }

  EventBuilder& started(const std::string& id) {
    return add_event(of(run::StepStarted{changes(state_.find(id)->action)}, id));
  }

  EventBuilder& done(const std::string& id) {
    return started(id).add_event(of(run::StepFinished{}, id));
  }

  EventBuilder& failed(const std::string& id) {
    auto event = of(run::StepFailed{}, id);
    event.text = "it did not work";
    return started(id).add_event(event);
  }

  EventBuilder& recovered(const std::string& node, bool worked) {
    return add_event({.node = node, .data = run::RecoveryFinished{.recovered = worked}});
  }

  EventBuilder& add_event(run::Event event) {
    events_.push_back(event);
    state_ = run::fold(events_);
    return *this;
  }

  const run::RunState& state() const { return state_; }

 private:
  run::Event of(run::EventData data, const std::string& id) {
    run::Event event;
    event.data = std::move(data);
    event.step = id;
    const auto* step = state_.find(id);
    if (step != nullptr) event.node = step->node;
    return event;
  }

  std::vector<run::Event> events_;
  run::RunState state_;
};

cluster::NodeBaseline before(const std::string& server_id, int clients) {
  cluster::NodeBaseline result;
  result.server_id = server_id;
  result.clients = clients;
  return result;
}

TEST_SUITE_BEGIN("run: state");

TEST_CASE("a resumed run restores the replica counts again if some were left") {
  for (const bool is_left : {false, true}) {
    playbook::Steps steps;
    steps.list = {EventBuilder::step("cluster/restore", "restore-replicas", ""),
                  EventBuilder::step("cluster/verify", "verify", "")};
    run::ReplicasRecorded replicas;
    if (is_left) replicas.scaled["APP/LOGS"] = {};
    EventBuilder events;
    events.add_event({.data = run::RunStarted{.steps = steps}});
    events.add_event({.data = replicas}).done("cluster/restore");
    CHECK(events.state().attempted_removals.contains("restore-replicas"));
    events.add_event({.data = run::RunResumed{}});
    CHECK(events.state().attempted_removals.empty());
    CHECK(run::demand_of(events.state(), {.next = &steps.list.back()}).extra_replicas.need ==
          run::Need::unwanted);
    CHECK(run::undo_steps(events.state()).size() == (is_left ? 1 : 0));
  }
}

TEST_CASE("a new run has all of its steps remaining") {
  EventBuilder builder;
  CHECK(builder.state().cluster == "demo");
  CHECK(builder.state().remaining_steps().size() == 9);
  CHECK_FALSE(run::changed_the_cluster(builder.state()));
}

TEST_CASE("a finished step is no longer among the remaining steps") {
  EventBuilder builder;
  builder.done("cluster/preflight").done("C/add");
  REQUIRE(builder.state().remaining_steps().size() == 7);
  CHECK(builder.state().remaining_steps().front()->id == "A/wait");
}

TEST_CASE("a node is in progress from its first change until its last step is done") {
  EventBuilder builder;
  builder.done("A/wait");
  CHECK(builder.state().node_in_progress().empty());
  builder.started("A/stop");
  CHECK(builder.state().node_in_progress() == "A");
  builder.done("A/stop");
  CHECK(builder.state().node_in_progress() == "A");
  builder.done("A/start");
  CHECK(builder.state().node_in_progress().empty());
}

TEST_CASE("the temporary node counts as present from the start of its step until it is removed") {
  EventBuilder builder;
  builder.started("C/add");
  CHECK(builder.state().has_temp_node());
  CHECK(run::changed_the_cluster(builder.state()));
  builder.done("C/add").started("C/remove");
  CHECK(builder.state().has_temp_node());
  builder.done("C/remove");
  CHECK_FALSE(builder.state().has_temp_node());
}

TEST_CASE("only the steps of a recovered node are repeated") {
  EventBuilder builder;
  builder.done("A/wait").done("A/stop").done("A/start").done("B/wait").done("B/stop");
  builder.failed("B/start").recovered("B", true);
  CHECK(builder.state().node_in_progress().empty());
  CHECK(builder.state().remaining_steps().size() == 6);  // preflight, two steps of C and three of B
  CHECK(builder.state().has_recovered_node);
}

TEST_CASE("a failed recovery leaves the node in progress") {
  EventBuilder builder;
  builder.done("A/wait").done("A/stop").failed("A/start").recovered("A", false);
  CHECK(builder.state().node_in_progress() == "A");
}

TEST_CASE("a baseline of one node leaves those of the others as they were") {
  EventBuilder builder;
  builder.add_event(
      {.data = run::BaselineRecorded{{{"A", before("A1", 1)}, {"B", before("B1", 3)}}}});
  builder.add_event({.data = run::BaselineRecorded{{{"B", before("B1", 5)}}}});
  CHECK(builder.state().before.at("A").server_id == "A1");
  CHECK(builder.state().before.at("B").clients == 5);
}

TEST_CASE("the remaining steps follow a changed node order") {
  EventBuilder builder;
  builder.add_event({.data = run::OrderChanged{{"B", "A"}}});
  const auto state = builder.state();
  const auto left = state.remaining_steps();
  const auto first = [&](const std::string& node) {
    return std::find_if(
        left.begin(), left.end(), [&](const auto* step) { return step->node == node; });
  };
  CHECK(first("B") < first("A"));
  CHECK(left.size() == state.steps.list.size());
}

TEST_CASE("the JetStream baseline is journaled, with numbers above 2^53") {
  cluster::Baseline baseline;
  baseline["A"] = before("A1", 1);
  baseline["A"].has_jetstream = true;
  baseline["A"].up = std::chrono::hours(1);
  auto& held = baseline[cluster::kWholeCluster].jetstream.emplace();
  held.peers = {{"fjFyEjc1", "A"}, {"44jzkV9D", "B"}};
  held.taken = base::WallTime(std::chrono::hours(500'000));
  held.followed = {"APP/COPY < ORDERS"};
  held.streams["APP/ORDERS"] = {.messages = 3,
                                .first_seq = 1,
                                .last_seq = 18446744073709551615ULL,
                                .last_time = held.taken,
                                .delivered = 2,
                                .storage = cluster::Storage::one_disk,
                                .standalone = "A",
                                .bytes = 120,
                                .first_time = held.taken,
                                .has_expiring_consumer = true,
                                .may_have_dead_letters = true,
                                .removed = 1};
  held.consumers["APP/ORDERS/DUR"] = {
      .ack_floor = 3, .acknowledged = 2, .created = held.taken, .expires = true};
  held.requests = {{"A1", 7}};
  held.has_clients = true;
  baseline["A"].at_stop = held;
  const auto stored = base::Json::parse(run::to_json(baseline).dump());
  REQUIRE(stored);
  CHECK(run::baseline_from_json(*stored) == baseline);
}

TEST_CASE("state recorded at a server stop extends the baseline, and a loss survives a resume") {
  EventBuilder builder;
  builder.add_event(
      {.data = run::BaselineRecorded{{{"A", before("A1", 1)}, {"B", before("B1", 2)}}}});
  builder.add_event(
      {.data = run::BaselineRecorded{{{"A", {.at_stop = cluster::JetStreamBaseline()}}}}});
  builder.add_event(
      {.data = run::RunPaused{{.risks = {"data-lost:APP/ORDERS", "store-not-persistent"}}}});
  builder.add_event({.data = run::RunResumed{}});
  const auto& nodes = builder.state().before;
  CHECK(nodes.at("A").server_id == "A1");
  CHECK(nodes.at("A").lost == std::set<std::string>{"APP/ORDERS"});
  CHECK(nodes.at("B").lost.empty());
}

TEST_CASE("a run that takes over keeps the state before the last stop, as far as the record fits") {
  cluster::JetStreamBaseline held{.requests = {{"A0", 7}}};
  for (int i = 0; i < 5000; ++i)
    held.streams["APP/S" + std::to_string(i)] = {.messages = 1};
  held.streams["Z/ONLY"] = {.messages = 5, .storage = cluster::Storage::one_disk, .leader = "A"};
  held.consumers["Z/ONLY/DUR"] = {.ack_floor = 3};
  const auto stored = to_json(run::RunRecord{.node_in_progress = "A", .at_stop = held});
  CHECK(stored.dump().size() < 200'000);
  const auto record = run::record_from_json(stored);
  REQUIRE(record);

  EventBuilder builder;
  builder.add_event(
      {.data = run::RunStarted{.steps = builder.state().steps, .predecessor = *record}});
  builder.add_event(
      {.data = run::BaselineRecorded{{{"A", before("A1", 1)}, {"B", before("B1", 2)}}}});
  const auto& inherited = builder.state().before.at("A").at_stop;
  REQUIRE(inherited);
  CHECK(inherited->streams.at("Z/ONLY") == held.streams.at("Z/ONLY"));
  CHECK(inherited->consumers == held.consumers);
  CHECK_FALSE(builder.state().before.at("B").at_stop);
  CHECK(run::record_of(builder.state()).at_stop == inherited);  // for the next takeover
}

TEST_SUITE_END();

TEST_SUITE_BEGIN("run: rollback steps");

TEST_CASE("a rollback handles nodes in reverse order") {
  EventBuilder builder;
  builder.done("C/add").done("A/wait").done("A/stop").done("A/start").done("B/wait").done("B/stop");
  CHECK(run::nodes_to_roll_back(builder.state()) == std::vector<std::string>{"B", "A"});
}

TEST_CASE("a resume or an abort never reverts a server that is running the new version") {
  for (int phase = 0; phase <= static_cast<int>(run::NodePhase::rolling_back); ++phase) {
    for (const auto intent : {run::Intent::resume, run::Intent::abort}) {
      const auto move = run::next_move(
          static_cast<run::NodePhase>(phase), {actions::ServerState::target}, intent);
      CHECK((move == run::Move::none || move == run::Move::skip_ahead ||
             move == run::Move::complete));
    }
  }
}

TEST_CASE("an undo never restarts the original server") {
  for (int phase = 0; phase <= static_cast<int>(run::NodePhase::rolling_back); ++phase) {
    for (const auto intent : {run::Intent::recover, run::Intent::abort, run::Intent::roll_back}) {
      const auto move = run::next_move(
          static_cast<run::NodePhase>(phase), {actions::ServerState::original}, intent);
      CHECK((move == run::Move::none || move == run::Move::deactivate));
    }
  }
}

TEST_CASE("an abort starts the new release if the previous one must not open the store") {
  const auto move_with = [](const std::string& blocker) {
    return run::next_move(
        run::NodePhase::restarting, {actions::ServerState::down, blocker}, run::Intent::abort);
  };
  CHECK(move_with("") == run::Move::recover);
  CHECK(move_with("its store has a newer format") == run::Move::complete);
}

TEST_CASE("a rollback skips unchanged nodes") {
  EventBuilder builder;
  builder.done("A/wait").done("A/stop").done("A/start").done("B/wait");
  CHECK(run::nodes_to_roll_back(builder.state()) == std::vector<std::string>{"A"});
}

TEST_CASE("the temporary node is rolled back by its removal, without a gate") {
  EventBuilder builder;
  const auto steps = run::undo_steps(builder.done("C/add").state());
  REQUIRE(steps.size() == 1);
  CHECK(steps[0].action == "remove-temp-node");
  CHECK_FALSE(steps[0].gate);
}

TEST_CASE("a member is rolled back by the playbook's recovery steps") {
  EventBuilder builder;
  CHECK(run::steps_of(run::Move::recover, builder.state(), "A").front().id == "A/recover/start");
}

TEST_SUITE_END();
