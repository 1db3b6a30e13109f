// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "output/run_result.h"

#include <limits>
#include <string>
#include <vector>

// Renders a run's events as text, JUnit XML and Markdown reports. These functions do no I/O, and
// the same events always produce the same report.
namespace output {

// Returns the plain text report that `natsctl report` prints, word-wrapped to `width`.
std::string text_report(const std::vector<run::Event>& events,
                        int width = std::numeric_limits<int>::max());

// Returns JUnit XML for CI systems, with a test case for each step, for message loss, and for each
// finding. A finding's test case fails if the finding blocks the run. `more` holds additional
// findings that are not in the journal. `suite` names the test suite, such as "rehearsal of demo".
std::string junit_report(const std::vector<run::Event>& events,
                         const std::string& suite,
                         const findings::Findings& more = {});

// Returns a short Markdown summary for a CI job page: the result, failed steps, probe traffic, and
// the findings in `more`.
std::string markdown_summary(const std::vector<run::Event>& events,
                             const std::string& title,
                             int exit_code,
                             const findings::Findings& more);

// The same two for a check, which has findings but no run. Those that `accepted` leaves open fail.
std::string junit_of_findings(const std::string& suite,
                              const findings::Findings& found,
                              const findings::Acceptances& accepted);
std::string markdown_of_findings(const std::string& title,
                                 const findings::Findings& found,
                                 const findings::Acceptances& accepted);

// Escapes & < > " ' for HTML and XML and removes control characters.
std::string escaped(const std::string& text);

}  // namespace output
