// SPDX-License-Identifier: Apache-2.0
#include "rules/catalog.h"

#include "rules/rule_reader.h"

namespace rules {

const Rules& catalog() {
  const auto extended = CatalogScope::newest();
  return extended ? *extended : built_in_rules();
}

}  // namespace rules
