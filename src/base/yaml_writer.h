// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <map>
#include <string>
#include <vector>

namespace base {

// Formats a value as readable YAML: one key per line for maps and lists of maps, brackets for lists
// of scalars, and quotes only where YAML would otherwise read another type. Parsing the result
// returns the same value.
//
//   nodes:
//     - name: A
//       args: [-p, "4222"]
//
// `comments` maps paths ("release.binary", "nodes[0]") to comments, which are written above the key
// with `#` in front of each line.
std::string to_yaml(const Json& value, const std::map<std::string, std::string>& comments = {});

// Formats a single-line YAML list that an operator can paste into a file: [A, "*", "4222"].
std::string yaml_list(const std::vector<std::string>& items);

}  // namespace base
