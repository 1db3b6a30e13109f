// SPDX-License-Identifier: Apache-2.0
#include "cli/checks.h"

#include "base/text.h"
#include "checks/check_table.h"
#include "cluster/snapshot_summary.h"
#include "output/findings_text.h"
#include "playbook/preview.h"

#include <algorithm>

#include <fmt/format.h>

namespace cli {

namespace {

// Time between two samples. A message that a replica lacks only in the first one is still being
// replicated; one that it lacks in both is reported.
constexpr base::nanoseconds kSampleInterval = std::chrono::milliseconds(300);

}  // namespace

findings::Findings run_checks(Session& session, const playbook::Playbook& playbook) {
  auto& poller = *session.poller;
  poller.poll_now();
  session.clock->wait(kSampleInterval, {});
  const auto now = poller.poll_now();
  const auto preview =
      playbook::make_preview(session.plan, playbook, cluster::observe(session.plan, now));
  return checks::check_before_run(session.plan,
                                  preview.steps,
                                  now,
                                  {session.executors, poller, *session.clock},
                                  upgrade::download_options(session.settings));
}

int report_checks(const Globals& globals,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted) {
  if (globals.output == output::Output::text) {
    print(output::findings_text(found, accepted, globals.terminal()));
  } else {
    print_line(
        base::Json::object({{"findings", output::findings_json(found, accepted)}}).dump_pretty());
  }
  if (!findings::blocking(found, accepted).empty()) return run::kRefused;
  if (globals.output == output::Output::text) print_line("preflight passed");
  return run::kSuccess;
}

}  // namespace cli
