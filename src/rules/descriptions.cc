// SPDX-License-Identifier: Apache-2.0
#include "rules/descriptions.h"

#include "rules/catalog.h"

namespace rules {

std::vector<findings::Description> descriptions() {
  std::vector<findings::Description> all;
  for (const auto& incompatibility : catalog().incompatibilities)
    all.push_back(incompatibility.description);
  return all;
}

}  // namespace rules
