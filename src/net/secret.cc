// SPDX-License-Identifier: Apache-2.0
#include "net/secret.h"

#include "base/files.h"
#include "base/json.h"
#include "base/process.h"
#include "base/text.h"

#include <cstdlib>

#include <fmt/format.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<std::string> read_json_field(const plan::Secret& secret) {
  const auto json = base::Json::parse(TRY(base::read_file(secret.file)));
  if (!json || (*json)[secret.field].text().empty()) {
    return Error(
        ErrorCode::not_found,
        fmt::format("{} does not contain the field `{}`", secret.file.string(), secret.field));
  }
  return (*json)[secret.field].text();
}

Result<std::string> run_secret_command(const std::string& text) {
  auto outcome = base::run_command(
      {.argv = {"/bin/sh", "-c", text}, .logged_as = "the command that prints a secret"});
  // The output is not reported because it may contain the secret.
  if (!outcome) {
    return Error(outcome.error().code, fmt::format("command `{}` did not finish", text));
  }
  if (outcome->ok()) return outcome->output;
  return Error(ErrorCode::io,
               fmt::format("command `{}` exited with status {}", text, outcome->status));
}

}  // namespace

Result<std::string> read_secret_text(const plan::Secret& secret) {
  if (!secret.variable.empty()) {
    const char* value = std::getenv(secret.variable.c_str());  // NOLINT(concurrency-mt-unsafe)
    if (value) return std::string(value);
    return Error(ErrorCode::not_found,
                 fmt::format("environment variable {} is not set", secret.variable));
  }
  if (!secret.command.empty()) return run_secret_command(secret.command);
  if (!secret.field.empty()) return read_json_field(secret);
  return base::read_file(secret.file);
}

Result<std::string> read_secret(const plan::Secret& secret) {
  const auto text = TRY(read_secret_text(secret));
  return std::string(base::trim(base::split(text, '\n').front()));
}

}  // namespace net
