// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/notifier.h"
#include "upgrade/execute_run.h"

#include <memory>
#include <string>

// Approvals, holds and notifications of a run, as the command line, the environment and the plan ask
// for them.
namespace upgrade {

// Returns `earlier` with the settings that the options replace.
run::Oversight oversight_of(const RunOptions& options, run::Oversight earlier);

// Returns what the next run on a path of releases inherits from this one.
run::Oversight oversight_after(const run::RunState& state);

// Returns the URL of the webhook from --notify-file, else from NATSCTL_NOTIFY, else from the source
// that the plan names. Empty: there is none. An error names the source, but never the URL (I21).
base::Result<std::string> webhook_url(const run::Oversight& oversight, const plan::Plan& plan);

// Returns null if there is no webhook. If its URL cannot be read, this says so and the run goes on,
// because the run may have a server to start.
std::unique_ptr<output::Notifier> start_notifier(const run::Oversight& oversight,
                                                 const plan::Plan& plan,
                                                 const run::fs::path& journal);

// Waits briefly, and says if a post was not delivered. Only a second Ctrl-C ends the wait, so that the
// webhook learns of the pause that the first one has caused.
void wait_for_last_posts(output::Notifier& notifier, const Settings& settings);

}  // namespace upgrade
