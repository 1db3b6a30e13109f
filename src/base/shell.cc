// SPDX-License-Identifier: Apache-2.0
#include "base/shell.h"

#include "base/printable.h"

#include <fmt/format.h>

namespace base {

namespace {

bool needs_no_quotes(const std::string& text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:=,@%+";
  return !text.empty() && text.find_first_not_of(kPlain) == std::string::npos;
}

}  // namespace

std::string shell_word(const std::string& text) {
  if (needs_no_quotes(text)) return text;
  std::string result = "'";
  for (const char c : text) {
    if (c == '\'') {
      result += "'\\''";
    } else {
      result += c;
    }
  }
  return result + "'";
}

std::string shell_line(const std::vector<std::string>& words) {
  std::string line;
  for (const auto& word : words)
    line += (line.empty() ? "" : " ") + shell_word(word);
  return line;
}

std::string printable_shell_line(const std::vector<std::string>& words) {
  // A control character needs quotes, so it is always inside single quotes here.
  const auto line = shell_line(words);
  std::string result;
  for (std::size_t at = 0, end = 0; at < line.size(); at = end) {
    for (end = at + 1;
         end < line.size() && (static_cast<unsigned char>(line[end]) & 0xc0U) == 0x80U;)
      ++end;
    const auto character = line.substr(at, end - at);
    if (printable(character) == character) {
      result += character;
      continue;
    }
    result += "'\"$(printf '";
    for (const char byte : character)
      result += fmt::format("\\{:03o}", static_cast<unsigned char>(byte));
    result += "')\"'";
  }
  return result;
}

}  // namespace base
