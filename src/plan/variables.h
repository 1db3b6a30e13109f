// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "nats/config_parser.h"

#include <map>
#include <string>
#include <string_view>

namespace plan {

// A function that looks up an environment variable and returns nullopt if it is not set. Tests can
// supply their own.
using nats::Environment;
using nats::process_environment;

// The variables that expand() can substitute into plan values.
struct Variables {
  std::map<std::string, std::string> values;  // "node" -> "A", "release.version" -> "2.10.27"
  Environment environment;                    // empty: ${…} is not expanded
};

// Expands variables such as {node}, {release.version} and ${HOME} in `text`. Braces around anything
// other than a single word are left alone, so `awk '{print $1}'` needs no escaping. Write
// "{{node}}" or "$${HOME}" for a literal "{node}" or "${HOME}". If a variable is unknown or unset,
// returns an error that identifies it.
base::Result<std::string> expand(std::string_view text, const Variables& variables);

// Escapes `text` so that expand() returns the original text, regardless of the variables defined.
std::string escape_variables(std::string_view text);

}  // namespace plan
