// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/problem.h"
#include "playbook/playbook.h"

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace playbook {

// A built-in playbook: playbooks/NAME.yaml, embedded at build time.
struct BuiltInPlaybook {
  std::string_view name;
  std::string_view text;
};

const std::vector<BuiltInPlaybook>& built_in_playbooks();

// Returns the text of playbooks/common/gates.yaml, which defines the health gates shared by all
// playbooks.
std::string_view common_gates();

// Returns one of those gates with the given durations, for a step outside a playbook.
Gate common_gate(const std::string& name, base::nanoseconds stable_for, base::nanoseconds timeout);

// Loads a built-in playbook by name, or a playbook file by absolute path. On failure, returns
// nullopt and appends all errors to `problems`.
std::optional<Playbook> load_playbook(const std::string& name_or_file,
                                      const Words& conditions,
                                      base::Problems& problems);

// Parses a playbook and validates its actions, arguments, conditions, gates and order. Pass
// gates::condition_words() as `conditions`. `file` is only used in error messages.
std::optional<Playbook> parse_playbook(const std::string& file,
                                       const std::string& text,
                                       const Words& conditions,
                                       base::Problems& problems);

// Returns the sort criteria allowed in a playbook's `order`, with their descriptions.
const Words& order_words();

// Returns the playbook JSON Schema for use in editors, generated from the parser's tables.
base::Json playbook_schema(const Words& conditions);

}  // namespace playbook
