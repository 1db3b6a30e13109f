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

// Returns the text of playbooks/common/gates.yaml, whose gates every playbook can use.
std::string_view common_gates();

// Loads the playbook that a plan's policy names: a built-in one, or a file (an absolute path).
// Returns nothing if there are errors; `problems` then has all of them.
std::optional<Playbook> load_playbook(const std::string& name_or_file,
                                      const Words& conditions,
                                      base::Problems& problems);

// Parses a playbook and validates actions, arguments, conditions, gates and order.
// `conditions`: gates::condition_words(). `file` is the name in problems.
std::optional<Playbook> parse_playbook(const std::string& file,
                                       const std::string& text,
                                       const Words& conditions,
                                       base::Problems& problems);

// Returns the words allowed in a playbook's `order`, with their descriptions.
const Words& order_words();

// Returns the JSON Schema of a playbook, for editors. Generated from the same tables.
base::Json playbook_schema(const Words& conditions);

}  // namespace playbook
