// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"
#include "findings/not_checked.h"
#include "output/reports.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"

#include <fmt/format.h>

namespace output {

std::string markdown_summary(const std::vector<run::Event>& events,
                             const std::string& title,
                             int exit_code,
                             const findings::Findings& more) {
  const auto result = make_run_result(events);
  auto text = fmt::format("## {}\n\n**{}** (exit code {})\n\n| check | result |\n|---|---|\n",
                          base::markdown_text(title),
                          exit_code != run::kSuccess ? "Failed"
                          : events.empty()           ? "Skipped"
                                                     : "Passed",
                          exit_code);
  for (const auto& finding : more) {
    text += fmt::format("| {} | {} {} |\n",
                        base::markdown_text(entry_for(finding)),
                        blocks(finding, result.state.accepted) ? "❌"
                        : is_skipped(finding)                  ? "skipped:"
                                                               : "✅",
                        base::markdown_text(finding.what));
  }
  if (events.empty()) return text;

  const bool done = result.state.succeeded();
  const bool is_upgrade =
      playbook::release_change_of(result.state.steps) != playbook::ReleaseChange::none;
  const auto operation = is_upgrade ? "upgrade to " + result.state.release
                         : result.state.playbook == playbook::kReload ? "config change"
                                                                      : result.state.playbook;
  text += fmt::format("| {} | {} {} |\n",
                      base::markdown_text(operation),
                      done ? "✅" : "❌",
                      base::markdown_text(done ? "succeeded" : result.state.message));
  for (const auto& step : result.steps) {
    if (step.end == StepStatus::failed || step.end == StepStatus::incomplete)
      text += fmt::format(
          "| step {} | ❌ {} |\n", base::markdown_text(step.id), base::markdown_text(step.reason));
  }
  for (const auto& one : summarize(result.state).statements) {
    if (one.tone == run::Tone::warning || one.topic == run::Topic::traffic)
      text += fmt::format("| {} | {} |\n", one.label(), base::markdown_text(one.text));
  }
  return text;
}

}  // namespace output
