// SPDX-License-Identifier: Apache-2.0
#include "net/secret.h"

#include "base/base64.h"
#include "base/json.h"
#include "base/json_file.h"
#include "base/text.h"
#include "base/text_file.h"
#include "net/secret_command.h"

#include <cstdlib>
#include <map>
#include <mutex>
#include <vector>

#include <fmt/format.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<std::string> read_json_field(const plan::Secret& secret) {
  const auto json = TRY(base::read_json_file(secret.file, base::limits::kCredentials));
  if (json[secret.field].text().empty()) {
    return Error(
        ErrorCode::not_found,
        fmt::format("{} does not contain the field `{}`", secret.file.string(), secret.field));
  }
  auto value = json[secret.field].text();
  // Source: github.com/nats-io/jsm.go natscontext/resolver_data.go
  if (!base::lower(value).starts_with("data:")) return value;
  const auto comma = value.find(',');
  auto decoded = base::from_base64(value.substr(comma + 1));
  if (decoded && base::lower(value.substr(0, comma)).ends_with(";base64")) return decoded;
  return Error(
      ErrorCode::invalid,
      fmt::format("{}: `{}` is not a data: URI in base64", secret.file.string(), secret.field));
}

// Returns the one instance of this process for the command.
SecretCommand& secret_command(const std::string& text) {
  static std::mutex mutex;
  static std::map<std::string, SecretCommand> commands;
  const std::lock_guard lock(mutex);
  return commands.try_emplace(text, text).first->second;
}

std::vector<SecretCommand*> commands_of(const plan::Auth& auth) {
  std::vector<SecretCommand*> commands;
  for (const auto* secret : {&auth.password, &auth.token, &auth.nkey}) {
    if (secret->variable.empty() && !secret->command.empty())
      commands.push_back(&secret_command(secret->command));
  }
  return commands;
}

}  // namespace

Result<std::string> read_secret_text(const plan::Secret& secret) {
  if (!secret.variable.empty()) {
    const char* value = std::getenv(secret.variable.c_str());  // NOLINT(concurrency-mt-unsafe)
    if (value) return std::string(value);
    return Error(ErrorCode::not_found,
                 fmt::format("environment variable {} is not set", secret.variable));
  }
  if (!secret.command.empty()) return secret_command(secret.command).read();
  if (!secret.field.empty()) return read_json_field(secret);
  return base::read_text_file(secret.file, base::limits::kCredentials);
}

Result<std::string> read_secret(const plan::Secret& secret) {
  const auto text = TRY(read_secret_text(secret));
  auto line = base::split(text, '\n').front();
  if (secret.variable.empty() && secret.command.empty() && base::trim(line).empty()) {
    return Error(ErrorCode::invalid,
                 fmt::format("{}: the {} is empty; put the secret on the first line",
                             secret.file.string(),
                             base::trim(text).empty() ? "file" : "first line"));
  }
  // Only an editor or a command adds blanks by accident.
  if (secret.variable.empty() && secret.field.empty()) return std::string(base::trim(line));
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

Result<bool> refresh_rejected_secrets(const plan::Auth& auth) {
  bool has_changed = false;
  for (auto* command : commands_of(auth))
    has_changed = TRY(command->refresh_after_rejection()) || has_changed;
  return has_changed;
}

void note_accepted_secrets(const plan::Auth& auth) {
  for (auto* command : commands_of(auth))
    command->note_acceptance();
}

}  // namespace net
