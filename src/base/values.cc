// SPDX-License-Identifier: Apache-2.0
#include "base/values.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>

#include <fmt/format.h>

namespace base {

std::vector<std::string> read_list(std::string_view text) {
  std::vector<std::string> items;
  for (const auto& piece : split(text, ',')) {
    if (!trim(piece).empty()) items.emplace_back(trim(piece));
  }
  return items;
}

Result<bool> read_boolean(std::string_view text) {
  constexpr std::array<std::string_view, 5> kTrue = {"true", "yes", "on", "y", "1"};
  constexpr std::array<std::string_view, 5> kFalse = {"false", "no", "off", "n", "0"};
  const auto word = lower(trim(text));
  if (std::ranges::contains(kTrue, word) || std::ranges::contains(kFalse, word))
    return std::ranges::contains(kTrue, word);
  return Error(ErrorCode::invalid,
               fmt::format("invalid boolean '{}'; expected true or false", text));
}

Result<nanoseconds> read_duration(std::string_view text) {
  const auto is_letter = [](char c) { return std::isalpha(static_cast<unsigned char>(c)) != 0; };
  std::string compact;
  for (const auto& word : split(trim(text), ' ')) {
    if (word.empty()) continue;
    // "1 30s" is not 130 seconds.
    if (!compact.empty() && is_letter(compact.back()) == is_letter(word.front())) compact += ' ';
    compact += word;
  }
  const auto duration = TRY(parse_duration(compact));
  if (duration < nanoseconds(0)) return Error(ErrorCode::invalid, "duration must not be negative");
  return duration;
}

Result<std::uint64_t> read_size(std::string_view text) {
  constexpr double kMaxBytes = 9e18;
  const auto word = lower(trim(text));
  const auto digits = std::min(word.find_first_not_of("0123456789."), word.size());
  const auto number = parse_float(word.substr(0, digits));
  auto unit = trim(std::string_view(word).substr(digits));

  const auto prefix = unit.empty() ? unit.npos : std::string_view("kmgtpe").find(unit.front());
  const auto power = prefix == unit.npos ? 0 : prefix + 1;
  if (power > 0) unit.remove_prefix(1);
  const bool is_known = unit.empty() || unit == "b" || (power > 0 && (unit == "i" || unit == "ib"));
  const auto bytes = number ? *number * std::pow(unit.empty() ? 1000 : 1024, power) : 0;
  if (number && is_known && bytes <= kMaxBytes && (power > 0 || bytes == std::floor(bytes)))
    return static_cast<std::uint64_t>(std::llround(bytes));
  return Error(ErrorCode::invalid,
               fmt::format("invalid size '{}'; expected a size such as 512MiB or 1.5GiB", text));
}

}  // namespace base
