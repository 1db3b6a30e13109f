// SPDX-License-Identifier: Apache-2.0
#include "plan/secret_arguments.h"

#include <algorithm>

#include <fmt/core.h>

namespace plan {

namespace {

// Returns whether the value of the flag is a secret. nats-server accepts one or two dashes.
bool is_secret_flag(std::string_view flag) {
  if (!flag.starts_with('-')) return false;
  flag.remove_prefix(flag.starts_with("--") ? 2 : 1);
  return flag == "pass" || flag == "auth";
}

// Replaces the passwords, or the tokens, of all URLs in a list like "nats://a:b@h1,nats://c@h2".
std::string redact_urls(std::string text) {
  constexpr std::string_view kAfterScheme = "://";
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find(',', at), text.size());
    const auto scheme = text.find(kAfterScheme, at);
    const bool is_url = scheme < end;
    const auto login = is_url ? scheme + kAfterScheme.size() : at;
    const auto host = text.rfind('@', end);
    const auto colon = text.find(':', login);
    const bool has_password = colon < host;
    at = end + 1;
    if (host == std::string::npos || host < login || (!is_url && !has_password)) continue;
    const auto secret = has_password ? colon + 1 : login;
    at = at + kSecret.size() - (host - secret);
    text.replace(secret, host - secret, kSecret);
  }
  return text;
}

bool is_redacted(const std::string& argument) {
  return argument.contains(kSecret);
}

}  // namespace

std::vector<std::string> without_secrets(std::vector<std::string> args) {
  for (std::size_t i = 0; i < args.size(); ++i) {
    const auto equals = args[i].find('=');
    if (i > 0 && is_secret_flag(args[i - 1])) {
      args[i] = kSecret;
    } else if (equals != std::string::npos && is_secret_flag(args[i].substr(0, equals))) {
      args[i].replace(equals + 1, std::string::npos, kSecret);
    } else if (equals != std::string::npos && args[i].starts_with('-')) {
      args[i] = args[i].substr(0, equals + 1) + redact_urls(args[i].substr(equals + 1));
    } else {
      args[i] = redact_urls(args[i]);
    }
  }
  return args;
}

bool has_redacted_secrets(const std::vector<std::string>& args) {
  return std::any_of(args.begin(), args.end(), is_redacted);
}

base::Result<std::vector<std::string>> with_secrets(std::vector<std::string> args,
                                                    const std::vector<std::string>& running) {
  const auto redacted = without_secrets(running);
  const auto original = args;
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (!is_redacted(args[i])) continue;

    // A redacted value is ambiguous by itself, so also match the preceding flag.
    const bool is_value = i > 0 && original[i] == kSecret;
    std::size_t at = is_value ? 1 : 0;
    while (at < redacted.size() &&
           (redacted[at] != original[i] || (is_value && redacted[at - 1] != original[i - 1])))
      ++at;
    if (at >= redacted.size()) {
      return base::Error(
          base::ErrorCode::invalid,
          fmt::format(
              "args: cannot fill in {0} in '{1}': the running server does not have this argument; "
              "use ${{VARIABLE}} instead of {0}, and set VARIABLE in natsctl's environment",
              kSecret,
              is_value ? original[i - 1] + " " + original[i] : original[i]));
    }

    args[i] = running[at];
  }
  return args;
}

}  // namespace plan
