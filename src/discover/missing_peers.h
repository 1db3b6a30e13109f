// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "discover/discover.h"

#include <string>
#include <vector>

namespace discover {

// For `natsctl status`, which gives each server one row. `peers` are the names of the members that other
// servers report but that were not found. `places` are the hosts or addresses where natsctl has looked
// for them in vain, and so are the same servers under other names.
//
// Returns the longer list. A peer counts as down only if every place has shown that, and is then
// omitted if `is_listed_elsewhere`. No I/O.
std::vector<MissingServer> merge_missing(const std::vector<std::string>& peers,
                                         std::vector<MissingServer> places,
                                         bool is_listed_elsewhere);

}  // namespace discover
