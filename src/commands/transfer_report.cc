// SPDX-License-Identifier: Apache-2.0
#include "commands/transfer_report.h"

#include "output/console.h"
#include "output/findings_text.h"

#include <memory>
#include <mutex>

#include <fmt/core.h>

namespace commands {

base::ProgressScope print_progress() {
  struct LastLine {
    std::mutex mutex;
    base::Time time;
  };

  return base::ProgressScope([last = std::make_shared<LastLine>()](const std::string& text) {
    constexpr auto kInterval = std::chrono::seconds(3);
    const auto now = base::current_clock().now();
    const std::lock_guard lock(last->mutex);
    if (last->time != base::Time() && now - last->time < kInterval) return;
    last->time = now;
    output::print_error(text);
  });
}

std::string transfer_headline(const Settings& settings,
                              const plan::Plan& plan,
                              const std::string& facts) {
  const auto terminal = settings.terminal();
  const auto name =
      terminal.paint(output::Color::bold, plan.cluster.empty() ? "cluster" : plan.cluster);
  return output::wrap(fmt::format("{}  {}   {}", name, settings.command, facts), terminal.width);
}

int report_transfer(const Settings& settings,
                    const findings::Acceptances& accepted,
                    const TransferResult& result) {
  const int exit_code = exit_code_of(result.reason);
  if (settings.output == output::Output::text) {
    output::print_line(
        exit_code == run::kSuccess ? result.text : output::with_reason(result.text, result.reason));
    return exit_code;
  }
  auto json = base::Json::object({{"reason", id_of(result.reason)},
                                  {"exit_code", exit_code},
                                  {"text", result.text},
                                  {"findings", output::findings_json(result.findings, accepted)}});
  json.merge(result.json);
  output::print_line(settings.output == output::Output::json ? json.dump_pretty() : json.dump());
  return exit_code;
}

int fail_transfer(const Settings& settings,
                  const base::Error& error,
                  const std::string& if_interrupted) {
  if (error.code == base::ErrorCode::canceled)
    return output::fail(
        settings.output, run::Reason::interrupted, "interrupted; " + if_interrupted);
  if (error.code == base::ErrorCode::refused)
    return output::fail(settings.output, run::Reason::locked, error.what);
  const bool is_input = error.code == base::ErrorCode::invalid;
  return output::fail(settings.output,
                      is_input ? run::Reason::usage_error : run::Reason::internal_error,
                      error.what);
}

}  // namespace commands
