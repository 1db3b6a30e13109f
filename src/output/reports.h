// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/run_result.h"

#include <string>
#include <vector>

// Reports of a run. Pure: the same events give the same text.
namespace output {

// Returns the plain text report that `natsctl report` prints.
std::string text_report(const std::vector<run::Event>& events);

// Returns a self-contained HTML page, suitable for tickets and archives.
std::string html_report(const std::vector<run::Event>& events);

// A check in addition to the steps of a run, such as the comparison of JetStream data.
struct ExtraCheck {
  std::string name;
  bool passed = false;
  std::string details;
};

// Returns JUnit XML for CI systems: one test case per step, one for message loss, and one for each
// extra check. `suite` is the name of the test suite: "rehearsal of demo".
std::string junit_report(const std::vector<run::Event>& events,
                         const std::string& suite,
                         const std::vector<ExtraCheck>& checks = {});

// Returns a short Markdown summary for the overview page of a CI job: the result, failed steps,
// messages and extra checks.
std::string markdown_summary(const std::vector<run::Event>& events,
                             const std::string& title,
                             int exit_code,
                             const std::vector<ExtraCheck>& checks);

// Escapes & < > " ' for HTML and XML and removes control characters.
std::string escaped(const std::string& text);

}  // namespace output
