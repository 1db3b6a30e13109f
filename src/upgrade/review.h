// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/acceptances.h"
#include "playbook/preview.h"
#include "run/run_state.h"
#include "upgrade/session.h"

#include <optional>
#include <string>

// What natsctl knows before a run: the steps, and the findings of all checks. `check`, `plan`,
// `upgrade` and `rehearse` show the same review, so they cannot disagree.
namespace upgrade {

struct Review {
  playbook::Preview preview;
  findings::Findings findings;
  std::optional<run::RunState> previous_run;  // the last upgrade that changed these servers
};

// Polls the cluster and runs the checks. Completes the session's plan with the binary or image of
// each node. Changes nothing but the cache of downloaded releases.
Review review_cluster(Session& session, const playbook::Playbook& playbook);

// Prints the findings and a verdict, as text or as JSON. Returns the exit code: success unless
// there is an error, or a risk that is not accepted.
int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted);

// The files that a command is given.
struct PlanFiles {
  std::string plan;
  std::string playbook;  // a built-in playbook or a file; empty: that of the plan
};

// `natsctl check`. Returns the exit code.
int check_plan(const Settings& settings, const PlanFiles& files);

// `natsctl plan`: prints the steps, and then the findings. Returns the exit code, which does not
// depend on the findings.
int show_plan(const Settings& settings, const PlanFiles& files);

}  // namespace upgrade
