// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/acceptances.h"
#include "playbook/preview.h"
#include "rules/advice.h"
#include "run/run_state.h"
#include "upgrade/release_path.h"
#include "upgrade/session.h"

#include <optional>
#include <string>

// What natsctl knows before a run: the steps, and the findings of all checks. `check`,
// `upgrade` and `rehearse` show the same review, so they cannot disagree.
namespace upgrade {

struct Review {
  cluster::Snapshot now;
  playbook::Preview preview;
  ReleasePath path;                           // the preview is that of its first release
  findings::Findings findings;                // of the whole path
  std::optional<run::RunRecord> predecessor;  // the unfinished run that the steps take over
};

// Polls the cluster and runs the checks. Gives the session's plan the first release of the path,
// with the binary or image of each node. Changes nothing but the cache of downloaded releases.
Review review_cluster(Session& session,
                      const playbook::Playbook& playbook,
                      const run::Leases::Status& unfinished = {});

// Prints the findings and a verdict, as text or as JSON. Returns the exit code: success unless
// there is an error, or a risk that is not accepted.
int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted,
                  const std::optional<rules::Advice>& advice = {});

// Returns the lines with the command `natsctl repair` for the cluster of the present command.
std::string repair_hint(const Settings& settings);

// Returns the first lines of the screen. If verbose, the steps precede them.
std::string overview_text(const Session& session, const Review& review);

// Prints `overview` and the findings, and asks the operator unless `is_confirmed`. `action` begins
// the question: "Upgrade". A yes adds the risks that were shown to the session's plan. Returns 0 to
// go on, otherwise the exit code.
struct Confirmation {
  std::string overview;
  findings::Findings findings;
  std::string action;
  bool is_confirmed = false;  // as by --yes, which accepts no risk
};

int confirm(Session& session, const Confirmation& confirmation);

// `natsctl check`. Without a target, it also says whether to upgrade. Returns the exit code.
int check_plan(const Settings& settings, const PlanSource& source);

// `natsctl upgrade --dry-run`: as `check`, and with the steps in JSON output. Returns the exit code, which only an
// error changes, and no risk.
int show_plan(const Settings& settings, const PlanSource& source);

}  // namespace upgrade
