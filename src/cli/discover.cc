// SPDX-License-Identifier: Apache-2.0

// The discover command: writes a plan from a running cluster.
#include "base/shell.h"
#include "base/text.h"
#include "cli/command.h"
#include "commands/session.h"
#include "plan/plan_writer.h"
#include "rehearsal/cluster_snapshot.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

int write_snapshot(Session& session, const run::fs::path& file) {
  const auto cluster = rehearsal::read_cluster(
      session.plan, *session.poller, session.poller->fetch(), session.executors);
  if (const int exit_code = output::fail_if_interrupted(session.settings.output)) return exit_code;
  if (!cluster) return fail(cluster.error(), run::kRefused);
  if (auto written = base::write_file(file, rehearsal::to_text(*cluster)); !written)
    return fail(written.error(), run::kInternalError);
  print_line(fmt::format("{}: {}, {}; next: natsctl rehearse PLAN --snapshot {}",
                         file.string(),
                         base::count_of(cluster->nodes.size(), "server"),
                         base::count_of(cluster->streams.size(), "stream"),
                         base::shell_word(file.string())));
  return run::kSuccess;
}

int write_plan(const Globals& globals, const commands::PlanSource& source, const std::string& out) {
  const auto loaded =
      commands::discover_plan(globals, source, run::fs::absolute(out.empty() ? "plan.yaml" : out));
  if (!loaded.plan) return loaded.exit_code;
  for (const auto& name : loaded.down)
    print_error(name + (loaded.plan->is_member(name) ? " is down; review its entry in the plan"
                                                     : " is down and was left out of the plan"));
  for (const auto& server : loaded.missing)
    print_error(server.name + " was left out of the plan: " + server.cause);

  const auto text = plan::write_plan(*loaded.plan, loaded.comments);
  if (out.empty()) {
    print(text);
    return run::kSuccess;
  }
  if (std::error_code failure; run::fs::exists(out, failure)) {
    print_error(loaded.plan->file.string() + ": file already exists; not overwritten");
    return run::kUsageError;
  }
  if (const auto written = base::write_file(loaded.plan->file, text); !written)
    return fail(written.error(), run::kInternalError);
  print_line(fmt::format("{}: {}; {}natsctl check {}",
                         out,
                         base::count_of(loaded.plan->nodes.size(), "server"),
                         source.names_release() || source.is_file()
                             ? "next, run: "
                             : "set release.version, then run: ",
                         base::shell_word(out)));
  return run::kSuccess;
}

}  // namespace

Command discover_command() {
  return {"discover", "Write a plan for a running cluster", [](CLI::App& app) -> Run {
            auto source = std::make_shared<commands::PlanSource>();
            source->purpose = discover::Purpose::draft;
            auto out = std::make_shared<std::string>();
            auto snapshot = std::make_shared<std::string>();
            add_target_options(app, *source);
            app.add_option("-o,--out", *out, "Output file; default: stdout")->type_name("FILE");
            app.add_option("--snapshot",
                           *snapshot,
                           "Instead of a plan, write a cluster snapshot for `natsctl rehearse "
                           "--snapshot` to this file")
                ->type_name("FILE")
                ->excludes("--out");
            return [source, out, snapshot](const Globals& globals) {
              if (snapshot->empty()) return write_plan(globals, *source, *out);
              const auto [session, failure] = commands::open_session(globals, *source);
              return session ? write_snapshot(*session, *snapshot) : failure;
            };
          }};
}

}  // namespace cli
