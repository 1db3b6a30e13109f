// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "web/page_state.h"

namespace web {

// Returns the page content in the format that page/render.js expects. All logic lives here; the
// script only renders. Strings from servers and clients are passed through unescaped and must be
// treated as untrusted. `now` is only used while the run is active. No I/O.
base::Json page_data(const PageState& page, base::WallTime now);

}  // namespace web
