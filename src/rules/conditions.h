// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rules/facts.h"
#include "rules/rule.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace rules {

// The result of evaluating a rule condition: whether it holds, and which servers, streams or
// consumers satisfy it (for example "A: cluster.compression" or "APP/ORDERS").
struct Matches {
  enum class Status { no, yes, unknown };

  Status status = Status::no;
  std::vector<std::string> names = {};  // may be incomplete if the status is unknown
};

// The data that a condition is evaluated against.
struct ConditionInput {
  const Rules& rules;
  const Facts& facts;
  nats::Version from;
  nats::Version to;
  const base::Json& argument;  // the condition's argument in rules.yaml
};

struct Condition {
  std::string name;
  std::string meaning;
  std::function<Matches(const ConditionInput&)> evaluate;
  std::vector<std::string> words = {};  // the valid arguments; empty if it takes a pattern
};

// The conditions that can be used under `when` in rules.yaml.
const std::vector<Condition>& conditions();
const Condition* find_condition(std::string_view name);

}  // namespace rules
