// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/event_format.h"
#include "output/html_page.h"
#include "output/reports.h"
#include "run/exit_code.h"
#include "run/ways_out.h"

#include <algorithm>

#include <fmt/format.h>

namespace output {

namespace {

std::string_view class_of(const run::RunState& state) {
  const auto color = state.reason ? color_of(*state.reason) : Color::yellow;
  return color == Color::green ? "good" : color == Color::yellow ? "warn" : "bad";
}

std::string html_head(const RunResult& result) {
  const auto& state = result.state;
  auto text = fmt::format("<h1>{} to {}</h1>\n<p class=\"soft\">natsctl run <code>{}</code></p>\n",
                          escaped(state.cluster),
                          escaped(state.release),
                          escaped(state.run));
  text += fmt::format("<p class=\"result {}\">{}</p>\n<p>{}</p>\n<dl>\n",
                      class_of(state),
                      escaped(describe_result(state)),
                      escaped(state.message));
  const auto add_row = [&](std::string_view name, const std::string& value) {
    if (!value.empty()) text += fmt::format("<dt>{}</dt><dd>{}</dd>\n", name, escaped(value));
  };
  if (state.reason) add_row("meaning", std::string(description_of(*state.reason).meaning));
  add_row("started", base::format_time(state.started));
  add_row("duration", fmt::format("{:.1f} s", base::to_seconds(result.took)));
  add_row("playbook", state.playbook);
  add_row("temporary node", state.steps.temp_node);
  add_row("accepted risks", base::join(state.accepted.entries, ", "));
  add_row("traffic", traffic_sentence(result.traffic));
  add_row("JetStream", jetstream_summary(result));
  for (const auto& skipped : state.steps.skipped)
    add_row("skipped", fmt::format("{}: {}", skipped.node, skipped.reason));
  if (!state.succeeded()) add_row("servers", run::describe_servers(state));
  if (state.temp_node_present) add_row("still running", "the temporary node");
  add_row("left to do", base::join(state.left, " "));
  for (const auto& way : run::ways_out(state))
    add_row(way.purpose, way.command);
  return text + "</dl>\n";
}

std::string findings_table(const run::RunState& state) {
  if (state.findings.empty()) return {};
  std::string text =
      "<h2>Findings</h2>\n<div class=\"wide\"><table>\n"
      "<tr><th>severity</th><th>ID</th><th>subject</th><th>finding</th></tr>\n";
  for (const auto& finding : state.findings) {
    text += fmt::format(
        "<tr><td>{}</td><td><code>{}</code></td><td>{}</td><td>{}<br><span class=\"soft\">{} "
        "{}</span></td></tr>\n",
        severity_in_run(finding, state),
        escaped(finding.id),
        escaped(finding.subject),
        escaped(finding.what),
        escaped(finding.why),
        escaped(finding.remedy));
  }
  return text + "</table></div>\n";
}

// Renders when the step ran, as a bar on the time line of the run.
std::string time_bar(const StepResult& step, const RunResult& result) {
  if (step.end == StepStatus::not_started) return {};
  const auto total = std::max(base::to_seconds(result.took), 0.001);
  const auto offset = 100 * base::to_seconds(step.started_at - result.state.started) / total;
  const auto width = 100 * base::to_seconds(step.took) / total;
  const auto* css_class = step.end == StepStatus::failed ? "bad" : step.recovery ? "back" : "";
  return fmt::format(
      R"(<div class="lane"><i class="{}" style="left:{:.2f}%;width:{:.2f}%"></i></div>)",
      css_class,
      std::min(offset, 100.0),
      std::min(width, 100 - std::min(offset, 100.0)));
}

std::string steps_table(const RunResult& result) {
  std::string text =
      "<h2>Steps</h2>\n<div class=\"wide\"><table>\n"
      "<tr><th>step</th><th>result</th><th>duration</th><th>gate</th><th>when</th></tr>\n";
  for (const auto& step : result.steps) {
    const bool is_failed = step.end == StepStatus::failed || step.end == StepStatus::incomplete;
    const auto* css_class = is_failed                             ? "bad"
                            : step.end == StepStatus::not_started ? "soft"
                                                                  : "good";
    const auto reason = step.reason.empty() ? ""
                                            : fmt::format("<br><span class=\"soft\">{}</span>",
                                                          escaped(step.reason));
    const auto took = step.end == StepStatus::not_started
                          ? ""
                          : fmt::format("{:.1f} s", base::to_seconds(step.took));
    text += fmt::format(
        "<tr><td><code>{}</code>{}</td><td class=\"{}\">{}</td><td "
        "class=\"n\">{}</td><td>{}</td><td>{}</td></tr>\n",
        escaped(step.id),
        reason,
        css_class,
        step_status_name(step.end),
        took,
        escaped(step.gate),
        time_bar(step, result));
  }
  return text + "</table></div>\n";
}

std::string events_list(const std::vector<run::Event>& events) {
  std::string text = "<details><summary>Events</summary>\n<div class=\"wide\"><table>\n";
  for (const auto& event : events) {
    const auto line = format_event(event, {.verbose = true});
    if (line) text += fmt::format("<tr><td><code>{}</code></td></tr>\n", escaped(*line));
  }
  return text + "</table></div></details>\n";
}

}  // namespace

std::string escaped(const std::string& text) {
  std::string result;
  for (const char c : text) {
    switch (c) {
      case '&':
        result += "&amp;";
        break;
      case '<':
        result += "&lt;";
        break;
      case '>':
        result += "&gt;";
        break;
      case '"':
        result += "&quot;";
        break;
      case '\'':
        result += "&#39;";
        break;
      default:
        if (static_cast<unsigned char>(c) >= 0x20 || c == '\n' || c == '\t') result += c;
    }
  }
  return result;
}

std::string html_report(const std::vector<run::Event>& events) {
  const auto result = make_run_result(events);
  std::string page = "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n";
  page += "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n";
  page += fmt::format("<title>{} to {}: {}</title>\n",
                      escaped(result.state.cluster),
                      escaped(result.state.release),
                      escaped(describe_result(result.state)));
  page += fmt::format("<style>{}</style>\n", kStyle);
  return page + html_head(result) + findings_table(result.state) + steps_table(result) +
         events_list(events) + "</html>\n";
}

}  // namespace output
