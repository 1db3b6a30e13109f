// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"
#include "findings/not_checked.h"
#include "output/reports.h"

#include <algorithm>

#include <fmt/format.h>

namespace output {

namespace {

std::string step_case(const StepResult& step, const std::string& suite) {
  auto text = fmt::format(R"(    <testcase classname="{}" name="{}" time="{:.3f}")",
                          escaped(suite),
                          escaped(step.id),
                          base::to_seconds(step.took));
  switch (step.end) {
    case StepStatus::done:
    case StepStatus::already_applied:
      return text + "/>\n";
    case StepStatus::not_started:
      return text + "><skipped/></testcase>\n";
    case StepStatus::failed:
    case StepStatus::incomplete:
      break;
  }
  return text + fmt::format(">\n      <failure message=\"{}\">{}</failure>\n    </testcase>\n",
                            escaped(step_status_name(step.end)),
                            escaped(step.reason));
}

// Returns why the traffic probe failed, or an empty string.
std::string traffic_error(const RunResult& result) {
  if (!result.state.ending.traffic) return {};
  if (result.state.ending.traffic->handover.lost > 0)
    return fmt::format("{} lost", result.state.ending.traffic->handover.lost);
  return result.state.reason == run::Reason::messages_lost ? result.state.message : std::string();
}

std::string traffic_case(const RunResult& result, const std::string& suite) {
  if (!result.state.ending.traffic) return {};
  auto text = fmt::format(R"(    <testcase classname="{}" name="no messages lost" time="{:.3f}">)",
                          escaped(suite),
                          base::to_seconds(result.took));
  const auto error = traffic_error(result);
  const auto summary = escaped(summarize(result.state).about(run::Topic::traffic).front());
  if (!error.empty())
    text += fmt::format("<failure message=\"{}\">{}</failure>", escaped(error), summary);
  return text + fmt::format("<system-out>{}</system-out></testcase>\n", summary);
}

std::string finding_case(const findings::Finding& finding,
                         const run::RunState& state,
                         const std::string& suite) {
  const auto message = fmt::format(R"(message="{}")", escaped(finding.what));
  std::string outcome;
  if (is_skipped(finding)) outcome = "<skipped " + message + "/>";
  if (blocks(finding, state.accepted)) outcome = "<failure " + message + "/>";
  return fmt::format(
      "    <testcase classname=\"{}\" name=\"{}\">{}<system-out>{}</system-out></testcase>\n",
      escaped(suite),
      escaped(entry_for(finding)),
      outcome,
      escaped(to_line(finding)));
}

bool is_failed_step(const StepResult& step) {
  return step.end == StepStatus::failed || step.end == StepStatus::incomplete;
}

}  // namespace

std::string escaped(const std::string& text) {
  std::string result;
  for (const char c : base::printable_in_xml(text)) {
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
        result += c;
    }
  }
  return result;
}

std::string junit_report(const std::vector<run::Event>& events,
                         const std::string& suite,
                         const findings::Findings& more) {
  const auto result = make_run_result(events);
  auto found = result.state.findings;
  findings::append(found, more);

  const bool has_traffic = result.state.ending.traffic.has_value();
  const bool has_loss = !traffic_error(result).empty();
  const auto failures = std::count_if(result.steps.begin(), result.steps.end(), is_failed_step) +
                        (has_loss ? 1 : 0) + std::ssize(blocking(found, result.state.accepted));
  const auto skipped =
      std::count_if(result.steps.begin(),
                    result.steps.end(),
                    [](const StepResult& step) { return step.end == StepStatus::not_started; }) +
      std::ranges::count_if(found, findings::is_skipped);
  const auto counts =
      fmt::format(R"(tests="{}" failures="{}" errors="0" skipped="{}" time="{:.3f}")",
                  result.steps.size() + (has_traffic ? 1 : 0) + found.size(),
                  failures,
                  skipped,
                  base::to_seconds(result.took));

  const auto started = events.empty() ? base::wall_now() : result.state.started;
  std::string text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  text += fmt::format("<testsuites {}>\n  <testsuite name=\"{}\" {} timestamp=\"{}\">\n",
                      counts,
                      escaped(suite),
                      counts,
                      base::format_time(started).substr(0, 19));
  for (const auto& step : result.steps)
    text += step_case(step, suite);
  text += traffic_case(result, suite);
  for (const auto& finding : found)
    text += finding_case(finding, result.state, suite);
  if (!events.empty()) {
    text += fmt::format("    <system-out>{}: {}</system-out>\n",
                        escaped(describe_result(result.state)),
                        escaped(result.state.message));
  }
  return text + "  </testsuite>\n</testsuites>\n";
}

}  // namespace output
