// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

// Splits control lines into tokens and numbers. Tokens are separated by spaces and tabs.
namespace broker {

inline bool is_blank(char c) {
  return c == ' ' || c == '\t';
}

// Removes and returns the first token of `line`; empty if there is none.
//
//   std::string_view line = "foo  bar";   take_token(line) == "foo"; take_token(line) == "bar"
inline std::string_view take_token(std::string_view& line) {
  std::size_t begin = 0;
  while (begin < line.size() && is_blank(line[begin]))
    ++begin;
  std::size_t end = begin;
  while (end < line.size() && !is_blank(line[end]))
    ++end;
  const std::string_view token = line.substr(begin, end - begin);
  line.remove_prefix(end);
  return token;
}

// Removes and returns the last token of `line`; empty if there is none.
std::string_view take_last_token(std::string_view& line);

// Removes spaces and tabs at both ends.
std::string_view trim_blanks(std::string_view line);

// Parses up to nine decimal digits, as nats-server does; returns nullopt for anything else.
inline std::optional<std::int64_t> read_number(std::string_view digits) {
  constexpr std::size_t kMaxDigits = 9;  // nats-server server/util.go (parseSize)
  if (digits.empty() || digits.size() > kMaxDigits) return std::nullopt;
  std::int64_t number = 0;
  for (const char digit : digits) {
    if (digit < '0' || digit > '9') return std::nullopt;
    number = number * 10 + (digit - '0');
  }
  return number;
}

// Calls `use(token)` for each token, in order.
template <class Callback>
void for_each_token(std::string_view line, Callback&& callback) {
  for (std::string_view token = take_token(line); !token.empty(); token = take_token(line))
    callback(token);
}

inline bool has_token(std::string_view line, std::string_view token) {
  bool found = false;
  for_each_token(line, [&](std::string_view each) { found = found || each == token; });
  return found;
}

}  // namespace broker
