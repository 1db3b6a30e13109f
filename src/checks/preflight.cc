// SPDX-License-Identifier: Apache-2.0
#include "checks/preflight.h"

#include "base/text.h"
#include "checks/check_streams.h"

#include <algorithm>
#include <set>

namespace checks {

std::string Finding::sentence() const {
  auto text = node.empty() ? what : node + ": " + what;
  if (!hint.empty()) text += " (" + hint + ")";
  if (!rule.empty()) text += " [" + rule + (source.empty() ? "" : ": " + source) + "]";
  return text;
}

bool any_error(const std::vector<Finding>& findings) {
  return std::any_of(findings.begin(), findings.end(), [](const Finding& finding) {
    return finding.severity == Severity::error;
  });
}

}  // namespace checks
