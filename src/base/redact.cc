// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include "base/shell.h"
#include "base/text.h"

#include <algorithm>
#include <array>

namespace base {

namespace {

constexpr const char* kRedacted = "...";

std::string redacted_word(const std::string& word) {
  // There is no way to know which part of a script or document is secret.
  if (word.find_first_of(" \t\r\n\"'{$;") != std::string::npos) return kRedacted;
  const auto equals = word.find('=');
  if (equals != std::string::npos && names_secret(word.substr(0, equals)))
    return word.substr(0, equals + 1) + kRedacted;
  const bool is_url = word.contains("://");
  return shell_word(is_url ? redacted_url(word) : word);
}

bool takes_secret(const std::string& word) {
  return word.starts_with('-') && !word.contains('=') && names_secret(word);
}

// The text around a config or client value in a message from nats-server.
// Source: nats-server conf/parse.go, server/reload.go and server/client.go; Go's net/url.
struct QuotedValue {
  std::string_view after;
  std::string_view before = {};  // the value ends at its last match, or at the end of the line
};

constexpr QuotedValue kQuotedValues[] = {
    {"variable reference for '", "' on line"},  // an unquoted password that begins with $
    {"could not be parsed: "},
    {"expected integer, but got '", "'"},
    {"expected float, but got '", "'"},
    {"integer '", "' is out of"},
    {"invalid port \"", "\""},  // a password with a slash
    {"invalid URL escape \"", "\""},
    {"old="},
    {"Token \"", "\""},
    {"map["},
    {"[TRC] "},
};

// Variable names such as NATS_PASSWORD are not redacted, because the operator needs to see them.
bool is_variable_name(std::string_view word) {
  return word.contains('_') &&
         word.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string_view::npos;
}

void redact_quoted_value(std::string& line, const QuotedValue& value) {
  auto begin = line.find(value.after);
  if (begin == std::string::npos) return;
  begin += value.after.size();
  auto end = value.before.empty() ? line.size() : line.rfind(value.before);
  if (end == std::string::npos || end < begin) end = line.size();
  const bool is_defined = line.find("could not be parsed", end) != std::string::npos;
  if (value.after.starts_with("variable") &&
      (is_defined || is_variable_name(line.substr(begin, end - begin))))
    return;
  line.replace(begin, end - begin, kRedacted);
}

// URLs in errors are often malformed, so everything up to the last "@" before the next URL is
// treated as credentials.
std::string redact_urls_in(std::string_view line) {
  constexpr std::string_view kSeparator = "://";
  auto begin = std::min(line.find(kSeparator), line.size());
  std::string text(line.substr(0, begin));
  while (begin < line.size()) {
    const auto part = line.substr(begin, line.find(kSeparator, begin + 1) - begin);
    const auto at = part.rfind('@');
    const auto url =
        part.substr(0, part.find_first_of(" \"'", at == std::string_view::npos ? 0 : at));
    text += redacted_url(url);
    text += part.substr(url.size());
    begin += part.size();
  }
  return text;
}

}  // namespace

bool names_secret(std::string_view name) {
  constexpr std::array kParts = {"pass", "pwd", "token", "auth", "secret", "seed", "key", "jwt"};
  const auto lowered = lower(name);
  return std::ranges::any_of(kParts, [&](const char* part) { return lowered.contains(part); });
}

std::string redacted_url(std::string_view url) {
  std::string text(url);
  const auto scheme = text.find("://");
  const auto start = scheme == std::string::npos ? 0 : scheme + 3;
  // The last "@" also covers a list of URLs, and a password with a "/" or an "@".
  if (const auto at = text.rfind('@'); at != std::string::npos && at >= start)
    text.replace(start, at - start, kRedacted);
  if (const auto query = text.find('?'); query != std::string::npos)
    text.replace(query + 1, std::string::npos, kRedacted);
  return text;
}

std::string redacted_output(std::string_view text) {
  auto lines = split(trim(text), '\n');
  for (auto& line : lines) {
    line = redact_urls_in(line);
    for (const auto& value : kQuotedValues)
      redact_quoted_value(line, value);
  }
  return join(lines, "\n");
}

std::string redacted_line(const std::vector<std::string>& words) {
  std::vector<std::string> shown;
  bool is_secret = false;
  for (const auto& word : words) {
    shown.push_back(is_secret ? kRedacted : redacted_word(word));
    is_secret = takes_secret(word);
  }
  return join(shown, " ");
}

}  // namespace base
