// SPDX-License-Identifier: Apache-2.0
#include "cli/checks.h"

#include "actions/check_streams.h"
#include "base/text.h"
#include "monitor/snapshot_summary.h"
#include "playbook/preview.h"

#include <algorithm>

#include <fmt/format.h>

namespace cli {

namespace {

// Time between two samples. A message that a replica lacks only in the first one is still being
// replicated; one that it lacks in both is reported.
constexpr base::nanoseconds kSampleInterval = std::chrono::milliseconds(300);

const char* severity_name(actions::Severity severity) {
  switch (severity) {
    case actions::Severity::error:
      return "error";
    case actions::Severity::warning:
      return "warning";
    case actions::Severity::note:
      return "note";
  }
  return "";
}

report::Color severity_color(actions::Severity severity) {
  switch (severity) {
    case actions::Severity::error:
      return report::Color::red;
    case actions::Severity::warning:
      return report::Color::yellow;
    case actions::Severity::note:
      return report::Color::dim;
  }
  return report::Color::dim;
}

base::Json to_json(const std::vector<actions::Finding>& findings) {
  auto list = base::Json::array();
  for (const auto& finding : findings) {
    list.push(base::Json::object({{"node", finding.node},
                                  {"severity", severity_name(finding.severity)},
                                  {"message", finding.what},
                                  {"hint", finding.hint},
                                  {"rule", finding.rule},
                                  {"source", finding.source}}));
  }
  return base::Json::object({{"findings", std::move(list)}});
}

// Prints findings by severity, errors first. Their sources are only in --output json.
void print_findings(std::vector<actions::Finding> findings, const report::Terminal& terminal) {
  std::stable_sort(findings.begin(), findings.end(), [](const auto& a, const auto& b) {
    return a.severity < b.severity;
  });
  for (auto& finding : findings) {
    const auto word = fmt::format("{:7}", severity_name(finding.severity));
    if (finding.severity == actions::Severity::note) finding.source.clear();
    print_line(fmt::format(
        "{}  {}", terminal.paint(severity_color(finding.severity), word), finding.sentence()));
  }
  const auto errors = static_cast<std::size_t>(
      std::count_if(findings.begin(), findings.end(), [](const actions::Finding& finding) {
        return finding.severity == actions::Severity::error;
      }));
  if (errors == 0) {
    print_line(terminal.paint(report::Color::green, "preflight passed"));
  } else {
    print_line(fmt::format("preflight failed: {} must be resolved before the upgrade",
                           base::count_of(errors, "finding")));
  }
}

}  // namespace

std::vector<actions::Finding> run_checks(Session& session, const playbook::Playbook& playbook) {
  auto& poller = *session.poller;
  poller.poll_now();
  session.clock->wait(kSampleInterval, {});
  const auto now = poller.poll_now();
  const auto preview =
      playbook::make_preview(session.plan, playbook, monitor::observe(session.plan, now));
  const auto streams = actions::check_streams(session.plan, preview.steps, now, &poller);
  auto findings = actions::preflight(streams.plan,
                                     now,
                                     session.executors,
                                     {playbook.release, actions::reloads_config(preview.steps)},
                                     &poller,
                                     download_options(session.globals));
  for (auto& more : {streams.findings,
                     actions::check_members(session.plan, poller),
                     actions::check_monitoring(session.plan, poller),
                     actions::check_leaders(session.plan, poller),
                     actions::check_interest(session.plan, poller, *session.clock),
                     actions::check_clients(session.plan, poller)}) {
    findings.insert(findings.end(), more.begin(), more.end());
  }
  return findings;
}

int report_checks(const Globals& globals, const std::vector<actions::Finding>& findings) {
  if (globals.output == report::Output::text) {
    print_findings(findings, globals.terminal());
  } else {
    print_line(to_json(findings).dump_pretty());
  }
  return actions::any_error(findings) ? run::kPreflightFailed : run::kSuccess;
}

}  // namespace cli
