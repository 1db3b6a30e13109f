// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "run/event.h"

#include <string>
#include <vector>

// Renders the page as a self-contained HTML document with inline styles, scripts and data. Its
// Content-Security-Policy blocks all other scripts and styles, and requests to other servers.
namespace web {

// Returns the HTML for the live page, which receives updates from natsctl's web server. `data` is
// the result of page_data().
std::string live_page(const base::Json& data);

// Returns a static HTML report that makes no network requests. Without JavaScript, as in an email
// preview, it shows the text report. Charts appear only if `events` includes cluster samples.
std::string html_report(const std::vector<run::Event>& events);

}  // namespace web
