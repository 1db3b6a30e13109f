// SPDX-License-Identifier: Apache-2.0

// The up and down commands: run the plan's servers as processes on this host.
#include "cli/command.h"
#include "rehearsal/local_cluster.h"
#include "upgrade/session.h"

#include <CLI/CLI.hpp>

namespace cli {

namespace {

using Operation = base::Result<void> (*)(rehearsal::LocalCluster&);

int local(const Globals& globals, const std::string& plan, Operation operation) {
  const auto session = Session::open(globals, plan);
  if (!session) return run::kUsageError;
  if (operation == rehearsal::up && !session->complete_releases()) return run::kRefused;
  const auto lock = globals.store().lock({.description = "natsctl up or down", .run = ""});
  if (!lock) return fail(lock.error(), run::kLocked);
  rehearsal::LocalCluster cluster{
      .plan = session->plan,
      .executors = session->executors,
      .poller = *session->poller,
      .clock = *session->clock,
      .stop = globals.graceful(),
      .report_progress = [](const std::string& text) { print_line(text); }};
  if (auto result = operation(cluster); !result) {
    const bool is_canceled = result.error().code == base::ErrorCode::canceled;
    return fail(result.error(), is_canceled ? run::kInterrupted : run::kFailed);
  }
  return run::kSuccess;
}

Command command(const std::string& name, const std::string& summary, Operation operation) {
  return {name, summary, [operation](CLI::App& app) -> Run {
            auto plan = std::make_shared<std::string>();
            app.add_option("PLAN", *plan, "Path of the plan file")->required()->type_name("");
            return [plan, operation](const Globals& globals) {
              return local(globals, *plan, operation);
            };
          }};
}

}  // namespace

Command up_command() {
  return command("up", "Start the plan's servers on this host", rehearsal::up);
}

Command down_command() {
  return command(
      "down", "Stop the plan's servers on this host and delete their directories", rehearsal::down);
}

}  // namespace cli
