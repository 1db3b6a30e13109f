// SPDX-License-Identifier: Apache-2.0
#include "base/redact.h"

#include "base/shell.h"
#include "base/text.h"

#include <algorithm>
#include <array>

namespace base {

namespace {

constexpr const char* kRedacted = "...";

bool names_secret(std::string_view name) {
  constexpr std::array kParts = {"pass", "pwd", "token", "auth", "secret", "seed", "key", "jwt"};
  const auto lowered = lower(name);
  return std::ranges::any_of(
      kParts, [&](const char* part) { return lowered.find(part) != std::string::npos; });
}

std::string redacted_word(const std::string& word) {
  // Nothing tells which part of a script or a document is secret.
  if (word.find_first_of(" \t\r\n\"'{$;") != std::string::npos) return kRedacted;
  const auto equals = word.find('=');
  if (equals != std::string::npos && names_secret(word.substr(0, equals)))
    return word.substr(0, equals + 1) + kRedacted;
  const bool is_url = word.find("://") != std::string::npos;
  return shell_word(is_url ? redacted_url(word) : word);
}

bool takes_secret(const std::string& word) {
  return word.starts_with('-') && word.find('=') == std::string::npos && names_secret(word);
}

}  // namespace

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
