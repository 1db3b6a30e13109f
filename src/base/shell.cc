// SPDX-License-Identifier: Apache-2.0
#include "base/shell.h"

#include "base/printable.h"
#include "base/text.h"

#include <algorithm>

#include <fmt/format.h>

namespace base {

namespace {

bool needs_no_quotes(const std::string& text) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:=,@%+";
  // zsh expands =NAME to the path of a program.
  return !text.empty() && text.front() != '=' &&
         text.find_first_not_of(kPlain) == std::string::npos;
}

// Returns the length of the run of printable ASCII, tabs and newlines at the start of `text`.
std::size_t count_ordinary_bytes(std::string_view text) {
  const auto is_other = [](char c) { return (c < ' ' || c > '~') && c != '\t' && c != '\n'; };
  return static_cast<std::size_t>(std::ranges::find_if(text, is_other) - text.begin());
}

// Returns the first byte and the UTF-8 continuation bytes that follow it.
std::string_view leading_character(std::string_view text) {
  std::size_t end = 1;
  while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U)
    ++end;
  return text.substr(0, end);
}

}  // namespace

std::string shell_word(const std::string& text) {
  if (needs_no_quotes(text)) return text;
  std::string result = "'";
  for (std::string_view rest = text; !rest.empty();) {
    const auto ordinary = count_ordinary_bytes(rest);
    const auto part = ordinary > 0 ? rest.substr(0, ordinary) : leading_character(rest);
    rest.remove_prefix(part.size());
    if (ordinary > 0 || printable(part) == part) {
      result += replace_all(std::string(part), "'", "'\\''");
      continue;
    }
    result += "'\"$(printf '";
    for (const char byte : part)
      result += fmt::format("\\{:03o}", static_cast<unsigned char>(byte));
    result += "')\"'";
  }
  return result + "'";
}

std::string shell_line(const std::vector<std::string>& words) {
  std::string line;
  for (const auto& word : words)
    line += (line.empty() ? "" : " ") + shell_word(word);
  return line;
}

std::string printed_command(std::vector<std::string> words,
                            const std::vector<std::string>& names,
                            const std::vector<std::string>& options) {
  // The nats CLI reads further arguments from @FILE.
  const auto is_option = [](const auto& name) {
    return name.starts_with('-') || name.starts_with('@');
  };
  if (std::ranges::any_of(names, is_option)) {
    words.append_range(options);
    words.emplace_back("--");
    words.append_range(names);
  } else {
    words.append_range(names);
    words.append_range(options);
  }
  // Tabs and newlines need quotes, so they are always inside single quotes here.
  return replace_all(replace_all(shell_line(words), "\n", R"('$'\n'')"), "\t", R"('$'\t'')");
}

}  // namespace base
