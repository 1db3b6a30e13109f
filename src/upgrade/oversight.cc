// SPDX-License-Identifier: Apache-2.0
#include "upgrade/oversight.h"

#include "base/environment.h"
#include "base/wait.h"
#include "net/download.h"
#include "net/secret.h"
#include "output/console.h"
#include "run/control_request.h"

#include <system_error>
#include <utility>

namespace upgrade {

namespace {

constexpr const char* kNotifyVariable = "NATSCTL_NOTIFY";

// Returns the source of the URL, and its name for messages.
std::pair<plan::Secret, std::string> webhook_source(const run::Oversight& oversight,
                                                    const plan::Plan& plan) {
  if (!oversight.notify_file.empty()) return {{.file = oversight.notify_file}, "--notify-file"};
  if (!base::environment_variable(kNotifyVariable).empty())
    return {{.variable = kNotifyVariable}, kNotifyVariable};
  return {plan.notify, "`notify` in the plan"};
}

}  // namespace

// Stores absolute paths, because `natsctl resume` may run in a different directory.
run::Oversight oversight_of(const RunOptions& options, run::Oversight earlier) {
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

run::Oversight oversight_after(const run::RunState& state) {
  auto oversight = state.oversight;
  const auto nodes = playbook::members_of(state.steps);
  if (!nodes.empty()) oversight.previous_node = nodes.back();
  return oversight;
}

base::Result<std::string> webhook_url(const run::Oversight& oversight, const plan::Plan& plan) {
  const auto [secret, source] = webhook_source(oversight, plan);
  if (secret.empty()) return std::string();
  auto url = net::read_secret(secret);
  if (!url) return std::move(url).error().in(source);
  if (net::is_http_url(*url)) return url;
  return base::Error(base::ErrorCode::invalid,
                     source + ": invalid webhook URL; it must begin with https:// or http://");
}

std::unique_ptr<output::Notifier> start_notifier(const run::Oversight& oversight,
                                                 const plan::Plan& plan,
                                                 const run::fs::path& journal) {
  const auto url = webhook_url(oversight, plan);
  if (!url) output::print_error(url.error().what + "; continuing without notifications");
  if (!url || url->empty()) return nullptr;
  return std::make_unique<output::Notifier>(*url, journal, output::Notifier::Timing());
}

void wait_for_last_posts(output::Notifier& notifier, const Settings& settings) {
  const base::WaitScope scope({.stop = settings.interrupt->immediate()});
  if (const auto delivered = notifier.finish(); !delivered)
    output::print_error(delivered.error().what);
}

}  // namespace upgrade
