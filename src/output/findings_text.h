// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "findings/acceptances.h"
#include "output/terminal.h"

#include <string>
#include <vector>

// Formats findings as text and as JSON. No I/O.
namespace output {

// Formats findings as one word-wrapped block per finding ID, in order of increasing severity:
// notes, accepted risks, other risks, errors.
//
//   risk  stream-offline  APP/LOGS, APP/AUDIT
//         The stream has only one replica.
//         Publishers and consumers fail while its server restarts.
//         Scale the stream to three replicas.
//
// Unless the terminal is verbose, accepted risks share one line, and notes other than expires-soon are
// left out.
std::string findings_text(const findings::Findings& found,
                          const findings::Acceptances& accepted,
                          const Terminal& terminal);

// Returns a sentence that explains $G if `text` names a stream or an application of that account.
// Otherwise, returns an empty string.
std::string explain_accounts(std::string_view text);

// Returns the distinct IDs of the findings with this severity.
std::vector<std::string> ids_with(findings::Severity severity, const findings::Findings& found);

// Returns the number of IDs that findings_text() shows only on a verbose terminal.
std::size_t count_hidden_notes(const findings::Findings& found);

// Returns the findings as a JSON array, merging those that differ only in their subject:
//
//   {"id": "disk-full", "severity": "error", "subject": "n1, n2", "subjects": ["n1", "n2"],
//    "what": "...", "why": "...", "remedy": "...", "accepted": false}
base::Json findings_json(const findings::Findings& found, const findings::Acceptances& accepted);

// Formats the full documentation of a finding type: what it means, why it matters and, for a risk,
// how to accept it.
std::string explanation_text(const findings::Description& kind, const Terminal& terminal);

}  // namespace output
