// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/differences.h"
#include "findings/acceptances.h"
#include "playbook/preview.h"
#include "rules/advice.h"
#include "run/run_state.h"
#include "upgrade/release_path.h"
#include "upgrade/session.h"

#include <functional>
#include <optional>
#include <string>

// What natsctl knows before a run: the steps, and the findings of all checks. `check`,
// `upgrade` and `rehearse` show the same review, so they cannot disagree.
namespace upgrade {

extern const findings::Kind kNoTempNode;

// What a server gets from `natsctl reload`.
struct ConfigChange {
  std::vector<config::Difference> differences = {};
  std::vector<std::string> replaced = {};  // the files that natsctl puts in place
  std::vector<std::string> edited = {};  // those that may have changed since the server loaded them
  rules::ReloadPrediction prediction = {};
};

struct Review {
  // The plan of the first run: with the first release of the path, with the binary or image of each node,
  // and without a temporary node that cannot run.
  plan::Plan plan;
  std::string playbook;  // its name
  cluster::Snapshot now;
  ReleasePath path;
  playbook::Preview preview = {};                  // of the first run
  findings::Findings findings = {};                // of the whole path
  std::optional<run::RunRecord> predecessor = {};  // the unfinished run that the steps take over
  std::optional<run::RunRecord> paused_run = {};   // the one that they leave paused
  std::map<std::string, ConfigChange> config_changes = {};  // by node
  std::vector<std::string> change_lines = {};               // "max_payload: 1048576 → 2097152"

  std::vector<std::string> subjects_of(const findings::Kind& kind) const;
  bool has_error() const;
};

// Polls the cluster, chooses the path, gets its releases, and runs the checks. Changes nothing but the
// cache of downloaded releases.
Review review_cluster(const Session& session,
                      const playbook::Playbook& playbook,
                      const run::Leases::Status& unfinished = {});

// Prints an error and returns its exit code if the options name what the cluster lacks; otherwise 0.
int verify_names(const Session& session, const Review& review);

// Prints the findings and a verdict, as text or as JSON. Returns the exit code: success unless
// there is an error, or a risk that is not accepted.
int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted,
                  const std::optional<rules::Advice>& advice = {});

// Returns the lines with the command `natsctl repair` for the cluster of the present command.
std::string repair_hint(const Settings& settings);

struct RehearsalResult {
  run::Reason reason = run::Reason::not_ready;  // or succeeded, or rehearsal_failed
  std::string text;  // three lines: the verdict, its evidence or cause, and what follows from it
};

// Prints `overview` and the findings, and asks the operator unless `is_confirmed`. `action` begins
// the question: "Upgrade". A yes adds the risks that were shown to the session's plan. Returns 0 to
// go on, otherwise the exit code.
struct Confirmation {
  std::string overview;
  findings::Findings findings;
  std::string action;
  bool is_confirmed = false;  // as by --yes, which accepts no risk
  std::function<RehearsalResult()> rehearse = nullptr;
  // With a value, the question offers the rehearsal. Otherwise it comes first, and has to pass.
  std::optional<base::nanoseconds> time_of_rehearsal = {};
};

int confirm(Session& session, const Confirmation& confirmation);

// `natsctl check`. Without a target, it also says whether to upgrade. Returns the exit code.
int check_plan(const Settings& settings, const PlanSource& source);

// `natsctl upgrade --dry-run`: as `check`, and with the steps in JSON output. Returns the exit code, which only an
// error changes, and no risk.
int show_plan(const Settings& settings, const PlanSource& source);

// Tells a person at a terminal what natsctl does until the first screen, which may take a while.
void announce_review(const Settings& settings);

}  // namespace upgrade
