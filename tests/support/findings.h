// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/text.h"
#include "findings/finding.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <string>

// Lets tests assert findings by their IDs.
namespace support {

using Ids = std::set<std::string>;

// Returns the IDs of the errors and risks.
inline Ids problem_ids(const findings::Findings& found) {
  Ids ids;
  for (const auto& finding : found) {
    if (finding.severity != findings::Severity::note) ids.insert(finding.id);
  }
  return ids;
}

// Returns whether there is a finding with this ID, about `subject` unless that is empty.
inline bool finds(const findings::Findings& found,
                  const std::string& id,
                  const std::string& subject = {}) {
  return std::ranges::any_of(found, [&](const findings::Finding& finding) {
    return finding.id == id && (subject.empty() || finding.subject == subject);
  });
}

// Returns ID, severity and subject of the findings in natsctl's text output.
// Accepted risks are left out.
inline findings::Findings printed_findings(const std::string& output) {
  findings::Findings found;
  for (const auto& line : base::split(output, '\n')) {
    std::istringstream words(line);
    std::string word;
    findings::Finding finding;
    if (line.starts_with(' ') || !(words >> word >> finding.id)) continue;
    if (word != "error" && word != "risk" && word != "note") continue;
    if (word == "risk") finding.severity = findings::Severity::risk;
    if (word == "note") finding.severity = findings::Severity::note;
    std::string subjects;
    std::getline(words, subjects);
    for (const auto& subject : base::split(subjects, ',')) {
      finding.subject = base::trim(subject);
      found.push_back(finding);
    }
  }
  return found;
}

inline Ids problem_ids(const std::string& output) {
  return problem_ids(printed_findings(output));
}

// Also finds the line of a finding that stopped a run, "n1: ... [ID]".
inline bool finds(const std::string& output,
                  const std::string& id,
                  const std::string& subject = {}) {
  const auto has_line =
      std::ranges::any_of(base::split(output, '\n'), [&](const std::string& line) {
        return line.find("[" + id + "]") != std::string::npos &&
               (subject.empty() || line.find(subject + ": ") != std::string::npos);
      });
  return has_line || finds(printed_findings(output), id, subject);
}

}  // namespace support
