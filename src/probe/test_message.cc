// SPDX-License-Identifier: Apache-2.0
#include "probe/test_message.h"

#include "base/text.h"

#include <fmt/format.h>

namespace probe {

namespace {

constexpr std::string_view kLetters =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

}  // namespace

std::string make_message(std::uint64_t number, std::size_t size) {
  auto text = fmt::format("{} {} ", number, size);
  std::uint64_t next = number + 1;
  while (text.size() < size) {
    next = next * 6364136223846793005ULL + 1442695040888963407ULL;  // Knuth's MMIX generator
    for (auto bits = next >> 4U; bits != 0 && text.size() < size; bits >>= 6U)
      text += kLetters[bits & 63U];
  }
  return text;
}

std::optional<std::uint64_t> number_of(std::string_view message) {
  const auto words = base::split(message.substr(0, 48), ' ');
  const auto number = base::parse_int(words.front());
  if (!number || message != make_message(static_cast<std::uint64_t>(*number), message.size()))
    return std::nullopt;
  return static_cast<std::uint64_t>(*number);
}

}  // namespace probe
