// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/files.h"
#include "base/json.h"
#include "base/text.h"
#include "tests/project_paths.h"

#include <array>
#include <string>
#include <vector>

#include <doctest/doctest.h>

// Access to the files that released builds wrote; see README.md.
namespace released {

inline constexpr auto kCommits = std::to_array<const char*>({"ae66992d", "f1b217db"});
// Those with a journal and its plan.
inline constexpr auto kRunCommits =
    std::to_array<const char*>({"ae66992d", "f1b217db", "16baa477", "5b76a173"});

inline std::string path_of(const std::string& commit, const std::string& name) {
  return support::in_project("tests/unit/formats/released/" + commit + "/" + name);
}

inline base::Json parse(const std::string& text) {
  auto json = base::Json::parse(text);
  REQUIRE(json);
  return *std::move(json);
}

inline base::Json read_json(const std::string& commit, const std::string& name) {
  return parse(base::read_or_empty(path_of(commit, name)));
}

inline std::vector<base::Json> read_lines(const std::string& file) {
  std::vector<base::Json> lines;
  for (const auto& line : base::split(base::trim(base::read_or_empty(file)), '\n'))
    lines.push_back(parse(line));
  return lines;
}

}  // namespace released
