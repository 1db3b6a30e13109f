// SPDX-License-Identifier: Apache-2.0
#include "output/reports.h"

#include <fmt/format.h>

namespace output {

namespace {

// Text for one line or one cell of a table.
std::string inline_text(const std::string& text) {
  std::string line;
  for (const char letter : text) {
    if (letter == '|') line += '\\';
    if (letter == '\n')
      line += "<br>";
    else
      line += letter;
  }
  return line;
}

}  // namespace

std::string markdown_summary(const std::vector<run::Event>& events,
                             const std::string& title,
                             int exit_code,
                             const findings::Findings& more) {
  const auto result = make_run_result(events);
  auto text = fmt::format("## {}\n\n**{}** (exit code {})\n\n| check | result |\n|---|---|\n",
                          inline_text(title),
                          exit_code == run::kSuccess ? "Passed" : "Failed",
                          exit_code);
  for (const auto& finding : more) {
    text += fmt::format("| {} | {} {} |\n",
                        inline_text(entry_for(finding)),
                        blocks(finding, result.state.accepted) ? "❌" : "✅",
                        inline_text(finding.what));
  }
  if (events.empty()) return text;
  const bool done = result.state.succeeded();
  text += fmt::format("| upgrade to {} | {} {} |\n",
                      inline_text(result.state.release),
                      done ? "✅" : "❌",
                      inline_text(done ? "succeeded" : result.state.message));
  for (const auto& step : result.steps) {
    if (step.end == StepStatus::failed || step.end == StepStatus::incomplete)
      text += fmt::format("| step {} | ❌ {} |\n", inline_text(step.id), inline_text(step.reason));
  }
  if (const auto traffic = traffic_sentence(result.traffic); !traffic.empty())
    text += fmt::format("| traffic | {} |\n", inline_text(traffic));
  return text;
}

}  // namespace output
