// SPDX-License-Identifier: Apache-2.0
#include "web/page_data.h"

#include "base/text.h"
#include "output/history_text.h"
#include "run/control_request.h"
#include "run/next_steps.h"
#include "web/headline.h"

#include <algorithm>
#include <chrono>
#include <map>

#include <fmt/format.h>

namespace web {

namespace {

using base::Json;
using output::StepResult;
using output::StepStatus;

constexpr std::size_t kMaxConditions = 12;  // per step; a gate may have several per node

std::string rounded_duration(base::nanoseconds duration) {
  if (duration < std::chrono::seconds(10)) return base::format_seconds(duration);
  return base::format_duration(std::chrono::round<std::chrono::seconds>(duration));
}

std::int64_t epoch_milliseconds(base::WallTime time) {
  return std::chrono::floor<base::milliseconds>(time.time_since_epoch()).count();
}

// `step` may be a copy, with the earlier attempts added.
bool is_current(const PageState& page, const StepResult& step) {
  const auto* current = page.current_step();
  return current != nullptr && step.id == current->id && step.started_at == current->started_at &&
         step.end == current->end;
}

// The journal does not cover the time since its last event.
base::nanoseconds duration_of(const PageState& page, const StepResult& step, base::WallTime now) {
  return step.took + (is_current(page, step) ? now - page.state().ended : base::nanoseconds());
}

// The state of a step or a node is "pending", "active", "done", "undone" or "failed".
std::string state_of_step(const PageState& page, const StepResult& step) {
  if (is_current(page, step)) return "active";
  if (step.end == StepStatus::not_started) return "pending";
  if (step.end == StepStatus::incomplete) return "undone";
  return step.end == StepStatus::failed ? "failed" : "done";
}

// Returns whether the step failed for a reason other than its unmet conditions, such as a crash.
bool has_other_cause(const StepResult& step) {
  return step.end == StepStatus::failed &&
         std::ranges::none_of(step.conditions, [&](const auto& result) {
           return !result.met && step.reason.contains(result.actual);
         });
}

Json step_json(const PageState& page, const StepResult& step, base::WallTime now) {
  auto json = Json::object({{"action", step.action}, {"state", state_of_step(page, step)}});
  json.set("result", is_current(page, step) ? "in progress" : describe_step_result(step));
  if (!step.gate.empty()) json.set("gate", step.gate);
  if (step.end != StepStatus::not_started)
    json.set("took", rounded_duration(duration_of(page, step, now)));
  if (!step.earlier_errors.empty()) json.set("earlier_errors", step.earlier_errors);

  std::size_t unmet = 0;
  auto conditions = Json::array();
  for (const auto& result : step.conditions) {
    if (result.met || has_other_cause(step) || ++unmet > kMaxConditions) continue;
    conditions.push(Json::object({{"condition", result.condition},
                                  {"node", result.node},
                                  {"expected", result.expected},
                                  {"actual", result.actual}}));
  }
  if (unmet > 0) json.set("unmet", std::move(conditions));
  if (unmet > kMaxConditions) json.set("more_unmet", unmet - kMaxConditions);
  // The text of a gate only repeats its conditions.
  if (!step.reason.empty() && unmet == 0) json.set("text", step.reason);
  return json;
}

struct StepGroup {
  std::string release = {};  // of its hop
  std::string node = {};     // empty: the cluster and the temporary node
  bool is_recovery = false;
  std::vector<const StepResult*> steps = {};
};

// Groups steps by member, with a separate group for a member's recovery. Other steps are grouped if
// they are consecutive.
std::vector<StepGroup> group_steps(const std::vector<StepResult>& steps) {
  std::vector<StepGroup> groups;
  for (const auto& step : steps) {
    const bool is_of_member = !playbook::action_type(step.action).concerns_temp_node();
    const StepGroup key{step.release, is_of_member ? step.node : "", step.recovery};
    const auto first = key.node.empty() && !groups.empty() ? groups.end() - 1 : groups.begin();
    const auto at = std::find_if(first, groups.end(), [&](const StepGroup& group) {
      return group.release == key.release && group.node == key.node &&
             group.is_recovery == key.is_recovery;
    });
    (at == groups.end() ? groups.emplace_back(key) : *at).steps.push_back(&step);
  }
  return groups;
}

std::string title_of(const StepGroup& group, const std::vector<StepGroup>& groups) {
  if (!group.node.empty()) return group.node + (group.is_recovery ? ": recovery" : "");
  if (group.is_recovery) return "Cleanup";
  const bool is_first = &group == &groups.front() || (&group - 1)->release != group.release;
  const bool is_last = &group == &groups.back() || (&group + 1)->release != group.release;
  if (is_first == is_last) return "Cluster";
  return is_first ? "Preparation" : "Completion";
}

Json group_json(const PageState& page, const StepGroup& group, base::WallTime now) {
  auto steps = Json::array();
  std::map<std::string, std::string> states;  // of the last attempt at each step
  base::nanoseconds took{};
  for (const auto* step : group.steps) {
    steps.push(step_json(page, *step, now));
    states[step->id] = state_of_step(page, *step);
    took += duration_of(page, *step, now);
  }

  const auto count = [&](const char* state) {
    return std::ranges::count_if(states, [&](const auto& step) { return step.second == state; });
  };
  const auto* state = count("active") > 0                      ? "active"
                      : count("failed") > 0                    ? "failed"
                      : count("done") == std::ssize(states)    ? "done"
                      : count("pending") == std::ssize(states) ? "pending"
                                                               : "undone";
  return Json::object({{"state", state},
                       {"done", count("done")},
                       {"all", states.size()},
                       {"took", took.count() == 0 ? "" : rounded_duration(took)},
                       {"steps", std::move(steps)}});
}

std::string first_clause(const std::string& text) {
  constexpr std::size_t kMinLength = 35;  // a shorter clause says too little
  auto clause = text.substr(0, text.find_first_of(";:", kMinLength));
  std::erase(clause, '`');
  return clause;
}

// Adds `groups`, and `meanings`, which explains each of their actions once.
void add_steps(Json& data, const PageState& page, base::WallTime now) {
  const auto steps = page.result.whole_steps();
  auto meanings = Json::object();
  for (const auto& step : steps)
    meanings.set(step.action, first_clause(playbook::action_type(step.action).meaning));

  const auto groups = group_steps(steps);
  auto list = Json::array();
  for (const auto& group : groups) {
    auto json = group_json(page, group, now);
    json.set("title", title_of(group, groups));
    if (run::has_several_hops(page.state())) json.set("hop", group.release);
    list.push(std::move(json));
  }
  data.set("groups", std::move(list));
  data.set("meanings", std::move(meanings));
}

// Returns the state of a node, and its label.
std::pair<std::string, std::string> state_of_node(const PageState& page, const std::string& node) {
  const auto& state = page.state();
  const auto* current = page.current_step();
  const auto* failed = page.failed_step();
  const bool is_returned = page.returned.contains(node);
  if (current != nullptr && is_returning(state.phase_of(node))) return {"active", "recovering"};
  if (current != nullptr && current->node == node) return {"active", activity_of(*current)};
  if (failed != nullptr && failed->node == node)
    return {"failed", is_returned ? "failed, recovered" : "failed"};

  if (node == page.progress.temp_node) {
    if (state.has_temp_node())
      return {"done", page.is_executing() ? "added" : "not removed by this run"};
    return {"pending", page.first_versions.contains(node) ? "removed" : "not started"};
  }

  if (is_returned) return {"undone", "rolled back"};
  if (std::ranges::count(state.steps.skipped, node, &playbook::Skipped::node) > 0)
    return {"done", "skipped"};
  const auto* unchanged = run::is_later_hop(state.run) ? "not changed by this hop" : "not changed";
  const auto* done = state.path.next_releases.empty() ? "done" : "done for this hop";
  if (!state.has_steps_left(node))
    return {"done", state.phase_of(node) != run::NodePhase::pending ? done : unchanged};
  // A node stays pending until its first change, and no step is current between two steps.
  const bool has_turn = page.is_executing() && !state.question && !state.hold &&
                        !page.result.steps.empty() && page.result.steps.back().node == node;
  if (has_turn || state.phase_of(node) != run::NodePhase::pending)
    return page.is_executing() ? std::pair("active", "in progress")
                               : std::pair("undone", "partly changed");
  return {"pending", page.is_executing() ? "pending" : unchanged};
}

// Returns the page's name for the color of a server's health.
std::string style_of(std::optional<cluster::Health> health) {
  if (!health) return "pending";
  if (health == cluster::Health::healthy) return "done";
  // A server does not respond while the run restarts it.
  const cluster::Diagnosis diagnosis{{}, *health};
  const bool may_be_restarting =
      diagnosis.is_transient() || health == cluster::Health::down || diagnosis.is_unknown();
  return may_be_restarting ? "undone" : "failed";
}

Json node_json(const PageState& page, const std::string& node) {
  const auto at = page.progress.statuses.find(node);
  const auto status = at == page.progress.statuses.end() ? cluster::ServerStatus() : at->second;
  auto [state, label] = state_of_node(page, node);
  if (label.starts_with("done") && status.health &&
      cluster::Diagnosis{{}, *status.health}.is_at_fault()) {
    state = "failed";
    label = "changed, now " + status.state();
  }
  const bool is_temporary = node == page.progress.temp_node;
  auto json = Json::object(
      {{"name", node}, {"state", state}, {"label", label}, {"temporary", is_temporary}});
  if (is_temporary && !page.state().has_temp_node()) return json;

  const auto first = page.first_versions.find(node);
  if (first != page.first_versions.end() && first->second != status.version)
    json.set("was", first->second);
  json.set("version", status.version);
  json.set("health", status.state());
  json.set("health_state", style_of(status.health));
  json.set("clients", status.clients);
  if (status.leadership) {
    json.set("leaders", status.leadership->groups);
    json.set("meta_leader", status.leadership->of_meta_group);
  }
  return json;
}

Json nodes_json(const PageState& page) {
  const bool uses_temp_node = std::ranges::any_of(
      page.state().steps.list, [](const auto& step) { return step.type().concerns_temp_node(); });
  auto nodes = Json::array();
  for (const auto& node : page.progress.servers) {
    if (node != page.progress.temp_node || uses_temp_node) nodes.push(node_json(page, node));
  }
  return nodes;
}

bool is_rolling_back(const run::RunState& state) {
  return run::record_of(state).is_rolling_back() && !run::keeps_release(state.steps) &&
         !state.predecessor;
}

// A rollback makes steps pending again, so it counts servers. An abort has nothing to count.
Json progress_json(const PageState& page) {
  const auto& state = page.state();
  if (is_rolling_back(state)) {
    const auto done = page.returned.size();
    return Json::object({{"done", done},
                         {"all", done + run::nodes_to_roll_back(state).size()},
                         {"unit", "servers rolled back"}});
  }
  if (state.request || state.path.is_between_hops) return {};
  const auto all = state.steps.list.size();
  return Json::object({{"done", all - state.remaining_steps().size()},
                       {"all", all},
                       {"unit", run::has_several_hops(state) ? "steps of this hop" : "steps"}});
}

// Returns the state of a hop, and its label.
std::pair<std::string, std::string> state_of_hop(const PageState& page, const run::Hop& hop) {
  const auto result = run::describe_hop(hop);
  if (hop.state == nullptr) return {"pending", result};
  if (hop.state->succeeded()) return {"done", result};
  if (!result.empty())
    return {run::status_of(*hop.state, false) == Status::failed ? "failed" : "undone", result};
  if (page.is_executing()) return {"active", "in progress"};
  return {"undone", "unfinished"};
}

Json hops_json(const PageState& page) {
  auto list = Json::array();
  if (!run::has_several_hops(page.state())) return list;
  for (const auto& hop : run::hops_of(page.state())) {
    const auto [state, label] = state_of_hop(page, hop);
    list.push(Json::object({{"release", hop.release}, {"state", state}, {"label", label}}));
  }
  return list;
}

std::string describe_versions(const PageState& page) {
  std::vector<std::string> before;
  for (const auto& [node, version] : page.first_versions) {
    const bool is_other = node != page.progress.temp_node && version != page.state().release;
    if (is_other && !std::ranges::contains(before, version)) before.push_back(version);
  }
  const auto& state = page.state();
  if (before.empty()) return state.release;
  if (is_rolling_back(state) || (state.reason && run::is_rolled_back(*state.reason))) {
    const auto* reached = run::last_reached_hop(state);
    return fmt::format(
        "{} → {} (rollback)", state.release, reached ? reached->release : base::join(before, ", "));
  }
  return base::join(before, ", ") + " → " + run::target_of(state);
}

// A risk that a gate has raised has no finding, only its entry.
Json findings_json(const run::Summary& summary) {
  auto list = Json::array();
  for (const auto& finding : summary.findings) {
    auto json = to_json(finding);
    json.set("severity", output::severity_in_run(finding, summary));
    list.push(std::move(json));
  }
  const auto kinds = findings::all_kinds();
  for (const auto& entry : summary.accepted.entries) {
    const findings::Acceptances only{{entry}};
    const auto is_shown = [&](const findings::Finding& finding) {
      return finding.severity == findings::Severity::risk && !blocks(finding, only);
    };
    if (std::ranges::any_of(summary.findings, is_shown)) continue;
    const auto id = findings::id_of(entry);
    const auto kind = std::ranges::find(kinds, id, &findings::Description::id);
    list.push(Json::object({{"id", id},
                            {"severity", "accepted"},
                            {"what", entry},
                            {"why", kind == kinds.end() ? "" : kind->why}}));
  }
  return list;
}

// While the run is executing, only what has already happened is certain.
Json summary_json(const PageState& page, const run::Summary& summary) {
  auto list = Json::array();
  for (const auto& one : summary.statements) {
    if (page.is_executing() && one.topic < run::Topic::outage) continue;
    list.push(Json::object({{"topic", one.label()},
                            {"text", one.text},
                            {"warning", one.tone == run::Tone::warning},
                            {"detail", one.tone == run::Tone::detail}}));
  }
  return list;
}

// Adds what the operator can do now: `buttons` during the run, and `commands` after it.
void add_next_steps(Json& data, const PageState& page, const run::Summary& summary) {
  const auto& state = page.state();
  auto buttons = Json::array();
  auto commands = Json::array();
  if (page.is_executing()) {
    using Request = run::ControlRequest;
    for (const auto request : {Request::approve, Request::pause, Request::abort}) {
      // A request replaces the pending one, but an abort must not become a pause.
      const auto asked = page.pending ? page.pending->request : state.request;
      const bool is_asked = asked == request || asked == Request::abort;
      if (!is_asked && !run::rejection_reason(request, state, true)) buttons.push(name_of(request));
    }
  } else {
    for (const auto& option : summary.next)
      commands.push(Json::object({{"purpose", option.purpose}, {"command", option.command}}));
  }

  data.set("buttons", std::move(buttons));
  data.set("commands", std::move(commands));
  if (page.is_executing() && page.pending && page.pending->request != state.request) {
    data.set(
        "pending",
        fmt::format("The {} requested by {} will take effect before the next server is changed.",
                    name_of(page.pending->request),
                    page.pending->by));
  }
}

// What was measured, and how the run was set up, as pairs of a name and a text.
Json record_json(const PageState& page) {
  const auto& state = page.state();
  auto rows = Json::array();
  const auto add = [&](const std::string& name, const std::string& text) {
    if (!text.empty()) rows.push(Json::Array{name, text});
  };

  if (run::result_of(state)) add("Result", output::describe_result(state));
  for (const auto& change : state.changes)
    add("Change", change);
  add("Playbook", state.playbook);
  add("Temporary node", state.steps.temp_node);
  for (const auto& skipped : state.steps.skipped)
    add("Skipped", skipped.node + ": " + skipped.reason);
  for (auto [label, text] : output::facts_of_change(run::change_of_path(state))) {
    label.front() = static_cast<char>(std::toupper(label.front()));
    add(label, text);
  }
  add("Run", run::path_id_of(state.run));
  add("natsctl", page.natsctl);
  return rows;
}

}  // namespace

Json page_data(const PageState& page, base::WallTime now) {
  const auto& state = page.state();
  const bool is_live = page.is_executing();
  now = is_live ? std::max(now, state.ended) : state.ended;
  const auto headline = headline_of(page);

  auto data = Json::object({{"status", kStatusNames.at(static_cast<std::size_t>(headline.status))},
                            {"title", headline.title},
                            {"details", headline.details},
                            {"cause", headline.cause},
                            {"active", page.is_executing()},
                            {"cluster", state.cluster},
                            {"versions", describe_versions(page)},
                            {"user", run::attempts_of(state).front()->user},
                            {"started", epoch_milliseconds(run::start_of(state))},
                            {"duration",
                             base::format_duration(std::chrono::round<std::chrono::seconds>(
                                 now - run::start_of(state)))},
                            {"run", state.run},
                            {"resumable", run::can_resume(state)},
                            {"hops", hops_json(page)},
                            {"progress", progress_json(page)}});
  if (run::result_of(state)) data.set("ended", epoch_milliseconds(state.ended));
  if (state.question) data.set("question", state.question->seq);
  if (is_live && !state.reason && !state.request && !state.failed &&
      headline.status == Status::running) {
    const auto remaining = output::remaining_time(page.progress, now);
    data.set("remaining",
             base::format_duration(std::chrono::ceil<std::chrono::seconds>(remaining)));
  }
  if (const auto* failed = page.failed_step())
    data.set("failed_step", step_json(page, *failed, now));

  auto history = Json::array();
  for (const auto& [time, what, by] : page.history)
    history.push(Json::object({{"time", epoch_milliseconds(time)}, {"what", what}, {"by", by}}));
  data.set("history", std::move(history));
  data.set("nodes", nodes_json(page));
  data.set("charts", page.timeline.to_json());
  data.set("record", record_json(page));
  const auto summary = summarize(state);
  data.set("findings", findings_json(summary));
  data.set("summary", summary_json(page, summary));
  add_next_steps(data, page, summary);
  add_steps(data, page, now);
  return data;
}

}  // namespace web
