// SPDX-License-Identifier: Apache-2.0
#include "commands/run_controls.h"

#include "base/environment.h"
#include "base/wait.h"
#include "net/download.h"
#include "net/secret.h"
#include "output/console.h"
#include "run/control_request.h"

#include <system_error>
#include <utility>

namespace commands {

namespace {

constexpr const char* kNotifyVariable = "NATSCTL_NOTIFY";

}  // namespace

// Stores absolute paths, because `natsctl resume` may run in a different directory.
run::RunControls controls_from(const RunOptions& options, run::RunControls earlier) {
  std::error_code failure;
  const auto directory = run::fs::current_path(failure);
  earlier.approve = run::parse_approve(options.approve).value_or(earlier.approve);
  if (!options.hold_while.empty()) {
    earlier.hold_while = options.hold_while;
    earlier.hold_directory = directory.string();
  }
  if (!options.notify_file.empty())
    earlier.notify_file = (directory / options.notify_file).string();
  return earlier;
}

run::RunControls controls_for_next_hop(const run::RunState& state) {
  auto controls = state.controls;
  const auto nodes = playbook::members_of(state.steps);
  if (!nodes.empty()) controls.previous_node = nodes.back();
  return controls;
}

base::Result<std::string> webhook_url(const run::RunControls& controls) {
  const bool has_file = !controls.notify_file.empty();
  if (!has_file && base::environment_variable(kNotifyVariable).empty()) return std::string();
  const std::string source = has_file ? "--notify-file" : kNotifyVariable;
  auto url = net::read_secret(has_file ? plan::Secret{.file = controls.notify_file}
                                       : plan::Secret{.variable = kNotifyVariable});
  if (!url) return std::move(url).error().in(source);
  if (net::is_http_url(*url)) return url;
  return base::Error(base::ErrorCode::invalid,
                     source + ": invalid webhook URL; it must begin with https:// or http://");
}

std::unique_ptr<output::Notifier> start_notifier(const run::RunControls& controls,
                                                 const run::fs::path& journal) {
  const auto url = webhook_url(controls);
  if (!url) output::print_error(url.error().what + "; continuing without notifications");
  if (!url || url->empty()) return nullptr;
  return std::make_unique<output::Notifier>(*url, journal, output::Notifier::Timing());
}

void wait_for_last_posts(output::Notifier& notifier, const Settings& settings) {
  const base::WaitScope scope({.stop = settings.interrupt->immediate()});
  if (const auto delivered = notifier.finish(); !delivered)
    output::print_error(delivered.error().what);
}

}  // namespace commands
