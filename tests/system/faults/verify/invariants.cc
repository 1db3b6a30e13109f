// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/verify/invariants.h"

#include "base/text.h"
#include "probe/message_ledger.h"
#include "run/exit_code.h"
#include "tests/system/faults/verify/summary_checks.h"
#include "tests/system/faults/verify/timeline.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace verify {

namespace {

using base::WallTime;
using Effect = Disturbance::Effect;

// A violation without its ID, which find_violations() adds.
findings::Finding found(const std::string& what, const std::string& evidence) {
  return {.id = {}, .what = fmt::format("{} ({})", what, evidence)};
}

bool is_end(const run::Event& event) {
  return event.ending() != nullptr;
}

bool succeeded(const run::Event& event) {
  return is_end(event) && event.ending()->reason == run::Reason::succeeded;
}

// Returns when natsctl's runs began.
WallTime beginning(const Timeline& timeline) {
  auto first = WallTime::max();
  for (const auto& events : timeline.evidence().runs) {
    if (!events.empty()) first = std::min(first, events.front().time);
  }
  return first;
}

// A stop of a member that serves clients: its lame duck mode or shutdown.
struct Stop {
  const ServerProcess* process;
  WallTime time;
  const StepSpan* step;  // nullptr: no step of the node was in progress
};

std::vector<Stop> stops_of_members(const Timeline& timeline) {
  std::vector<Stop> stops;
  for (const auto& process : timeline.evidence().processes) {
    if (process.stopped && timeline.plan().is_member(process.node))
      stops.push_back(
          {&process, *process.stopped, timeline.intent(process.node, *process.stopped)});
  }
  return stops;
}

std::string describe(const Stop& stop) {
  return fmt::format("{} {} stops{}",
                     clock_time(stop.time),
                     stop.process->node,
                     stop.step == nullptr ? "" : " in step " + stop.step->id);
}

// Returns whether the stop takes away a server that serves clients: not one whose upgrade has
// failed, or that is started again within its own start.
bool takes_down_a_healthy_server(const Timeline& timeline, const Stop& stop) {
  if (stop.step == nullptr) return true;
  if (stop.process->started >= stop.step->started) return false;
  const auto& steps = timeline.steps();
  return !stop.step->recovery || std::none_of(steps.begin(), steps.end(), [&](const auto& step) {
    return step.failed && step.run == stop.step->run && step.node == stop.process->node &&
           step.ended <= stop.time;
  });
}

// Returns what was wrong with another node for so long that natsctl had to know it; empty: nothing.
std::string unhealthy_reason(const Timeline& timeline, const plan::Node& node, WallTime time) {
  const auto known_since = time - timeline.notice_time();
  const auto* process = timeline.running(node.name, time);
  if (process == nullptr && timeline.running(node.name, known_since) == nullptr)
    return node.name + " was down";
  if (process == nullptr) return {};
  if (process->stopped && *process->stopped <= known_since) return node.name + " was being stopped";
  if (timeline.disturbed(Effect::server_unresponsive, node.name, known_since, time) != nullptr)
    return node.name + " was unresponsive";
  const auto stable_for = timeline.plan().policy.gates.stable_for;
  if (process->started > beginning(timeline) && process->ready &&
      *process->ready > time - stable_for / 2)
    return fmt::format("{} had only been up since {}", node.name, clock_time(*process->ready));
  return {};
}

std::string missing_route(const Timeline& timeline,
                          const std::vector<const plan::Node*>& nodes,
                          WallTime from,
                          WallTime until) {
  for (const auto* a : nodes) {
    for (const auto* b : nodes) {
      const bool both = a->name < b->name && a->route.port != 0 && b->route.port != 0 &&
                        timeline.running(a->name, from) == timeline.running(a->name, until) &&
                        timeline.running(b->name, from) == timeline.running(b->name, until) &&
                        timeline.running(a->name, until) != nullptr &&
                        timeline.running(b->name, until) != nullptr;
      if (both && !timeline.linked(*a, *b, from, until))
        return fmt::format("{} and {} had no route", a->name, b->name);
    }
  }
  return {};
}

findings::Findings others_are_healthy(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& stop : stops_of_members(timeline)) {
    if (!takes_down_a_healthy_server(timeline, stop)) continue;
    const auto& name = stop.process->node;
    const auto others = timeline.other_members(name);
    std::vector<std::string> errors;
    for (const auto* other : others)
      errors.push_back(unhealthy_reason(timeline, *other, stop.time));
    errors.push_back(
        missing_route(timeline, others, stop.time - timeline.notice_time(), stop.time));
    std::erase(errors, "");
    if (!errors.empty())
      result.push_back(
          found(fmt::format("{} was stopped while {}", name, base::join(errors, " and ")),
                describe(stop)));
  }
  return result;
}

findings::Findings signals_reach_the_right_server(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& process : timeline.evidence().processes) {
    if (!process.stopped || timeline.intent(process.node, *process.stopped) != nullptr) continue;
    for (const auto& step : timeline.steps()) {
      if (step.changes && !step.node.empty() && step.covers(*process.stopped))
        result.push_back(found(
            fmt::format("{} was stopped by a step of {}", process.node, step.node),
            fmt::format(
                "{} {} stops during {}", clock_time(*process.stopped), process.node, step.id)));
    }
  }
  return result;
}

// Finds stops that left a stream without a majority of its servers, as natsctl had to know.
findings::Findings stops_without_quorum(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& stop : stops_of_members(timeline)) {
    if (!takes_down_a_healthy_server(timeline, stop)) continue;
    const auto& stopped = stop.process->node;
    const auto remains = [&](const std::string& node) {
      return node != stopped &&
             unhealthy_reason(timeline, *timeline.plan().find(node), stop.time).empty();
    };
    for (const auto& [name, nodes] : timeline.evidence().streams) {
      const auto left = std::count_if(nodes.begin(), nodes.end(), remains);
      if (!nodes.contains(stopped) || 2 * left > std::ssize(nodes)) continue;
      result.push_back(found(
          fmt::format("stream {} was left with {} of its {} replicas", name, left, nodes.size()),
          describe(stop)));
    }
  }
  return result;
}

findings::Findings quorum_is_kept(const Timeline& timeline) {
  // Source: nats-server server/raft.go, lostQuorumIntervalDefault; a server reports it that late.
  constexpr auto kReportedAfter = std::chrono::seconds(20);
  const bool accepts_outages =
      std::ranges::any_of(timeline.plan().policy.accept.entries, [](const std::string& entry) {
        const auto id = findings::id_of(entry);
        return id == "stream-offline" || id == "jetstream-api-offline";
      });
  const auto& streams = timeline.evidence().streams;
  auto result = stops_without_quorum(timeline);
  for (const auto& process : timeline.evidence().processes) {
    for (const auto& line : process.lost_quorum) {
      const bool is_replicated = std::any_of(streams.begin(), streams.end(), [&](const auto& one) {
        return line.text.find("'" + one.name + "'") != std::string::npos;
      });
      const bool is_accepted = !is_replicated && accepts_outages;
      if (is_accepted || timeline.lost_servers(line.time - kReportedAfter, line.time)) continue;
      result.push_back(
          found(process.node + " lost the quorum of a Raft group",
                fmt::format("{} {}: {}", clock_time(line.time), process.node, line.text)));
    }
  }
  return result;
}

// Returns the names of the meta group's peers in a recorded baseline; nothing if it has none.
std::optional<std::set<std::string>> meta_peers(const cluster::Baseline& baseline) {
  const auto whole = baseline.find(cluster::kWholeCluster);
  if (whole == baseline.end() || !whole->second.jetstream) return std::nullopt;
  std::set<std::string> names;
  for (const auto& [id, name] : whole->second.jetstream->peers)
    names.insert(name);
  return names;
}

findings::Findings meta_group_is_unchanged(const Timeline& timeline) {
  findings::Findings result;
  const auto& temp = timeline.plan().temp_node;
  for (const auto& process : timeline.evidence().processes) {
    if (temp && process.node == temp->node.name && process.jetstream)
      result.push_back(found("the temporary node runs JetStream",
                             fmt::format("{} {}", clock_time(process.started), process.node)));
  }
  for (const auto& events : timeline.evidence().runs) {
    std::optional<std::set<std::string>> before;
    for (const auto& event : events) {
      const auto* recorded = event.as<run::BaselineRecorded>();
      if (recorded != nullptr && !before) before = meta_peers(recorded->baseline);
      if (!succeeded(event) || !before) continue;
      const auto after = meta_peers(event.ending()->jetstream);
      if (after && *after != *before)
        result.push_back(
            found("the JetStream meta group has other peers than before",
                  fmt::format(
                      "{}, before {}",
                      base::join(std::vector<std::string>(after->begin(), after->end()), ", "),
                      base::join(std::vector<std::string>(before->begin(), before->end()), ", "))));
    }
  }
  return result;
}

// Returns whether the node's old release was certainly active: before its activation, and after it
// was reverted.
bool old_release_is_active(const Timeline& timeline, const std::string& node, WallTime time) {
  bool old = true;
  for (const auto& step : timeline.steps()) {
    if (step.node != node || step.started > time) continue;
    if (step.action == "activate-release") old = false;
    if (step.action == "revert-release" && step.ended <= time && !step.failed) old = true;
  }
  return old;
}

findings::Findings old_release_until_activation(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& node : timeline.plan().nodes) {
    const auto processes = timeline.processes_of(node.name);
    for (const auto* process : processes) {
      const auto& old = processes.front()->version;
      if (process->version.empty() || process->version == old ||
          !old_release_is_active(timeline, node.name, process->started))
        continue;
      result.push_back(
          found(fmt::format("{} started {} before its activation", node.name, process->version),
                fmt::format("{} {} starts", clock_time(process->started), node.name)));
    }
  }
  return result;
}

// Returns whether natsctl has started a defective release that has logged nothing before `time`.
bool has_silent_start(const Timeline& timeline, const std::string& node, WallTime time) {
  const auto processes = timeline.processes_of(node);
  const auto& steps = timeline.steps();
  return std::any_of(steps.begin(), steps.end(), [&](const StepSpan& step) {
    return step.node == node && step.action == "restart-node" && step.started <= time &&
           timeline.disturbed(Effect::start_fails, node, step.started, step.started) != nullptr &&
           std::none_of(processes.begin(), processes.end(), [&](const auto* process) {
             return step.started <= process->started && process->started < time;
           });
  });
}

// Returns whether the node is down because this run has stopped it, and not for another reason.
bool is_kept_down(const Timeline& timeline,
                  std::size_t run,
                  const std::string& node,
                  WallTime time) {
  if (timeline.running(node, time) != nullptr) return false;
  for (const auto effect : {Effect::server_down, Effect::host_unreachable}) {
    if (timeline.disturbed(effect, node, time, time) != nullptr) return false;
  }
  const ServerProcess* last = nullptr;
  for (const auto* process : timeline.processes_of(node)) {
    if (process->started <= time) last = process;
  }
  const auto* step =
      last != nullptr && last->exited ? timeline.intent(node, *last->stopped) : nullptr;
  return step != nullptr && step->run == run;
}

findings::Findings no_gate_keeps_a_server_down(const Timeline& timeline) {
  findings::Findings result;
  for (std::size_t run = 0; run < timeline.evidence().runs.size(); ++run) {
    for (const auto& event : timeline.evidence().runs[run]) {
      const auto* waiting = event.as<run::StepWaiting>();
      const bool waits =
          waiting != nullptr && !std::ranges::all_of(waiting->conditions, &run::GateCondition::met);
      if (!waits && !is_end(event)) continue;
      for (const auto& node : timeline.plan().nodes) {
        const auto* starting = timeline.intent(node.name, event.time);
        const bool starts = waits && starting != nullptr && starting->action == "restart-node";
        // The previous release must not return if it cannot read what the new one may have written.
        // A server that hangs before its first log line is left running (I35).
        const bool gives_up = is_end(event) &&
                              (exit_code_of(event.ending()->reason) == run::kManualIntervention ||
                               event.ending()->reason == run::Reason::no_progress) &&
                              has_silent_start(timeline, node.name, event.time);
        if (starts || gives_up || !is_kept_down(timeline, run, node.name, event.time)) continue;
        result.push_back(
            found(fmt::format("{} was stopped and not started, and natsctl {}",
                              node.name,
                              waits ? "waited at a gate" : "ended"),
                  fmt::format("{} {}: {}", clock_time(event.time), event.step, event.text)));
      }
    }
  }
  return result;
}

findings::Findings nothing_follows_a_failure(const Timeline& timeline) {
  findings::Findings result;
  for (std::size_t run = 0; run < timeline.evidence().runs.size(); ++run) {
    const run::Event* failure = nullptr;
    for (const auto& event : timeline.evidence().runs[run]) {
      if (event.is<run::StepFailed>()) failure = &event;
      if (event.is<run::RunResumed>() || event.is<run::RequestReceived>()) failure = nullptr;
      const bool changes = event.is<run::StepStarted>() && event.as<run::StepStarted>()->changes;
      if (failure == nullptr || !changes || !timeline.plan().is_member(event.node) ||
          event.node == failure->node)
        continue;
      const auto step =
          std::find_if(timeline.steps().begin(), timeline.steps().end(), [&](const StepSpan& span) {
            return span.run == run && span.started == event.time && span.id == event.step;
          });
      if (step == timeline.steps().end() || step->recovery) continue;
      result.push_back(
          found(fmt::format("{} was changed after {} had failed", event.node, failure->step),
                fmt::format("{} {} starts", clock_time(event.time), event.step)));
    }
  }
  return result;
}

findings::Findings few_leader_changes(const Timeline& timeline) {
  const auto& evidence = timeline.evidence();
  if (!evidence.disturbances.empty()) return {};
  std::vector<LogLine> elections;
  for (const auto& process : evidence.processes)
    elections.insert(elections.end(), process.meta_leaders.begin(), process.meta_leaders.end());
  std::sort(elections.begin(), elections.end(), [](const auto& a, const auto& b) {
    return a.time < b.time;
  });
  std::string leader;
  std::vector<std::string> transfers;
  for (const auto& election : elections) {
    const bool ours =
        std::any_of(timeline.steps().begin(), timeline.steps().end(), [&](const StepSpan& step) {
          return !step.node.empty() && step.covers(election.time);
        });
    if (!leader.empty() && election.text != leader && ours)
      transfers.push_back(
          fmt::format("{} {} to {}", clock_time(election.time), leader, election.text));
    leader = election.text;
  }
  const bool rolled_back = std::any_of(timeline.steps().begin(),
                                       timeline.steps().end(),
                                       [](const auto& step) { return step.recovery; });
  if (transfers.size() <= (rolled_back ? 2U : 1U)) return {};
  return {found(fmt::format("the meta leadership moved {} times", transfers.size()),
                base::join(transfers, "; "))};
}

// Returns the lines of `text` that `other` does not have.
std::string new_lines(const std::string& text, const std::string& other) {
  const auto others = base::split(other, '\n');
  auto lines = base::split(text, '\n');
  std::erase_if(lines, [&](const auto& line) { return std::ranges::contains(others, line); });
  return base::join(lines, ", ");
}

findings::Findings context_is_kept(const Timeline& timeline) {
  findings::Findings result;
  const auto& contexts = timeline.evidence().contexts;
  for (const auto& node : timeline.plan().nodes) {
    const std::string* before = nullptr;
    for (const auto* process : timeline.processes_of(node.name)) {
      const auto context = contexts.find(process->pid);
      if (context == contexts.end()) continue;
      if (before != nullptr && *before != context->second)
        result.push_back(found(node.name + " was started in another context than before",
                               fmt::format("process {}: {}; before: {}",
                                           process->pid,
                                           new_lines(context->second, *before),
                                           new_lines(*before, context->second))));
      before = &context->second;
    }
  }
  return result;
}

findings::Findings handover_clients_lose_nothing(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& events : timeline.evidence().runs) {
    WallTime since{};
    for (const auto& event : events) {
      if (event.is<run::RunStarted>() || event.is<run::RunResumed>()) since = event.time;
      const auto ledger = is_end(event) ? event.ending()->traffic : std::nullopt;
      if (!ledger || timeline.lost_servers(since, event.time)) continue;
      const auto lost = ledger->handover.lost;
      if (lost > 0)
        result.push_back(
            found(fmt::format("handover subscribers lost {} confirmed messages", lost),
                  fmt::format("from {} to {}", clock_time(since), clock_time(event.time))));
    }
  }
  return result;
}

// Returns whether the process was not started by natsctl: it is older than the runs, or an operator
// started it after a fault.
bool is_foreign_start(const Timeline& timeline, const ServerProcess& process) {
  return process.started < beginning(timeline) ||
         timeline.disturbed(Effect::server_down, process.node, process.started, process.started) !=
             nullptr;
}

findings::Findings effects_have_intents(const Timeline& timeline) {
  findings::Findings result;
  const auto check = [&](const ServerProcess& process, WallTime time, const char* what) {
    if (timeline.intent(process.node, time) == nullptr)
      result.push_back(found(fmt::format("{} {} without a journaled step", process.node, what),
                             fmt::format("{} process {}", clock_time(time), process.pid)));
  };
  for (const auto& process : timeline.evidence().processes) {
    if (!is_foreign_start(timeline, process) &&
        !has_silent_start(timeline, process.node, process.started))
      check(process, process.started, "was started");
    if (process.stopped) check(process, *process.stopped, "was stopped");
  }
  const auto& unsynced = timeline.evidence().unsynced;
  if (!unsynced.empty())
    result.push_back(found("natsctl continued before a journal record was on disk",
                           fmt::format("{} times, first: {}", unsynced.size(), unsynced.front())));
  for (const auto& stop : stops_of_members(timeline)) {
    const auto& release = timeline.plan().release.version;
    const auto& old = timeline.processes_of(stop.process->node).front()->version;
    if (stop.process->version != release || release == old ||
        !takes_down_a_healthy_server(timeline, stop) ||
        (stop.step != nullptr && stop.step->recovery))
      continue;
    result.push_back(
        found(stop.process->node + " was stopped again after its upgrade", describe(stop)));
  }
  return result;
}

findings::Findings success_means_upgraded(const Timeline& timeline) {
  findings::Findings result;
  const auto& plan = timeline.plan();
  for (const auto& events : timeline.evidence().runs) {
    if (events.empty() || !succeeded(events.back()) ||
        std::get<run::RunStarted>(events.front().data).command != "upgrade")
      continue;
    const auto time = events.back().time;
    // The final check is followed by the end of the traffic, which takes up to seven seconds.
    const auto checked = time - std::chrono::seconds(7) - timeline.notice_time();
    if (timeline.lost_servers(checked, time)) continue;
    std::vector<std::string> wrong;
    for (const auto& node : plan.nodes) {
      const auto* process = timeline.running(node.name, time);
      if (process == nullptr)
        wrong.push_back(node.name + " is down");
      else if (process->version != plan.release.version)
        wrong.push_back(node.name + " runs " + process->version);
    }
    for (const auto& cluster : plan.clusters())
      wrong.push_back(missing_route(timeline, plan.nodes_of_cluster(cluster), checked, time));
    std::erase(wrong, "");
    if (!wrong.empty())
      result.push_back(found("the run succeeded, but " + base::join(wrong, " and "),
                             clock_time(time) + " " + events.back().text));
  }
  return result;
}

findings::Findings at_most_two_releases(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& started : timeline.evidence().processes) {
    std::set<std::string> versions;
    for (const auto& process : timeline.evidence().processes) {
      if (timeline.running(process.node, started.started) == &process && !process.version.empty())
        versions.insert(process.version);
    }
    if (versions.size() > 2)
      result.push_back(
          found(fmt::format("{} releases ran at the same time", versions.size()),
                clock_time(started.started) + " " +
                    base::join(std::vector<std::string>(versions.begin(), versions.end()), ", ")));
  }
  return result;
}

bool is_lease_reported(const Timeline& timeline, const std::string& node) {
  return std::ranges::any_of(timeline.evidence().runs, [&](const std::vector<run::Event>& events) {
    const auto* end = events.empty() ? nullptr : events.back().as<run::RunFinished>();
    return end && std::ranges::any_of(end->ending.follow_ups, [&](const std::string& sentence) {
             return sentence.starts_with("The lease") && sentence.find(node) != std::string::npos;
           });
  });
}

findings::Findings nothing_is_left(const Timeline& timeline) {
  findings::Findings result;
  const auto& temp = timeline.plan().temp_node;
  const auto& steps = timeline.steps();
  for (std::size_t run = 0; run < timeline.evidence().runs.size(); ++run) {
    const auto& events = timeline.evidence().runs[run];
    if (!temp || events.empty() || !events.back().is<run::RunFinished>()) continue;
    const auto& end = events.back();
    const auto& name = temp->node.name;
    // Another run may still need it.
    if (std::none_of(steps.begin(), steps.end(), [&](const auto& step) {
          return step.run == run && step.node == name;
        }))
      continue;
    if (timeline.running(name, end.time) != nullptr && end.text.find(name) == std::string::npos)
      result.push_back(found("the temporary node still ran after the end",
                             clock_time(end.time) + " " + end.text));
  }
  for (const auto& node : timeline.evidence().leased_nodes) {
    if (!is_lease_reported(timeline, node))
      result.push_back(found("a lease was left behind, and no report says so", node));
  }
  return result;
}

findings::Findings unknown_is_unhealthy(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& stop : stops_of_members(timeline)) {
    if (!takes_down_a_healthy_server(timeline, stop)) continue;
    for (const auto* other : timeline.other_members(stop.process->node)) {
      if (timeline.disturbed(Effect::monitoring_unusable,
                             other->name,
                             stop.time - timeline.notice_time(),
                             stop.time) != nullptr)
        result.push_back(found(fmt::format("{} was stopped without usable monitoring data of {}",
                                           stop.process->node,
                                           other->name),
                               describe(stop)));
    }
  }
  return result;
}

findings::Findings one_run_makes_changes(const Timeline& timeline) {
  struct Period {
    WallTime first = WallTime::max();
    WallTime last = WallTime::min();
  };

  std::vector<Period> periods(timeline.evidence().runs.size());
  for (const auto& step : timeline.steps()) {
    if (!step.changes) continue;
    auto& period = periods[step.run];
    period.first = std::min(period.first, step.started);
    period.last = std::max(period.last, step.ended == WallTime::max() ? step.started : step.ended);
  }
  findings::Findings result;
  for (std::size_t a = 0; a < periods.size(); ++a) {
    for (std::size_t b = a + 1; b < periods.size(); ++b) {
      const auto from = std::max(periods[a].first, periods[b].first);
      if (from < std::min(periods[a].last, periods[b].last))
        result.push_back(found("two runs made changes at the same time",
                               fmt::format("{} {} and {}",
                                           clock_time(from),
                                           timeline.evidence().runs[a].front().run,
                                           timeline.evidence().runs[b].front().run)));
    }
  }
  return result;
}

findings::Findings no_secrets(const Timeline& timeline) {
  findings::Findings result;
  auto texts = timeline.evidence().texts;
  for (const auto& events : timeline.evidence().runs) {
    for (const auto& event : events)
      texts["the journal"] += to_json(event).dump() + "\n";
  }
  for (const auto& secret : timeline.evidence().secrets) {
    for (const auto& [name, text] : texts) {
      if (!secret.empty() && text.find(secret) != std::string::npos)
        result.push_back(found(name + " contains a secret", "not shown"));
    }
  }
  return result;
}

bool runs_new_release(const Timeline& timeline, const ServerProcess& process) {
  return process.version == timeline.plan().release.version &&
         process.version != timeline.processes_of(process.node).front()->version;
}

// Returns when natsctl first paused or ended after `time`; nullptr if it never did.
const run::Event* next_end(const Timeline& timeline, WallTime time) {
  const run::Event* next = nullptr;
  for (const auto& events : timeline.evidence().runs) {
    for (const auto& event : events) {
      if (is_end(event) && event.ending()->reason != run::Reason::locked && event.time > time &&
          (next == nullptr || event.time < next->time))
        next = &event;
    }
  }
  return next;
}

findings::Findings crash_stops_the_run(const Timeline& timeline) {
  findings::Findings result;
  for (const auto& crash : timeline.evidence().disturbances) {
    const auto* process = timeline.running(crash.node, crash.from - std::chrono::milliseconds(1));
    if (crash.effect != Effect::server_down || process == nullptr ||
        !runs_new_release(timeline, *process))
      continue;
    const auto* end = next_end(timeline, crash.from);
    const auto known = crash.from + timeline.notice_time();
    if (end == nullptr || end->time < known) continue;
    const auto evidence = fmt::format("{} {} is killed", clock_time(crash.from), crash.node);
    // Nothing watches the servers after the last step.
    if (succeeded(*end) && std::ranges::any_of(timeline.steps(), [&](const StepSpan& step) {
          return step.ended > known && step.ended <= end->time;
        }))
      result.push_back(found("the run succeeded after a crash of the new release", evidence));
    for (const auto& stop : stops_of_members(timeline)) {
      if (stop.process->node != crash.node && stop.time > known && stop.time < end->time &&
          stop.step != nullptr && !stop.step->recovery)
        result.push_back(
            found(stop.process->node + " was stopped after a crash of the new release", evidence));
    }
  }
  return result;
}

findings::Findings only_faulty_servers_are_blamed(const Timeline& timeline) {
  auto result = only_faulty_servers_are_marked(timeline);
  const auto is_requested = [](const auto& events) {
    return std::ranges::any_of(events, &run::Event::is<run::RequestReceived>);
  };
  if (std::ranges::any_of(timeline.evidence().runs, is_requested)) return result;
  for (const auto& stop : stops_of_members(timeline)) {
    const auto& node = stop.process->node;
    const auto is_cause = [&](const Disturbance& one) {
      // A defective release justifies a rollback of all servers, and a cut route that of neither end.
      return one.from < stop.time &&
             ((one.node == node && one.peer.empty()) || one.effect == Effect::start_fails);
    };
    if (stop.step != nullptr && stop.step->recovery && runs_new_release(timeline, *stop.process) &&
        std::ranges::none_of(timeline.evidence().disturbances, is_cause))
      result.push_back(found(node + " was reverted, although it had no fault", describe(stop)));
  }
  return result;
}

}  // namespace

std::string id_of(int invariant) {
  return fmt::format("invariant-{}", invariant);
}

findings::Finding violation_of(int invariant,
                               const std::string& what,
                               const std::string& evidence) {
  auto violation = found(what, evidence);
  violation.id = id_of(invariant);
  return violation;
}

// NOLINTNEXTLINE(readability-function-size): one row per invariant
const std::vector<Invariant>& invariants() {
  static const std::vector<Invariant> table = {
      {1,
       "all other nodes are healthy before a node is stopped",
       "processes, routes and injected faults at each stop",
       others_are_healthy},
      {2,
       "a signal reaches only the server that it is meant for",
       "each stopped server against the step in progress",
       signals_reach_the_right_server},
      {3,
       "each Raft group keeps its quorum",
       "the servers of each stream at each stop, and lost quorums that servers report",
       quorum_is_kept},
      {4,
       "the meta group has the same peers; the temporary node has no JetStream",
       "recorded peers, and the temporary node's log",
       meta_group_is_unchanged},
      {5,
       "the effect of a node's next start is known",
       "not verified: a property of the preflight check, not of what happened"},
      {6,
       "a node starts its old release until its activation",
       "version of each started process",
       old_release_until_activation},
      {7,
       "no gate keeps a server down",
       "stopped servers while natsctl waits at a gate, and when it ends",
       no_gate_keeps_a_server_down},
      {8,
       "no further node is changed after a failure",
       "steps after a failed one",
       nothing_follows_a_failure},
      {9,
       "at most one transfer of the meta leadership per direction",
       "elections that servers report, in runs without faults",
       few_leader_changes},
      {10,
       "a server keeps its user, groups, limits, environment and directory",
       "contexts of successive processes, where they were recorded",
       context_is_kept},
      {11,
       "no message with a PubAck is lost, and no delivery is repeated",
       "not verified: a rehearsal compares the streams with its clients instead"},
      {12,
       "handover subscribers receive every confirmed message",
       "the traffic ledger; not while a fault takes a server or route away",
       handover_clients_lose_nothing},
      {13,
       "every effect has a durable intent, and each node restarts once",
       "each start and stop of a server against the journal",
       effects_have_intents},
      {14,
       "success means that every server runs the planned release in a full mesh",
       "processes and routes at the end; not the config",
       success_means_upgraded},
      {15,
       "at most two releases run at the same time",
       "versions of the running processes; not whether old binaries are kept",
       at_most_two_releases},
      {16,
       "nothing that natsctl created is left behind",
       "the temporary node and node leases",
       nothing_is_left},
      {17,
       "missing monitoring data counts as a failure",
       "stops while the monitoring of another node was disturbed",
       unknown_is_unhealthy},
      {18,
       "of two natsctl processes exactly one makes changes",
       "steps of all journals",
       one_run_makes_changes},
      {19, "read-only commands change nothing", "not verified: a run contains none of them"},
      {20,
       "the same input produces the same steps",
       "not verified: needs a second compilation of the same view"},
      {21, "no output contains secrets", "journals, logs and reports", no_secrets},
      {22,
       "a successful rehearsal ran the plan's releases",
       "not verified: decided by what a rehearsal starts, before any run"},
      {25,
       "a run that stops prints commands that work",
       "the command to continue, which is executed after the repair; not the other commands",
       printed_commands_work},
      {37,
       "a crash of the new release stops the run",
       "stops and the result after each kill of an upgraded server; not how exits are reported",
       crash_stops_the_run},
      {38,
       "no server is reverted or marked as failed because of a peer's fault",
       "each mark, and each stop of the new release during a recovery, against the injected faults",
       only_faulty_servers_are_blamed},
      {40,
       "what natsctl reports rests on an observation",
       "offline streams and outages against the test's clients, and each logged response against "
       "what followed",
       reports_are_true},
  };
  return table;
}

findings::Findings find_violations(const Evidence& evidence) {
  const Timeline timeline(evidence);
  findings::Findings result;
  for (const auto& invariant : invariants()) {
    if (!invariant.check) continue;
    for (auto& violation : invariant.check(timeline)) {
      violation.id = id_of(invariant.number);
      result.push_back(std::move(violation));
    }
  }
  return result;
}

}  // namespace verify
