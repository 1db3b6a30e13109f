// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"
#include "base/text.h"
#include "findings/not_checked.h"
#include "output/reports.h"
#include "playbook/playbook.h"
#include "playbook/reload.h"

#include <fmt/format.h>

namespace output {

namespace {

std::string heading(const std::string& title, int exit_code, const char* success) {
  return fmt::format("## {}\n\n**{}** (exit code {})\n\n| check | result |\n|---|---|\n",
                     base::markdown_text(title),
                     exit_code == run::kSuccess ? success : "Failed",
                     exit_code);
}

std::string finding_row(const findings::Finding& finding,
                        const findings::Acceptances& accepted,
                        const std::string& text) {
  return fmt::format("| {} | {} {} |\n",
                     base::markdown_text(entry_for(finding)),
                     blocks(finding, accepted) ? "❌"
                     : is_skipped(finding)     ? "skipped:"
                                               : "✅",
                     base::markdown_text(text));
}

}  // namespace

std::string markdown_of_findings(const std::string& title,
                                 const findings::Findings& found,
                                 const findings::Acceptances& accepted) {
  auto text =
      heading(title, blocking(found, accepted).empty() ? run::kSuccess : run::kRefused, "Passed");
  for (const auto& finding : found) {
    // The reader of a pull request has no terminal in which to look up the remedy.
    const auto details = blocks(finding, accepted) ? " " + finding.why + " " + finding.remedy : "";
    text += finding_row(finding, accepted, finding.what + base::replace_all(details, "\n", " "));
  }
  return text;
}

std::string markdown_summary(const std::vector<run::Event>& events,
                             const std::string& title,
                             int exit_code,
                             const findings::Findings& more) {
  const auto result = make_run_result(events);
  auto text = heading(title, exit_code, events.empty() ? "Skipped" : "Passed");
  for (const auto& finding : more)
    text += finding_row(finding, result.state.accepted, finding.what);
  if (events.empty()) return text;

  const bool done = run::result_of(result.state) == run::Reason::succeeded;
  const bool is_upgrade =
      playbook::release_change_of(result.state.steps) != playbook::ReleaseChange::none;
  const auto operation = is_upgrade ? "upgrade to " + run::target_of(result.state)
                         : result.state.playbook == playbook::kReload ? "config change"
                                                                      : result.state.playbook;
  text += fmt::format("| {} | {} {} |\n",
                      base::markdown_text(operation),
                      done ? "✅" : "❌",
                      base::markdown_text(done ? "succeeded" : run::message_of(result.state)));
  for (const auto& step : result.whole_steps()) {
    if (step.has_not_succeeded())
      text += fmt::format("| step {} | ❌ {} |\n",
                          base::markdown_text(result.name_of(step)),
                          base::markdown_text(step.reason));
  }
  for (const auto& one : summarize(result.state).statements) {
    using run::Topic;
    if (one.tone == run::Tone::warning || one.topic == Topic::path || one.topic == Topic::traffic ||
        one.topic == Topic::failure || one.topic == Topic::accepted || one.topic == Topic::way_back)
      text += fmt::format("| {} | {} |\n", one.label(), base::markdown_text(one.text));
  }
  return text;
}

}  // namespace output
