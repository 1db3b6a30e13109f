// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/text.h"

#include <regex>
#include <string>
#include <vector>

// Follows the output of `natsctl runbook` as an operator does, and knows nothing but its text.
namespace support {

struct RunbookSection {
  std::string heading;
  std::vector<std::string> selections = {};  // "use A", for each of which the commands are repeated
  std::string commands = {};
};

inline std::vector<RunbookSection> sections_of(const std::string& runbook) {
  static const std::regex selection("`(use [^`]+)`");
  std::vector<RunbookSection> sections = {{}};
  bool is_code = false;
  for (const auto& line : base::split(runbook, '\n')) {
    if (line.starts_with("```")) {
      is_code = !is_code;
    } else if (is_code) {
      sections.back().commands += line + "\n";
    } else if (line.starts_with("## ")) {
      sections.push_back({line.substr(3)});
    } else if (line.starts_with("Repeat these steps")) {
      for (std::sregex_iterator at(line.begin(), line.end(), selection), end; at != end; ++at)
        sections.back().selections.push_back(at->str(1));
    }
  }
  return sections;
}

// Returns a script for `bash -e` with all steps but those of going back.
inline std::string script_of_upgrade(const std::string& runbook) {
  std::string script;
  for (const auto& section : sections_of(runbook)) {
    if (section.selections.empty() && section.heading != "Rolling back") script += section.commands;
    for (const auto& selection : section.selections)
      script += selection + "\n" + section.commands;
  }
  return script;
}

inline std::string script_of_setup(const std::string& runbook) {
  return sections_of(runbook).at(1).commands;
}

inline std::string script_of_going_back(const std::string& runbook, const std::string& server) {
  return script_of_setup(runbook) + "use " + server + "\n" + sections_of(runbook).back().commands;
}

}  // namespace support
