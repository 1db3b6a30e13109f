// SPDX-License-Identifier: Apache-2.0
#include "net/secret_command.h"

#include "base/printable.h"
#include "base/process.h"
#include "base/redact.h"
#include "base/surroundings.h"
#include "base/text.h"

#include <utility>

#include <fmt/format.h>

namespace net {

namespace {

constexpr auto kFirstCommandDelay = std::chrono::seconds(2);
constexpr std::size_t kMaxQuotedBytes = 400;

// A command may echo its secret in a diagnostic or a shell trace.
std::string quote_errors(std::string errors, const std::string& secrets) {
  for (const auto& line : base::split(secrets, '\n')) {
    if (!base::trim(line).empty()) errors = base::replace_all(errors, base::trim(line), "***");
  }
  std::vector<std::string> lines;
  for (const auto& line : base::split(base::redacted_output(errors), '\n')) {
    if (!base::trim(line).empty()) lines.emplace_back(base::trim(line));
  }
  return base::shortened(base::printable_line(base::join(lines, " ")), kMaxQuotedBytes);
}

}  // namespace

base::Result<std::string> SecretCommand::run() const {
  using base::Error;
  using base::ErrorCode;
  const auto outcome = base::run_command(base::operator_command(
      command_,
      {.argv = {}, .separate_stderr = true, .logged_as = "the command that prints a secret"}));
  if (!outcome)
    return Error(outcome.error().code, fmt::format("command `{}` did not finish", command_));
  if (!outcome->ok()) {
    const auto errors = quote_errors(outcome->errors, outcome->output + "\n" + secret_);
    return Error(ErrorCode::io,
                 fmt::format("command `{}` exited with status {}{}",
                             command_,
                             outcome->status,
                             errors.empty() ? "" : ": " + errors));
  }
  // Here, stderr may be the secret itself.
  if (base::trim(outcome->output).empty())
    return Error(ErrorCode::io, fmt::format("command `{}` printed nothing to stdout", command_));
  return outcome->output;
}

base::Result<void> SecretCommand::run_if_due() {
  if (runs_ > 0 && (runs_ >= kMaxRuns || base::current_clock().now() < due_)) return {};
  auto result = run();
  if (!result && result.error().code == base::ErrorCode::canceled) return result.error();
  due_ = base::current_clock().now() + kFirstCommandDelay * (1 << (2 * runs_++));
  if (result && std::exchange(secret_, *result) != *result) is_accepted_ = false;
  failure_ = result ? std::nullopt : std::optional(result.error());
  return {};
}

base::Result<std::string> SecretCommand::read() {
  const std::lock_guard lock(mutex_);
  if (secret_.empty()) TRY(run_if_due());
  if (secret_.empty() && failure_) return *failure_;
  return secret_;
}

base::Result<bool> SecretCommand::refresh_after_rejection() {
  const std::lock_guard lock(mutex_);
  const auto rejected = secret_;
  TRY(run_if_due());
  if (failure_) return *failure_;
  return secret_ != rejected;
}

void SecretCommand::note_acceptance() {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(is_accepted_, true)) runs_ = 1;
}

}  // namespace net
