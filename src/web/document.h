// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "run/event.h"

#include <string>
#include <vector>

// The page as one HTML document, with its style sheet, its scripts and its data. Its
// Content-Security-Policy permits no other script or style, and no request to another server. Pure.
namespace web {

// Returns the page that follows a run through the server from which it was loaded. `data` is that of
// page_data().
std::string live_page(const base::Json& data);

// Returns the page of a run as a file that makes no requests. Without JavaScript, as in the preview
// of a mail, it shows the text report. The charts need the samples among the events.
std::string html_report(const std::vector<run::Event>& events);

}  // namespace web
