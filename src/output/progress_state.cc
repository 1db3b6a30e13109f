// SPDX-License-Identifier: Apache-2.0
#include "output/progress_state.h"

#include "base/text.h"
#include "output/run_result.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"
#include "run/control_request.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <fmt/format.h>

namespace output {

namespace {

constexpr int kWaitIndent = 4;
constexpr std::size_t kMaxResults = 6;  // per gate, so that the table fits a small terminal

base::nanoseconds whole_seconds(base::nanoseconds duration) {
  return std::chrono::duration_cast<std::chrono::seconds>(duration);
}

std::string progress_bar(std::size_t done, std::size_t all, std::size_t width) {
  const auto full = all == 0 ? 0 : done * width / all;
  std::string result;
  for (std::size_t at = 0; at < width; ++at)
    result += at < full ? "━" : "─";
  return result;
}

std::string head_line(const ProgressState& progress, const Terminal& terminal) {
  const auto& state = progress.state;
  const auto* direction = state.request == run::ControlRequest::rollback ? "rollback from" : "to";
  const auto& heading = playbook::operation_of(state.steps).heading;
  auto change = heading.empty() ? fmt::format("{} {}", direction, state.release) : heading;
  if (!state.path.next_releases.empty() && !state.request)
    change += ", then " + base::join(state.path.next_releases, ", ");
  return fmt::format("{}  {}",
                     terminal.paint(Color::bold, state.cluster + " " + change),
                     terminal.paint(Color::dim, "run " + run::path_id_of(state.run)));
}

std::string time_line(const ProgressState& progress, base::WallTime now, const Terminal& terminal) {
  const auto& state = progress.state;
  if (state.request) return name_of(*state.request) + " in progress";  // no forecast available
  const auto all = state.steps.list.size();
  const auto done = all - state.remaining_steps().size();
  const auto spent = base::format_duration(whole_seconds(now - run::start_of(state)));
  const auto left = base::format_duration(whole_seconds(remaining_time(progress, now)));
  return fmt::format("{}  {} of {} steps, {} elapsed, about {} left{}",
                     terminal.paint(Color::green, progress_bar(done, all, 24)),
                     done,
                     all,
                     spent,
                     left,
                     state.path.next_releases.empty() ? "" : " in this hop");
}

// Unmet conditions come first and are not clipped, because they may end with a remedy.
std::vector<std::string> condition_lines(std::vector<run::GateCondition> conditions,
                                         const Terminal& terminal) {
  std::stable_partition(
      conditions.begin(), conditions.end(), [](const auto& result) { return !result.met; });
  std::vector<std::string> lines;
  for (const auto& result : conditions) {
    if (lines.size() >= kMaxResults) break;
    const auto text = fmt::format("{:<18} {:<6} {}", result.condition, result.node, result.actual);
    if (result.met) {
      lines.push_back(fmt::format("    {} {}", terminal.paint(Color::green, "✓"), text));
      continue;
    }
    const auto unmet = terminal.paint(Color::red, "✗") + " " + text +
                       (result.expected.empty() ? "" : ", expected " + result.expected);
    for (auto& line : base::split(wrap(unmet, terminal.width - 1, kWaitIndent), '\n')) {
      if (!line.empty() && lines.size() < kMaxResults) lines.push_back(std::move(line));
    }
  }
  return lines;
}

void add_step_lines(std::vector<std::string>& lines,
                    const ProgressState& progress,
                    base::WallTime now,
                    const Terminal& terminal) {
  if (const auto wait = run::describe_wait(progress.state); !wait.empty()) {
    for (const auto& line : base::split(base::trim(wrap(wait, terminal.width - 1)), '\n'))
      lines.push_back(terminal.paint(Color::yellow, line));
    return;
  }

  const auto& current = progress.state.current;
  if (!current) {
    const auto node = progress.state.node_in_progress();
    lines.push_back(is_returning(progress.state.phase_of(node)) ? node + ": recovering" : "");
    return;
  }

  const auto spent = base::format_duration(whole_seconds(now - progress.step_started));
  lines.push_back(fmt::format(
      "{} {}  {}", terminal.paint(Color::blue, "▶"), *current, terminal.paint(Color::dim, spent)));
  if (terminal.verbose && !progress.conditions.empty()) {
    std::ranges::move(condition_lines(progress.conditions, terminal), std::back_inserter(lines));
  } else if (!progress.wait_text.empty()) {
    for (auto& line :
         base::split(wrap(progress.wait_text, terminal.width - 1, kWaitIndent), '\n')) {
      if (!line.empty()) lines.push_back(std::move(line));
    }
  }
}

Notes rollout_notes(const ProgressState& progress) {
  Notes notes;
  const auto& state = progress.state;
  for (const auto& server : progress.servers) {
    const auto skipped = std::any_of(
        state.steps.skipped.begin(), state.steps.skipped.end(), [&](const playbook::Skipped& node) {
          return node.node == server;
        });
    if (server == progress.temp_node) {
      notes[server] = "temporary";
    } else if (!playbook::operation_of(state.steps).is_rolling) {
      notes[server] = "";
    } else if (is_returning(state.phase_of(server))) {
      notes[server] = "recovering";
    } else if (skipped || !state.has_steps_left(server)) {
      notes[server] = "done";
    } else {
      notes[server] = state.phase_of(server) != run::NodePhase::pending ? "in progress" : "pending";
    }
  }
  return notes;
}

std::vector<std::string> shown_servers(const ProgressState& progress) {
  auto servers = progress.servers;
  const bool is_removed = !progress.state.has_temp_node();
  if (is_removed) std::erase(servers, progress.temp_node);
  return servers;
}

// Returns a key shared by steps that do the same work: the action for a cluster step, or the ID
// without the node name for a node step.
std::string forecast_key(const playbook::Step& step) {
  return step.node.empty() ? step.action
                           : step.id.substr(std::min(step.id.find('/'), step.id.size()));
}

// Adjusts the forecast of the remaining steps of the same kind by this step's forecast error. The
// first measurement applies in full. Later ones apply by half, so that one slow server does not
// dominate.
void correct_forecast(ProgressState& progress, const run::Event& finished) {
  const auto& state = progress.state;
  if (progress.is_step_skipped || state.request || !state.find(finished.step)) return;
  const auto kind = forecast_key(*state.find(finished.step));
  const base::nanoseconds took = finished.time - progress.step_started;
  const auto own = progress.forecast[finished.step];
  const int weight = progress.measured.emplace(kind).second ? 1 : 2;
  for (const auto* step : state.remaining_steps()) {
    auto& takes = progress.forecast[step->id];
    if (forecast_key(*step) == kind)
      takes = std::max(takes + (took - own) / weight, base::nanoseconds{});
  }
}

// Shows a starting server as "not ready", since /healthz always fails until JetStream catches up.
void mark_starting_server_not_ready(ProgressState& progress) {
  const auto* step =
      progress.state.current ? progress.state.find(*progress.state.current) : nullptr;
  if (step == nullptr || !step->type().starts_server()) return;
  const auto at = progress.statuses.find(step->node);
  if (at != progress.statuses.end() && at->second.health == cluster::Health::unhealthy)
    at->second.health = cluster::Health::not_ready;
}

}  // namespace

void ProgressState::apply(const run::Event& event) {
  // An attempt at a step counts even if it fails, or if natsctl is killed during it.
  if (node_at_work && extends_attempt(event))
    time_by_node[*node_at_work] += event.time - state.ended;
  if (ends_attempt(event)) node_at_work.reset();

  run::apply(state, event);
  if (const auto* started = event.as<run::RunStarted>()) {
    servers = started->servers;
    temp_node = started->temp_node;
    if (!temp_node.empty()) servers.push_back(temp_node);
    forecast = {started->forecast.begin(), started->forecast.end()};
  } else if (const auto* sampled = event.as<run::ClusterSampled>()) {
    statuses = sampled->servers;
    mark_starting_server_not_ready(*this);
  } else if (const auto* waiting = event.as<run::StepWaiting>()) {
    wait_text = event.text;
    conditions = waiting->conditions;
  } else if (event.is<run::StepStarted>()) {
    step_started = event.time;
    node_at_work = event.node;
    is_step_skipped = false;
    conditions.clear();
    wait_text.clear();
  } else if (event.is<run::StepSkipped>()) {
    is_step_skipped = true;
  } else if (event.is<run::StepFinished>()) {
    correct_forecast(*this, event);
  }
}

base::nanoseconds remaining_time(const ProgressState& progress, base::WallTime now) {
  base::nanoseconds left{};
  for (const auto* step : progress.state.remaining_steps()) {
    const auto at = progress.forecast.find(step->id);
    if (at == progress.forecast.end()) continue;
    const bool current = progress.state.current == step->id;
    const auto spent = current ? now - progress.step_started : base::nanoseconds{};
    // A step that has exceeded its forecast is assumed to need half of the excess again.
    left += std::max(at->second - spent, (spent - at->second) / 2);
  }
  return left;
}

std::string describe_server_to_approve(const ProgressState& progress) {
  const auto& question = progress.state.question;
  const auto at = question ? progress.statuses.find(question->node) : progress.statuses.end();
  if (at == progress.statuses.end()) return {};
  const auto& [node, status] = *at;
  if (status.version.empty()) return node + " is not responding.";

  auto text = fmt::format("{} runs {} and {}. It has {}",
                          node,
                          status.version,
                          status.health ? "is " + status.state() : "its health is unknown",
                          base::count_of(static_cast<std::size_t>(status.clients), "client"));
  if (const auto& leads = status.leadership) {
    text += fmt::format(" and leads {}{} {}",
                        leads->of_meta_group ? "the meta group and " : "",
                        leads->groups,
                        leads->groups == 1 ? "stream or consumer" : "streams or consumers");
  }
  return text + ".";
}

std::vector<std::string> render(const ProgressState& progress,
                                base::WallTime now,
                                const Terminal& terminal) {
  std::vector<std::string> lines = {
      "", head_line(progress, terminal), time_line(progress, now, terminal)};
  add_step_lines(lines, progress, now, terminal);
  lines.emplace_back();
  const auto table =
      rollout_table(shown_servers(progress), progress.statuses, rollout_notes(progress), terminal);
  for (auto& line : format_table(table, terminal))
    lines.push_back(std::move(line));
  for (auto& line : lines)
    line = clip(line, terminal.width);
  return lines;
}

}  // namespace output
