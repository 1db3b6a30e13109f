// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

namespace nats {

// Returns the filter for the subjects that both filters match, or nothing if they have none in common:
// "a.*.c" and "a.b.>" -> "a.b.c". Pure.
std::optional<std::string> intersect_subjects(const std::string& one, const std::string& other);

// Returns whether `filter` matches every subject that `subject`, which may have wildcards, matches. Pure.
bool covers_subject(const std::string& filter, const std::string& subject);

}  // namespace nats
