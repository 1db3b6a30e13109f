// SPDX-License-Identifier: Apache-2.0
#include "base/printable.h"

#include "base/text.h"

#include <bit>

#include <boost/locale/encoding_utf.hpp>
#include <fmt/format.h>

namespace base {

namespace {

struct Character {
  unsigned code;
  std::size_t bytes;
};

// A byte that is not part of a UTF-8 sequence counts as Latin-1, as some terminals read it.
Character first_character(std::string_view text) {
  const auto first = static_cast<unsigned char>(text.front());
  const auto bytes = static_cast<std::size_t>(std::countl_one(first));
  if (bytes < 2 || bytes > 4 || bytes > text.size()) return {first, 1};
  unsigned code = first & (0x7fU >> bytes);
  for (const char c : text.substr(1, bytes - 1)) {
    const auto next = static_cast<unsigned char>(c);
    if ((next & 0xc0U) != 0x80U) return {first, 1};
    code = code << 6U | (next & 0x3fU);
  }
  return {code, bytes};
}

// Includes the line separators of Unicode, and the characters that reverse the direction of text.
bool is_control(unsigned code) {
  return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069);
}

std::string escape_controls(std::string_view text, std::string_view kept) {
  std::string result;
  while (!text.empty()) {
    const auto [code, bytes] = first_character(text);
    if (is_control(code) && !kept.contains(text.front())) {
      result += fmt::format("\\u{:04x}", code);
    } else {
      result += text.substr(0, bytes);
    }
    text.remove_prefix(bytes);
  }
  return result;
}

}  // namespace

std::string printable(std::string_view text) {
  return escape_controls(text, "\t\n");
}

std::string printable_line(std::string_view text) {
  return escape_controls(text, "");
}

std::string printable_in_xml(std::string_view text) {
  const auto valid = boost::locale::conv::utf_to_utf<char>(printable(text));
  return replace_all(replace_all(valid, "\xef\xbf\xbe", "\\ufffe"), "\xef\xbf\xbf", "\\uffff");
}

std::string markdown_text(std::string_view text) {
  std::string result;
  for (const char c : printable(text)) {
    if (c == '\\' || c == '<' || c == '[' || c == '|') result += '\\';
    result += c == '\n' ? std::string_view("<br>") : std::string_view(&c, 1);
  }
  return result;
}

std::string shortened(std::string_view text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) return std::string(text);
  auto end = max_bytes;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U)
    --end;
  return std::string(text.substr(0, end)) + "…";
}

}  // namespace base
