// SPDX-License-Identifier: Apache-2.0
#include "commands/run_report.h"

#include "base/environment.h"
#include "output/run_summary.h"
#include "run/path_reader.h"
#include "web/document.h"

namespace commands {

namespace {

// Returns the path as a shell user would type it.
std::string abbreviate_home(const run::fs::path& file) {
  const auto home = base::environment_variable("HOME") + "/";
  const auto path = file.string();
  return home.size() > 2 && path.starts_with(home) ? "~/" + path.substr(home.size()) : path;
}

}  // namespace

bool write_report(const run::RunStore& store,
                  const std::string& run,
                  const std::string& additional_file,
                  const std::vector<run::Event>& fallback) {
  const auto events = run::load_path(store.journal_of(run));
  const auto page = web::html_report(events ? *events : fallback);
  const auto stored = base::write_file(store.report_of(run), page, base::FileMode::secret);
  if (!stored) output::print_error(stored.error().what);
  if (!additional_file.empty()) {
    if (auto written = base::write_file(additional_file, page); !written)
      output::print_error(written.error().what);
  }
  return static_cast<bool>(stored);
}

void print_next_steps(const Settings& settings, const run::RunState& state, bool has_report) {
  if (settings.output != output::Output::text) return;
  const auto terminal = settings.terminal();
  if (has_report)
    output::print_line(terminal.paint(output::Color::dim, "report") + "  " +
                       abbreviate_home(settings.store().report_of(state.run)));
  output::print(output::commands_text(run::recovery_options(state), terminal));
}

}  // namespace commands
