// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/scoped_entry.h"
#include "rules/rule.h"

namespace rules {

// Replaces the result of catalog() for the lifetime of this object.
using CatalogScope = base::ScopedEntry<Rules>;

// Returns the built-in catalog, with the advisories of the operator's file if there is one (osv.h).
// Use it wherever advisories matter. Thread-safe.
const Rules& catalog();

}  // namespace rules
