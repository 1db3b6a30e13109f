// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

#include <algorithm>
#include <string>

// Returns whether an audit has a finding with this ID and a remedy. `value` is something that the finding
// must name, such as a file or a limit.
inline bool reports(const findings::Findings& found,
                    const std::string& id,
                    const std::string& value = {}) {
  return std::ranges::any_of(found, [&](const findings::Finding& finding) {
    return finding.id == id && !finding.remedy.empty() &&
           finding.what.find(value) != std::string::npos;
  });
}
