// SPDX-License-Identifier: Apache-2.0

// One test case for each file in cases/.
#include "tests/scenario/simulation/scenario.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/project_paths.h"

#include <list>

#include <doctest/doctest.h>

namespace {

namespace fs = std::filesystem;

fs::path cases_directory() {
  return support::in_project("tests/scenario/cases");
}

void play_case() {
  const auto file =
      cases_directory() / (std::string(doctest::getContextOptions()->currentTest->m_name) + ".txt");
  const auto expected = base::read_or_empty(file);
  const auto actual = simulation::Scenario().play(expected);
  if (actual == expected) return;
  if (!base::environment_variable("SCENARIOS_UPDATE").empty()) {
    REQUIRE(base::write_file(file, actual));
    return;
  }
  const auto line =
      expected.rfind(
          '\n',
          static_cast<std::size_t>(std::ranges::mismatch(expected, actual).in1 - expected.begin()) -
              1) +
      1;
  FAIL_CHECK(file.string() << " has:\n"
                           << expected.substr(line, 400) << "\n\nbut the output is:\n"
                           << actual.substr(line, 400)
                           << "\n\nIf that is intended, run `make generate`.");
}

// doctest has no public way to add cases at run time.
const auto kCaseNames = [] {
  std::list<std::string> names;
  for (const auto& file : fs::directory_iterator(cases_directory())) {
    doctest::detail::TestSuite suite;
    doctest::detail::regTest(
        doctest::detail::TestCase(play_case, __FILE__, __LINE__, suite * "scenarios") *
        names.emplace_back(file.path().stem()).c_str());
  }
  return names;
}();

}  // namespace
