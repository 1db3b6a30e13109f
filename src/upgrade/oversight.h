// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/notifier.h"
#include "upgrade/execute_run.h"

#include <memory>
#include <string>

// Configures a run's approvals, holds and notifications from the command line, the environment and
// the plan.
namespace upgrade {

// Returns `earlier`, overridden by any settings given in `options`.
run::Oversight oversight_of(const RunOptions& options, run::Oversight earlier);

// Returns the settings that the next hop of a multi-hop upgrade inherits from this run.
run::Oversight oversight_after(const run::RunState& state);

// Returns the webhook URL from --notify-file, NATSCTL_NOTIFY or the plan, in that order of
// precedence. Returns an empty string if none is set. Errors mention the source, but never the URL
// (I21).
base::Result<std::string> webhook_url(const run::Oversight& oversight, const plan::Plan& plan);

// Starts posting notifications, or returns null if there is no webhook. An unreadable URL only
// prints a warning, because the run may still need to start a server.
std::unique_ptr<output::Notifier> start_notifier(const run::Oversight& oversight,
                                                 const plan::Plan& plan,
                                                 const run::fs::path& journal);

// Waits briefly for pending notifications, and reports any that were not delivered. Only a second
// Ctrl-C cancels the wait, so that the pause caused by the first Ctrl-C is still posted.
void wait_for_last_posts(output::Notifier& notifier, const Settings& settings);

}  // namespace upgrade
