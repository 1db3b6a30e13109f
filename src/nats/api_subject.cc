// SPDX-License-Identifier: Apache-2.0
#include "nats/api_subject.h"

#include "base/text.h"

#include <algorithm>
#include <array>

namespace nats {

std::optional<ApiSubject> parse_api_subject(std::string_view subject) {
  constexpr std::string_view kPrefix = "$JS.API.";
  constexpr std::array kQualifiers = {"DURABLE", "LEADER", "MSG", "PEER"};
  if (!subject.starts_with(kPrefix)) return std::nullopt;

  auto tokens = base::split(subject.substr(kPrefix.size()), '.');
  const std::size_t length =
      tokens.size() > 2 && std::ranges::contains(kQualifiers, tokens[1]) ? 3 : 2;
  const auto token = [&](std::size_t index) { return index < tokens.size() ? tokens[index] : ""; };
  ApiSubject parsed{.operation = {}, .stream = token(length), .consumer = token(length + 1)};
  tokens.resize(std::min(length, tokens.size()));
  parsed.operation = base::join(tokens, ".");
  return parsed;
}

}  // namespace nats
