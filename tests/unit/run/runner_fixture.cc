// SPDX-License-Identifier: Apache-2.0
#include "tests/unit/run/runner_fixture.h"

#include "actions/common/server.h"

namespace runner_fixture {

namespace {

constexpr const char* kOld = "1.0";
constexpr const char* kNew = "2.0";

playbook::Step step(const std::string& node,
                    const std::string& action,
                    const std::string& gate = {}) {
  playbook::Step result{.id = playbook::step_id(node, action), .action = action, .node = node};
  if (!gate.empty()) result.gate = playbook::Gate{.name = gate, .conditions = {gate}};
  return result;
}

std::vector<playbook::Step> recovery(const std::string& node) {
  std::vector<playbook::Step> list = {step(node, "revert-release"),
                                      step(node, "restart-node", "node-recovered")};
  for (auto& each : list)
    each.id = "recover/" + each.id;
  return list;
}

}  // namespace

void FakeRecordStore::lease_to(const std::string& host, base::WallTime expires) {
  auto json = document();
  json.set("format", 1);
  json.set("lease",
           base::Json::object({{"run", "another"},
                               {"user", "bob@" + host},
                               {"host", host},
                               {"expires", base::format_time(expires)}}));
  text = json.dump();
}

RunnerFixture::RunnerFixture() : journal_(dir_ / "journal.jsonl") {
  plan.cluster = "demo";
  plan.release.version = kNew;
  plan.nodes.resize(2);
  plan.nodes[0].name = "A";
  plan.nodes[1].name = "B";
  plan.policy.gates.stable_for = std::chrono::seconds(10);
  for (const auto* node : {"A", "B", "C"}) {
    servers[node] = {};
    executors_[node] = std::make_unique<FakeExecutor>(node, servers[node]);
  }
  servers["C"].running = false;
  options.lease = {.self = {.run = "20260101-demo", .host = "here"},
                   .is_alive = [](const std::string&) { return true; }};
  add_actions();
  add_steps();
}

void RunnerFixture::add_third_member() {
  plan.nodes.emplace_back().name = "D";
  executors_["D"] = std::make_unique<FakeExecutor>("D", servers["D"]);
  for (const auto& of_b : std::vector(steps.list)) {
    if (of_b.node == "B")
      steps.list.insert(steps.list.end() - 2,
                        step("D", of_b.action, of_b.gate ? of_b.gate->name : ""));
  }
  steps.recovery["D"] = recovery("D");
}

void RunnerFixture::add_action(const std::string& name, const Test& is_done, const Effect& effect) {
  actions::Action action;
  action.name = name;
  if (is_done) {
    action.probe = [this,
                    is_done](actions::Context& context) -> base::Result<actions::ActionStatus> {
      return is_done(servers[context.step.node]) ? actions::ActionStatus::yes
                                                 : actions::ActionStatus::no;
    };
  }
  action.apply = [this, effect](actions::Context& context) -> actions::StepResult {
    kill_if_due();
    context.add_note("a remark of " + context.step.action);
    if (failing_steps.contains(context.step.id))
      return base::Error(base::ErrorCode::io, "it did not work");
    if (context.step.id == misses_clients_at && !plan.policy.accept.covers("missing-clients")) {
      base::Error error(base::ErrorCode::refused, "clients stay away");
      error.risks = {"missing-clients"};
      return actions::Failure(error, actions::Evidence::clients_missing);
    }
    if (context.step.type().restarts_member() && servers[context.step.node].running)
      TRY(context.run.wait_until_safe_to_stop());
    if (effect) effect(servers[context.step.node]);
    if (++effects_ == killed_after_effect) throw Killed{};
    if (steps_failing_after_effect.contains(context.step.id))
      return base::Error(base::ErrorCode::refused, "unauthorized");
    return {};
  };
  actions_.push_back(std::move(action));
}

void RunnerFixture::add_actions() {
  const auto is_up = [](const Server& server) {
    return server.running && server.version == server.installed;
  };
  const auto start = [](Server& server) {
    server.running = true;
    server.version = server.installed;
    server.is_original = false;
    ++server.starts[server.version];
  };
  const auto stop = [](Server& server) { server.running = false; };
  const auto is_down = [](const Server& server) { return !server.running; };
  add_action("preflight", nullptr, nullptr);
  add_action("run-command", nullptr, nullptr);
  add_action("drain", nullptr, nullptr);
  add_action("step-down", nullptr, nullptr);
  add_action("wait", nullptr, nullptr);
  add_action("verify", nullptr, nullptr);
  add_action("stage-release", nullptr, nullptr);
  add_action("add-temp-node", is_up, start);
  add_action("remove-temp-node", is_down, stop);
  add_action("move-clients", nullptr, [](Server& server) { server.is_original = true; });
  add_action(
      "activate-release",
      [](const Server& server) { return server.installed == kNew; },
      [](Server& server) { server.installed = kNew; });
  add_action(
      "revert-release",
      [](const Server& server) { return server.installed == kOld; },
      [](Server& server) { server.installed = kOld; });
  add_action("restart-node", is_up, start);
}

void RunnerFixture::add_steps() {
  steps.list = {step("", "preflight"),
                step("", "stage-release"),
                step("C", "add-temp-node", "temp-node-joined")};
  for (const auto* node : {"A", "B"}) {
    steps.list.push_back(step(node, "wait", "safe-to-stop"));
    steps.list.push_back(step(node, "move-clients", "clients-drained"));
    steps.list.push_back(step(node, "activate-release"));
    steps.list.push_back(step(node, "restart-node", "node-healthy"));
    steps.recovery[node] = recovery(node);
  }
  steps.list.push_back(step("C", "remove-temp-node", "cluster-healthy"));
  steps.list.push_back(step("", "verify", "cluster-healthy"));
}

gates::GateResult RunnerFixture::wait(const gates::GateRequest& request) {
  kill_if_due();
  const auto& step = request.step;
  const auto& gate = step.gate->name;
  const bool is_of_step =
      gate != "other-nodes-healthy" && (gate != "safe-to-stop" || step.action == "wait");
  const auto place = is_of_step ? step.id : step.id + "/" + gate;
  gates::ConditionResult condition_result;
  condition_result.condition = gate;
  condition_result.node = step.node;
  clock.advance(std::chrono::seconds(2));
  for (const auto& actual : seen.contains(place) ? seen.at(place) : std::vector<std::string>{""}) {
    condition_result.actual = actual;
    request.on_results({condition_result}, gates::main_cause({condition_result}).text);
    clock.advance(std::chrono::milliseconds(500));
  }
  when_waiting(place);
  using End = gates::GateResult::End;
  if (request.stop.stop_requested()) return {End::canceled};
  if (auto reason = request.find_failure ? request.find_failure() : ""; !reason.empty())
    return {.end = End::failed, .failure = std::move(reason)};
  const bool unhealthy = gate == "node-healthy" && servers[step.node].version == unhealthy_release;
  const auto& conditions = step.gate->conditions;
  const bool is_unmet = std::count(conditions.begin(), conditions.end(), unmet_condition) > 0;
  condition_result.node.clear();
  condition_result.actual = gate + " stayed shut";
  if (const auto risk = risky_gates.find(place);
      risk != risky_gates.end() && !plan.policy.accept.covers(risk->second)) {
    condition_result.risks = {risk->second};
    return {End::timed_out, {condition_result}};
  }
  if (!unhealthy && !is_unmet && !failing_gates.contains(place)) return {End::passed};
  return {.end = End::timed_out,
          .results = {condition_result},
          .blames_change = gate == "node-healthy" && !is_only_slow};
}

run::RunnerContext RunnerFixture::view() {
  return {.plan = plan,
          .actions = actions_,
          .executors = executors_,
          .lease_executors = executors_,
          .poller = poller_,
          .clock = clock,
          .wait_at_gate = [this](const gates::GateRequest& request) { return wait(request); },
          .observe =
              [this](const run::RunState&, const std::string& node) {
                using enum actions::ServerState;
                const auto& server = servers[node];
                if (!server.running) return run::Observation{down};
                if (server.version == kNew) return run::Observation{target};
                return run::Observation{server.is_original ? original : previous};
              }};
}

void RunnerFixture::kill_if_due() {
  if (killed_after_record == 0 || records_ != killed_after_record) return;
  killed_after_record = 0;
  throw Killed{};
}

run::Outcome RunnerFixture::upgrade() {
  std::filesystem::remove(journal_);  // of an earlier run
  auto journal = *run::Journal::create(journal_, "20260101-demo", journal_clock_);
  auto context = view();
  run::Runner runner(context, options, journal);
  return *runner.begin(first_event(), found);
}

run::RunStarted RunnerFixture::first_event() const {
  return {.command = "upgrade",
          .arguments = {"upgrade", "plan.yaml"},
          .cluster = plan.cluster,
          .release = plan.release.version,
          .servers = {"A", "B"},
          .temp_node = "C",
          .verified = "every member runs 2.0",
          .steps = steps};
}

run::Outcome RunnerFixture::finish_elsewhere(bool take_over) {
  const support::TempDir home;
  auto journal = *run::Journal::create(home / "journal.jsonl", "20260102-demo", clock);
  run::RunnerOptions theirs;
  theirs.lease = {.self = {.run = journal.run(), .host = "there"}, .take_over = take_over};
  auto started = first_event();
  started.predecessor = run::Leases(plan, executors_, clock, theirs.lease).read()->record;
  std::erase_if(started.steps.list, [&](const auto& one) {
    return one.is_of_member() && servers[one.node].version == kNew;
  });
  auto context = view();
  return *run::Runner(context, theirs, journal).begin(started);
}

run::Outcome RunnerFixture::resume() {
  auto journal = *run::Journal::reopen(journal_, journal_clock_);
  auto context = view();
  run::Runner runner(context, options, journal);
  return *runner.resume();
}

run::Outcome RunnerFixture::handle_request(run::ControlRequest request) {
  auto journal = *run::Journal::reopen(journal_, journal_clock_);
  auto context = view();
  run::Runner runner(context, options, journal);
  return *runner.handle_request(request);
}

std::vector<std::string> RunnerFixture::started_steps() const {
  std::vector<std::string> ids;
  for (const auto& event : events()) {
    if (event.is<run::StepStarted>()) ids.push_back(event.step);
  }
  return ids;
}

}  // namespace runner_fixture
