// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "output/notifier.h"

#include <memory>
#include <string>

// Configures how a run is supervised: when it asks for approval, when it waits (--hold-while), and
// where it posts notifications. The settings come from the command line and the environment.
namespace commands {

// Returns the --approve, --hold-while and notification settings for a run. Values given in
// `options` override those in `earlier`.
run::RunControls controls_from(const RunOptions& options, run::RunControls earlier);

// Returns the --approve, --hold-while and notification settings to pass on to the next run. Used
// when an upgrade takes several runs, one per version.
run::RunControls controls_for_next_hop(const run::RunState& state);

// Returns the webhook URL from --notify-file, or else from NATSCTL_NOTIFY. Returns an empty string
// if neither is set. Errors mention the source, but never the URL (invariant I21).
base::Result<std::string> webhook_url(const run::RunControls& controls);

// Starts posting the run's progress to the webhook. Returns null if no webhook is configured. If
// the URL cannot be read, prints a warning and returns null instead of failing, so that the run can
// still bring a stopped server back up.
std::unique_ptr<output::Notifier> start_notifier(const run::RunControls& controls,
                                                 const run::fs::path& journal);

// Waits briefly for pending notifications, and reports any that were not delivered. The first
// Ctrl-C does not cancel this wait, so that the notification about the resulting pause is still
// sent. A second Ctrl-C does.
void wait_for_last_posts(output::Notifier& notifier, const Settings& settings);

}  // namespace commands
