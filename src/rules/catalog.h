// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/scoped_entry.h"
#include "rules/rule.h"

namespace rules {

// Replaces the result of catalog() for the lifetime of this object.
using CatalogScope = base::ScopedEntry<Rules>;

// Returns the operator's catalog or else the built-in one, with the advisories of the operator's OSV
// file if there is one (osv.h). Thread-safe.
const Rules& catalog();

}  // namespace rules
