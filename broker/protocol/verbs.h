// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/protocol/parser.h"

#include <cstddef>
#include <optional>
#include <string_view>

namespace broker {

// A verb at the start of a control line, and the position of its arguments.
struct VerbMatch {
  Verb verb;
  std::size_t length;
};

// Finds the verb of a complete line (without CRLF), ignoring case. Returns nullopt if the dialect
// does not have it.
std::optional<VerbMatch> find_verb(Dialect dialect, std::string_view line);

// Returns whether the incomplete `line` can still become a line with a known verb.
bool may_become_verb(Dialect dialect, std::string_view line);

}  // namespace broker
