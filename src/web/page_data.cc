// SPDX-License-Identifier: Apache-2.0
#include "web/page_data.h"

#include "base/text.h"
#include "output/history_text.h"
#include "run/change_of_run.h"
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

bool is_executing(const PageState& page) {
  return page.is_active && !page.state().reason;
}

// The state of a step or a node is "pending", "active", "done", "undone" or "failed".
std::string state_of_step(const PageState& page, const StepResult& step) {
  if (&step == page.current_step()) return "active";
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
  const bool is_current = &step == page.current_step();
  auto json = Json::object({{"action", step.action}, {"state", state_of_step(page, step)}});
  json.set("result", is_current ? "in progress" : step_status_name(step.end));
  if (!step.gate.empty()) json.set("gate", step.gate);
  if (step.end != StepStatus::not_started)
    json.set("took", rounded_duration(is_current ? now - step.started_at : step.took));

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
  std::string node = {};  // empty: the cluster and the temporary node
  bool is_recovery = false;
  std::vector<const StepResult*> steps = {};
};

// Groups steps by member, with a separate group for a member's recovery. Other steps are grouped if
// they are consecutive.
std::vector<StepGroup> group_steps(const std::vector<const StepResult*>& steps) {
  std::vector<StepGroup> groups;
  for (const auto* step : steps) {
    const bool is_of_member = !playbook::action_type(step->action).concerns_temp_node();
    const StepGroup key{is_of_member ? step->node : "", step->recovery};
    const auto first = key.node.empty() && !groups.empty() ? groups.end() - 1 : groups.begin();
    const auto at = std::find_if(first, groups.end(), [&](const StepGroup& group) {
      return group.node == key.node && group.is_recovery == key.is_recovery;
    });
    (at == groups.end() ? groups.emplace_back(key) : *at).steps.push_back(step);
  }
  return groups;
}

std::string title_of(const StepGroup& group, const std::vector<StepGroup>& groups) {
  if (!group.node.empty()) return group.node + (group.is_recovery ? ": recovery" : "");
  if (group.is_recovery) return "Cleanup";
  if (groups.size() > 1 && &group == &groups.front()) return "Preparation";
  return groups.size() > 1 && &group == &groups.back() ? "Completion" : "Cluster";
}

Json group_json(const PageState& page, const StepGroup& group, base::WallTime now) {
  auto steps = Json::array();
  std::map<std::string, std::string> states;  // of the last attempt at each step
  base::nanoseconds took{};
  for (const auto* step : group.steps) {
    steps.push(step_json(page, *step, now));
    states[step->id] = state_of_step(page, *step);
    took += step == page.current_step() ? now - step->started_at : step->took;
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
  const auto not_started = page.result.steps_not_started();
  std::vector<const StepResult*> steps;
  auto meanings = Json::object();
  for (const auto* list : {&page.result.steps, &not_started}) {
    for (const auto& step : *list) {
      steps.push_back(&step);
      const auto& meaning = playbook::action_type(step.action).meaning;
      meanings.set(step.action, first_clause(meaning));
    }
  }

  const auto groups = group_steps(steps);
  auto list = Json::array();
  for (const auto& group : groups) {
    auto json = group_json(page, group, now);
    json.set("title", title_of(group, groups));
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
      return {"done", is_executing(page) ? "added" : "not removed by this run"};
    return {"pending", page.first_versions.contains(node) ? "removed" : "not started"};
  }

  if (is_returned) return {"undone", "rolled back"};
  if (std::ranges::count(state.steps.skipped, node, &playbook::Skipped::node) > 0)
    return {"done", "skipped"};
  if (!state.has_steps_left(node))
    return {"done", state.phase_of(node) != run::NodePhase::pending ? "done" : "not changed"};
  // A node stays pending until its first change, and no step is current between two steps.
  const bool has_turn = is_executing(page) && !state.question && !state.hold &&
                        !page.result.steps.empty() && page.result.steps.back().node == node;
  if (has_turn || state.phase_of(node) != run::NodePhase::pending)
    return is_executing(page) ? std::pair("active", "in progress")
                              : std::pair("undone", "partly changed");
  return {"pending", is_executing(page) ? "pending" : "not changed"};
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
  if (label == "done" && status.health && cluster::Diagnosis{{}, *status.health}.is_at_fault()) {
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
  if (state.request) return {};
  const auto all = state.steps.list.size();
  return Json::object(
      {{"done", all - state.remaining_steps().size()}, {"all", all}, {"unit", "steps"}});
}

std::string describe_versions(const PageState& page) {
  std::vector<std::string> before;
  for (const auto& [node, version] : page.first_versions) {
    const bool is_other = node != page.progress.temp_node && version != page.state().release;
    if (is_other && !std::ranges::contains(before, version)) before.push_back(version);
  }
  const auto& state = page.state();
  if (before.empty()) return state.release;
  if (is_rolling_back(state) || (state.reason && run::is_rolled_back(*state.reason)))
    return state.release + " → " + base::join(before, ", ") + " (rollback)";
  return base::join(before, ", ") + " → " + state.release;
}

Json findings_json(const run::RunState& state) {
  auto list = Json::array();
  for (const auto& finding : state.findings) {
    auto json = to_json(finding);
    json.set("severity", output::severity_in_run(finding, state));
    list.push(std::move(json));
  }
  return list;
}

// While the run is executing, only what has already happened is certain.
Json summary_json(const PageState& page, const run::Summary& summary) {
  auto list = Json::array();
  for (const auto& one : summary.statements) {
    if (is_executing(page) && one.topic < run::Topic::outage) continue;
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
  if (is_executing(page)) {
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
  if (is_executing(page) && page.pending && page.pending->request != state.request) {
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

  if (state.reason) add("Result", output::describe_result(state));
  for (const auto& change : state.changes)
    add("Change", change);
  add("Playbook", state.playbook);
  add("Temporary node", state.steps.temp_node);
  for (const auto& skipped : state.steps.skipped)
    add("Skipped", skipped.node + ": " + skipped.reason);
  for (auto [label, text] : output::facts_of_change(run::change_of(state))) {
    label.front() = static_cast<char>(std::toupper(label.front()));
    add(label, text);
  }
  add("Run", state.run);
  add("natsctl", page.natsctl);
  return rows;
}

}  // namespace

Json page_data(const PageState& page, base::WallTime now) {
  const auto& state = page.state();
  const bool is_live = is_executing(page);
  now = is_live ? std::max(now, state.ended) : state.ended;
  const auto headline = headline_of(page);

  auto data = Json::object(
      {{"status", kStatusNames.at(static_cast<std::size_t>(headline.status))},
       {"title", headline.title},
       {"details", headline.details},
       {"cause", headline.cause},
       {"active", is_executing(page)},
       {"cluster", state.cluster},
       {"versions", describe_versions(page)},
       {"user", state.user},
       {"started", epoch_milliseconds(state.started)},
       {"duration",
        base::format_duration(std::chrono::round<std::chrono::seconds>(now - state.started))},
       {"run", state.run},
       {"resumable", state.phase != run::Phase::finished},
       {"progress", progress_json(page)}});
  if (state.reason) data.set("ended", epoch_milliseconds(state.ended));
  if (state.question) data.set("question", state.question->seq);
  if (is_live && !state.request && !state.failed && headline.status == Status::running) {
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
  data.set("findings", findings_json(state));
  data.set("nodes", nodes_json(page));
  data.set("charts", page.timeline.to_json());
  data.set("record", record_json(page));
  const auto summary = summarize(state);
  data.set("summary", summary_json(page, summary));
  add_next_steps(data, page, summary);
  add_steps(data, page, now);
  return data;
}

}  // namespace web
