// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "output/run_result.h"

#include <string>
#include <vector>

// Run reports. No I/O: the same events always produce the same text.
namespace output {

// Returns the plain text report that `natsctl report` prints.
std::string text_report(const std::vector<run::Event>& events);

// Returns JUnit XML for CI systems: one test case per step, one for message loss, and one for each
// finding, which fails if the finding blocks the run. `more`: findings that are not in the journal.
// `suite` is the name of the test suite: "rehearsal of demo".
std::string junit_report(const std::vector<run::Event>& events,
                         const std::string& suite,
                         const findings::Findings& more = {});

// Returns a short Markdown summary for a CI job page: the result, failed steps, probe traffic, and
// the findings in `more`.
std::string markdown_summary(const std::vector<run::Event>& events,
                             const std::string& title,
                             int exit_code,
                             const findings::Findings& more);

// Escapes & < > " ' for HTML and XML and removes control characters.
std::string escaped(const std::string& text);

}  // namespace output
