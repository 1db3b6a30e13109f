// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/scenario.h"

#include "playbook/step.h"

#include <ctime>
#include <utility>

#include <fmt/format.h>

namespace fault_tests {

namespace {

constexpr std::int64_t kBegin = 1'790'000'000;  // seconds since 1970

// Each node has the route port 6000 plus its position.
int port_of(const std::string& node) {
  return 6000 + node.front() - 'A';
}

}  // namespace

base::WallTime time_at(double second) {
  return base::WallTime(std::chrono::seconds(kBegin)) +
         std::chrono::milliseconds(static_cast<std::int64_t>(second * 1000));
}

Scenario::Scenario() {
  auto& plan = evidence.plan;
  plan.cluster = "demo";
  plan.release.version = "2.0";
  plan.policy.gates = {.stable_for = std::chrono::seconds(1),
                       .timeout = std::chrono::seconds(20),
                       .max_sample_age = std::chrono::seconds(2)};
  for (const auto* name : {"A", "B", "C"})
    plan.nodes.push_back({.name = name, .route = {.host = "127.0.0.1", .port = port_of(name)}});
  plan.temp_node.emplace();
  plan.temp_node->node = {.name = "D", .route = {.host = "127.0.0.1", .port = port_of("D")}};
  plan.temp_node->copy_from = "A";
  for (const auto& node : plan.nodes)
    start(node.name, 0, "1.0");
}

void Scenario::log(const std::string& node, double second, const std::string& text) {
  const auto time = time_at(second);
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  const std::time_t whole = std::chrono::system_clock::to_time_t(seconds);
  std::tm parts{};
  ::localtime_r(&whole, &parts);
  std::string date(19, '\0');
  std::strftime(date.data(), date.size() + 1, "%Y/%m/%d %H:%M:%S", &parts);
  const auto microseconds = std::chrono::duration_cast<std::chrono::microseconds>(time - seconds);
  logs_[node] +=
      fmt::format("[{}] {}.{:06} [INF] {}\n", pids_[node], date, microseconds.count(), text);
}

void Scenario::start(const std::string& node, double second, const std::string& version) {
  pids_[node] = 100 * port_of(node) + pids_[node] % 100 + 1;
  log(node, second, "Starting nats-server");
  log(node, second, "  Version:  " + version);
  log(node, second, "Server is ready");
  int id = 1;
  for (const auto* other : {"A", "B", "C", "D"}) {
    if (other != node)
      log(node,
          second,
          fmt::format("127.0.0.1:{} - rid:{} - Route connection created", port_of(other), ++id));
  }
}

void Scenario::drain(const std::string& node, double second) {
  log(node, second, "Entering lame duck mode, stop accepting new clients");
}

void Scenario::exit(const std::string& node, double second) {
  log(node, second, "Initiating Shutdown...");
  log(node, second, "Server Exiting..");
}

void Scenario::event(run::EventData data, double second, const std::string& step) {
  run::Event event;

  event.time = time_at(second);
  event.run = evidence.runs.back().empty() ? "" : evidence.runs.back().front().run;
  event.step = step;
  event.node = step.substr(0, step.find('/'));
  event.data = std::move(data);
  evidence.runs.back().push_back(std::move(event));
}

void Scenario::begin_run(double second, const std::string& id) {
  playbook::Steps steps;
  for (const auto* node : {"A", "B", "C"}) {
    for (const auto* action : {"move-clients", "activate-release", "restart-node"})
      steps.list.push_back(
          {.id = std::string(node) + "/" + action, .action = action, .node = node});
  }
  evidence.runs.emplace_back();
  event(run::RunStarted{.command = "upgrade", .steps = steps}, second);
  evidence.runs.back().front().run = id;
}

void Scenario::step(const std::string& id, double from, double until) {
  event(run::StepStarted{true}, from, id);
  event(run::StepFinished{}, until, id);
}

void Scenario::upgrade(const std::string& node, double second) {
  drain(node, second + 0.1);
  exit(node, second + 3);
  start(node, second + 4.1, "2.0");
  step(node + "/activate-release", second - 0.2, second - 0.1);
  step(node + "/restart-node", second, second + 6);
}

void Scenario::finish(double second) {
  event(run::RunFinished{{.reason = run::Reason::succeeded}}, second);
}

void Scenario::disturb(verify::Disturbance::Effect effect,
                       const std::string& node,
                       double from,
                       double until) {
  evidence.disturbances.push_back({effect, node, time_at(from), time_at(until)});
}

verify::Invocation& Scenario::exit_natsctl(double second,
                                           run::Reason reason,
                                           const std::string& summary) {
  const bool succeeded = reason == run::Reason::succeeded;
  event(succeeded ? run::EventData(run::RunFinished{{.reason = reason}})
                  : run::RunPaused{{.reason = reason}},
        second);
  const auto& events = evidence.runs.back();
  const auto first = static_cast<std::ptrdiff_t>(std::exchange(earlier_events_, events.size()));
  evidence.invocations.push_back(
      {.events = {events.begin() + first, events.end()},
       .output = "12:00:00  ✗ A  an earlier line\n\n" + summary +
                 (succeeded ? "" : "\nTo continue: natsctl resume first\n"),
       .log = std::exchange(natsctl_log_, {}),
       .exited = time_at(second + 0.1),
       .exit_code = run::exit_code_of(reason)});
  return evidence.invocations.back();
}

void Scenario::decide(double second, const std::string& response) {
  auto time = base::format_time(time_at(second));
  time.pop_back();  // the log has a numeric time zone
  natsctl_log_ +=
      fmt::format("{}+00:00 [7] info decision: response={} evidence=none\n", time, response);
}

void Scenario::outage(const std::string& stream, double from, double until) {
  evidence.availability.outages.push_back({stream, {time_at(from), time_at(until)}});
}

void Scenario::starve_clients(double from, double until) {
  evidence.availability.unobserved.push_back({time_at(from), time_at(until)});
}

std::set<int> Scenario::violated() const {
  auto complete = evidence;
  for (const auto& [node, text] : logs_) {
    const auto processes = verify::read_server_log(node, text);
    complete.processes.insert(complete.processes.end(), processes.begin(), processes.end());
  }
  std::set<int> numbers;
  const auto violations = verify::find_violations(complete);
  for (const auto& invariant : verify::invariants()) {
    if (!findings::with_id(violations, verify::id_of(invariant.number)).empty())
      numbers.insert(invariant.number);
  }
  return numbers;
}

}  // namespace fault_tests
