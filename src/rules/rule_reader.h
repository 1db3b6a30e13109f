// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/problem.h"
#include "rules/rule.h"

#include <string>
#include <string_view>

namespace rules {

inline constexpr int kCatalogFormat = 1;

// Returns the built-in rules: src/rules/rules.yaml, embedded at build time and parsed on first use.
// Most code needs catalog() instead. Thread-safe.
const Rules& built_in_rules();
std::string_view built_in_text();

// Parses rules from `text`. Adds every error to `problems`, such as a newer format, a missing key or
// a duplicate ID. What a newer natsctl may understand is no error, but goes to the `unknown` fields.
Rules read_rules(const std::string& file, const std::string& text, base::Problems& problems);

// The same for the operator's file. Adds the behaviors and kinds of finding that this natsctl needs
// and the file lacks.
base::Result<Rules> read_catalog(const std::string& file, const std::string& text);

}  // namespace rules
