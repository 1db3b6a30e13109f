// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "commands/settings.h"
#include "web/options.h"

#include <optional>
#include <string>

// Implements the --web option, which serves a live progress page for a run. Each function prints
// its own errors.
namespace commands {

// Starts the web server if --web was given, and returns `options` with the server attached, or
// nullopt if it cannot start. All of the command's runs share the server. Call this before the
// confirmation prompt (invariant I24).
std::optional<RunOptions> with_site(const Settings& settings, RunOptions options);

// Switches the web page to the given run, and prints the page's URL once for all its hops. Unless stderr is a terminal, a URL
// with a token goes to a private file instead.
void show_on_site(web::Site& site, const std::string& run);

// Implements `natsctl report --web`: serves a run's page until a signal arrives. With
// `follows_latest`, switches to newer runs as they start. Returns the exit code.
int serve_report(const Settings& settings,
                 const web::Options& options,
                 const std::string& run,
                 bool follows_latest);

}  // namespace commands
