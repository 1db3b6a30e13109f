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

// The review that precedes a run: the planned steps and the findings of all preflight checks.
// `check`, `upgrade` and `rehearse` share it, so they cannot disagree.
namespace upgrade {

extern const findings::Kind kNoTempNode;

// The changes that `natsctl reload` applies to one server.
struct ConfigChange {
  std::vector<config::Difference> differences = {};
  std::vector<std::string> replaced = {};  // files that natsctl installs
  std::vector<std::string> edited = {};    // files that may have changed since they were loaded
  rules::ReloadPrediction prediction = {};
};

struct Review {
  // The plan for the first hop, with each node's binary or image resolved. The temporary node is
  // disabled if it cannot run.
  plan::Plan plan;
  std::string playbook;  // playbook name
  cluster::Snapshot now;
  ReleasePath path;
  playbook::Preview preview = {};                           // steps of the first hop
  findings::Findings findings = {};                         // findings for all hops
  std::optional<run::RunRecord> predecessor = {};           // unfinished run to take over
  std::optional<run::RunRecord> paused_run = {};            // run to leave paused
  std::map<std::string, ConfigChange> config_changes = {};  // by node
  std::vector<std::string> change_lines = {};               // "max_payload: 1048576 → 2097152"

  std::vector<std::string> subjects_of(const findings::Kind& kind) const;
  bool has_error() const;
};

// Polls the cluster, chooses the upgrade path, downloads its releases, and runs the preflight
// checks. Modifies only the download cache.
Review review_cluster(const Session& session,
                      const playbook::Playbook& playbook,
                      const run::Leases::Status& unfinished = {});

// Returns 0 if everything that the options refer to exists in the cluster. Otherwise prints an
// error and returns the exit code.
int verify_names(const Session& session, const Review& review);

// Prints the findings and a verdict, as text or as JSON. Returns the exit code: success unless
// there is an error, or a risk that is not accepted.
int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted,
                  const std::optional<rules::Advice>& advice = {});

// Returns a hint that shows the `natsctl repair` command for the current cluster.
std::string repair_hint(const Settings& settings);

struct RehearsalResult {
  run::Reason reason = run::Reason::not_ready;  // or succeeded, or rehearsal_failed
  std::string text;  // three lines: the verdict, the evidence or cause, and the consequence
};

// Input for confirm(), which prints `overview` and the findings, and prompts the operator unless
// `is_confirmed`. The prompt starts with `action`, such as "Upgrade". Confirming accepts the
// displayed risks in the session's plan. confirm() returns 0 to continue, or an exit code.
struct Confirmation {
  std::string overview;
  findings::Findings findings;
  std::string action;
  bool is_confirmed = false;  // set by --yes, which does not accept any risks
  std::function<RehearsalResult()> rehearse = nullptr;
  // If set, the prompt offers an optional rehearsal of this duration. Otherwise `rehearse` runs
  // before the prompt and must pass.
  std::optional<base::nanoseconds> time_of_rehearsal = {};
};

int confirm(Session& session, const Confirmation& confirmation);

// Implements `natsctl check`. Without a target version, also advises whether to upgrade. Returns
// the exit code.
int check_plan(const Settings& settings, const PlanSource& source);

// Implements `natsctl upgrade --dry-run`, which is like `check` but includes the steps in JSON
// output. Returns the exit code, which is nonzero for errors but not for risks.
int show_plan(const Settings& settings, const PlanSource& source);

// Tells an interactive user that natsctl is checking the cluster, which may take a while.
void announce_review(const Settings& settings);

}  // namespace upgrade
