// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/settings.h"
#include "web/options.h"

#include <optional>
#include <string>

// The option --web of the commands. The functions print their errors.
namespace upgrade {

// Returns the options with the site that --web asks for, which serves all runs of the command.
// Returns nothing if it cannot be served. Call it before the confirmation (I24).
std::optional<RunOptions> with_site(const Settings& settings, RunOptions options);

// Makes the site show the run, and prints its URL.
void show_on_site(web::Site& site, const std::string& run);

// `natsctl report --web`: serves a run until a signal arrives. With `follows_latest`, a later run
// replaces it. Returns the exit code.
int serve_report(const Settings& settings,
                 const web::Options& options,
                 const std::string& run,
                 bool follows_latest);

}  // namespace upgrade
