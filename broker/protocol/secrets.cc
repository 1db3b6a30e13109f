// SPDX-License-Identifier: Apache-2.0
#include "broker/protocol/secrets.h"

#include "base/json.h"
#include "base/text.h"

#include <algorithm>

namespace broker {

namespace {

constexpr std::string_view kRedacted = "[REDACTED]";
constexpr std::string_view kBlanks = " \t\r\n";

// Returns the position after the closing quote of the JSON string that starts at `at`.
std::size_t skip_string(std::string_view json, std::size_t at) {
  ++at;
  while (at < json.size() && json[at] != '"')
    at += json[at] == '\\' ? 2 : 1;
  return std::min(at + 1, json.size());
}

// Returns the position after a value that is not a string. For arrays and objects, which are never
// valid secrets, this is the end of the text.
std::size_t skip_value(std::string_view json, std::size_t at) {
  return json[at] == '[' || json[at] == '{' ? json.size() : json.find_first_of(",}", at);
}

// `key` is a JSON string, including its quotes.
bool is_secret(std::string_view key) {
  const auto name = base::Json::parse(key);
  const std::string lower = name ? base::lower(name->text()) : std::string();
  return lower == "pass" || lower == "auth_token";
}

}  // namespace

std::string without_secrets(std::string_view line) {
  constexpr std::string_view kVerb = "connect";
  if (base::lower(line.substr(0, kVerb.size())) != kVerb) return std::string(line);

  std::size_t verb_bytes = line.find('{');
  if (verb_bytes == std::string_view::npos) verb_bytes = std::min(kVerb.size() + 1, line.size());
  std::string redacted(line.substr(0, verb_bytes));
  const std::string_view json = line.substr(verb_bytes);
  const auto connect = base::Json::parse(json);
  if (!connect || !connect->is_object()) return redacted.append(kRedacted);

  std::size_t copied = 0;
  for (std::size_t at = json.find('"'); at < json.size(); at = json.find('"', at)) {
    const std::size_t begin = at;
    at = skip_string(json, begin);
    const std::size_t colon = json.find_first_not_of(kBlanks, at);
    if (colon >= json.size() || json[colon] != ':' || !is_secret(json.substr(begin, at - begin)))
      continue;

    std::size_t value = json.find_first_not_of(kBlanks, colon + 1);
    const bool quoted = json[value] == '"';
    at = quoted ? skip_string(json, value) : skip_value(json, value);
    if (quoted) ++value;
    redacted.append(json, copied, value - copied).append(kRedacted);
    copied = quoted ? at - 1 : at;
  }
  return redacted.append(json, copied);
}

}  // namespace broker
