// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "nats/config_value.h"

// The patterns with which rules.yaml describes a config, a stream or a consumer. Pure.
//
//   { retention: workqueue, num_replicas: ">1" }   every key must match
//   [interest, workqueue]                          one of them must match
//   { accounts.*.jetstream: set }                  a path of keys, in which * is any key
//
//   set     the key exists
//   >1      a greater number, or a list with more items
//   ^$JS.   a text or number that begins like this
//   !set    the opposite of what follows
//   s2      anything else: this text, number or truth value
//
// A list in the settings matches if one of its items does.
namespace rules {

// Every scalar of `pattern` is a text. A key that does not exist is null in `value`.
bool matches_pattern(const base::Json& value, const base::Json& pattern);

// Returns a config in the form that patterns apply to. Its keys are in lower case.
base::Json settings_of(const nats::ConfigValue& config);

}  // namespace rules
