// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/config_value.h"

#include <string>
#include <vector>

// The pattern language that rules.yaml uses to match configs, streams and consumers.
//
//   { retention: workqueue, num_replicas: ">1" }   every key must match
//   [interest, workqueue]                          any alternative may match
//   { accounts.*.jetstream: set }                  a key path, where * matches any key
//
//   set     the key exists
//   >1      a number greater than 1, or a list with more than 1 item
//   ^$JS.   a string or number with this prefix
//   ~left(  a string that contains this text
//   !set    negates the rest of the pattern
//   s2      anything else matches a string, number or boolean exactly
//
// A list value matches if any of its items does.
namespace rules {

// Returns whether `value` matches `pattern`. All scalars in `pattern` must be strings. A key
// missing from `value` is treated as null.
bool matches_pattern(const base::Json& value, const base::Json& pattern);

// Returns the words of `pattern` that begin with one of < = ? @ % & |, which are reserved for operators.
std::vector<std::string> find_unknown_operators(const base::Json& pattern);

// Converts a config to JSON for pattern matching, with keys in lowercase.
base::Json settings_of(const nats::ConfigValue& config);

}  // namespace rules
