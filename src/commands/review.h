// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "commands/release_path.h"
#include "commands/session.h"
#include "config/differences.h"
#include "findings/acceptances.h"
#include "playbook/preview.h"
#include "rules/advice.h"
#include "rules/advisories.h"
#include "run/run_state.h"

#include <functional>
#include <optional>
#include <string>

// Plans the steps of a run and performs its preflight checks; the combined result is called a
// review. The `check`, `upgrade` and `rehearse` commands share this code, so they report the same
// findings.
namespace commands {

extern const findings::Kind kNoTempNode;

// The changes that `natsctl reload` applies to one server.
struct ConfigChange {
  std::vector<config::Difference> differences = {};
  std::vector<std::string> replaced = {};  // files that natsctl installs
  std::vector<std::string> edited = {};    // files that may have changed since they were loaded
  rules::ReloadPrediction prediction = {};
};

struct Review {
  // The plan for upgrading to the first release in `path`, with each node's binary or image
  // resolved. The temporary node is disabled in this plan if it cannot run.
  plan::Plan plan;
  std::string playbook;  // playbook name
  cluster::Snapshot now;
  ReleasePath path;
  playbook::Preview preview = {};                           // steps to reach the first release
  findings::Findings findings = {};                         // findings for the whole upgrade
  std::optional<run::RunRecord> predecessor = {};           // unfinished run to take over
  std::optional<run::RunRecord> paused_run = {};            // run to leave paused
  std::map<std::string, ConfigChange> config_changes = {};  // by node
  std::vector<std::string> change_lines = {};               // "max_payload: 1048576 → 2097152"
  // The streams and consumers to scale, if the scaling budget does not cover all of them.
  std::optional<std::vector<std::string>> kept_online = {};
  std::optional<cluster::Diagnosis> fault =
      {};  // the reason for a recovery restart (operations/recovery_restart.h)

  std::vector<std::string> subjects_of(const findings::Kind& kind) const;
  bool has_error() const;
  rules::AdvisoryChange advisories() const;  // of the last release on the path
};

// Polls at least twice, and waits out leader elections and missed polls, which also occur in a
// healthy cluster. Does not wait for a server that has never responded, or has disabled
// JetStream.
cluster::Snapshot poll_between_elections(const Session& session);

// Polls the cluster, chooses the upgrade path, downloads its releases, and runs the preflight
// checks. Modifies only the download cache.
Review review_cluster(const Session& session,
                      const playbook::Playbook& playbook,
                      const run::Leases::Status& unfinished = {});

// Checks the hosts, the configs and the release, which needs no monitoring. Prints the verdict, and
// returns the exit code.
int review_unmonitored(Session& session);

// Returns the overview that precedes the findings and the confirmation prompt.
std::string overview_of(const Session& session, const Review& review, run::Approve approve);

// Returns the row of an overview that says where the servers are; empty for local processes.
std::string overview_of_target(const Session& session);

// Checks that everything named in the command-line options, such as a server to remove, exists in
// the cluster. Returns 0 if so; otherwise prints an error and returns the exit code.
int verify_names(const Session& session, const Review& review);

// What print_verdict() shows or refers to besides the findings.
struct VerdictContext {
  std::optional<rules::Advice> advice = {};
  base::Json json = {};                           // further keys of the JSON output
  std::string overview = {};                      // the text printed before
  std::vector<cluster::Diagnosis> problems = {};  // for the commands that cure the findings
};

// Prints the findings and a verdict, as text or as JSON. Returns the exit code: success unless
// there is an error, or a risk that is not accepted.
int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted,
                  const VerdictContext& context = {});

// Formats these commands for the current cluster, so that they can be copied.
std::string remedies_text(const Settings& settings,
                          const std::vector<cluster::RemedyCommand>& commands);

struct RehearsalResult {
  run::Reason reason = run::Reason::not_ready;  // or succeeded, or rehearsal_failed
  std::string text;  // three lines: the verdict, the evidence or cause, and the consequence
};

// The contents and options of the confirmation prompt that precedes a run.
struct Confirmation {
  std::string overview;
  findings::Findings findings;
  std::string action;
  bool is_confirmed = false;  // set by --yes, which does not accept any risks
  std::function<RehearsalResult()> rehearse = nullptr;
  // The estimated duration of a rehearsal. If set, the confirmation prompt offers an optional
  // rehearsal. If unset and `rehearse` is provided, the rehearsal runs before the prompt and must
  // succeed.
  std::optional<base::nanoseconds> time_of_rehearsal = {};
};

// Prints the overview and the findings, then asks the operator to confirm the action, such as
// "Upgrade", unless `is_confirmed` is set. If the operator agrees, the displayed risks are marked
// as accepted in `session.plan`. Returns 0 to proceed, or the exit code to stop with.
int confirm(Session& session, const Confirmation& confirmation);

// Tells an interactive user that natsctl is checking the cluster, which may take a while.
void announce_review(const Settings& settings);

}  // namespace commands
