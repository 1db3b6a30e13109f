// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "web/page_state.h"

namespace web {

// Returns all that the page shows, as page/render.js expects it. Every decision is made here, and
// the script only renders. Names and texts of servers and clients are passed on unchanged, so they
// are untrusted. `now` matters only while the run is active. Pure.
base::Json page_data(const PageState& page, base::WallTime now);

}  // namespace web
