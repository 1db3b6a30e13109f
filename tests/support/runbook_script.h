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

inline constexpr const char* kRecoveryHeading = "Roll back a failed server";

inline std::string script_of(const RunbookSection& section) {
  auto script = section.selections.empty() ? section.commands : "";
  for (const auto& selection : section.selections)
    script += selection + "\n" + section.commands;
  return script;
}

// Returns a script for `bash -e` with all steps before those of a rollback.
inline std::string script_of_upgrade(const std::string& runbook) {
  std::string script;
  for (const auto& section : sections_of(runbook)) {
    if (section.heading == kRecoveryHeading) break;
    script += script_of(section);
  }
  return script;
}

inline std::string script_of_setup(const std::string& runbook) {
  return sections_of(runbook).at(1).commands;
}

// Returns the script that rolls back one server, in a new shell.
inline std::string script_of_going_back(const std::string& runbook, const std::string& server) {
  auto script = script_of_setup(runbook) + "use " + server + "\n";
  for (const auto& section : sections_of(runbook)) {
    if (section.heading == kRecoveryHeading) script += section.commands;
  }
  return script;
}

// Returns the script that undoes the whole upgrade, in a new shell.
inline std::string script_of_undo(const std::string& runbook) {
  auto script = script_of_setup(runbook);
  for (const auto& section : sections_of(runbook)) {
    if (section.heading.starts_with("Undo")) script += script_of(section);
  }
  return script;
}

}  // namespace support
