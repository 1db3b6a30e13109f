// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

namespace nats {

// Returns the intersection of two subject filters, or nullopt if they are disjoint: "a.*.c" and
// "a.b.>" -> "a.b.c".
std::optional<std::string> intersect_subjects(const std::string& one, const std::string& other);

// Returns whether `filter` matches everything that `subject` matches. Both may contain wildcards.
bool covers_subject(const std::string& filter, const std::string& subject);

}  // namespace nats
