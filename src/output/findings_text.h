// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "findings/acceptances.h"
#include "output/terminal.h"

#include <string>
#include <vector>

// Formats findings as text and as JSON. No I/O.
namespace output {

// Returns one block for each ID, wrapped to the terminal's width. The most important comes last:
// notes, accepted risks, other risks, errors.
//
//   risk  stream-offline  APP/LOGS, APP/AUDIT
//         It has one replica.
//         Publishers and consumers fail while its server restarts.
//         Give it three replicas.
//
// Unless the terminal is verbose, notes are left out and accepted risks share one line.
std::string findings_text(const findings::Findings& found,
                          const findings::Acceptances& accepted,
                          const Terminal& terminal);

// Returns the distinct IDs of the findings with this severity.
std::vector<std::string> ids_with(findings::Severity severity, const findings::Findings& found);

// Returns a list in which findings that differ only in their subject are one element:
//
//   {"id": "disk-full", "severity": "error", "subject": "n1, n2", "subjects": ["n1", "n2"],
//    "what": "...", "why": "...", "remedy": "...", "accepted": false}
base::Json findings_json(const findings::Findings& found, const findings::Acceptances& accepted);

// Returns the long explanation of a kind of finding.
std::string explanation_text(const findings::Description& kind, const Terminal& terminal);

}  // namespace output
