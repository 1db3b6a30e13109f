// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/config_parser.h"

#include <map>
#include <string>
#include <string_view>

namespace plan {

// Returns the value of an environment variable, or nothing if it is not set. Injectable for tests.
using nats::Environment;
using nats::process_environment;

// Variables available for expansion.
struct Variables {
  std::map<std::string, std::string> values;  // "node" -> "A", "release.version" -> "2.10.27"
  Environment environment;                    // empty: ${…} is not expanded
};

// Expands {node}, {release.version} and ${HOME}. Braces around anything but a single word are kept,
// so `awk '{print $1}'` needs no escaping; "{{node}}" and "$${HOME}" yield "{node}" and "${HOME}".
// Fails if a variable is unknown or not set, and names it.
base::Result<std::string> expand(std::string_view text, const Variables& variables);

// Escapes `text` so that expand() returns the original text, regardless of the variables defined.
std::string escape_variables(std::string_view text);

}  // namespace plan
