// SPDX-License-Identifier: Apache-2.0
#include "tests/system/setups/choices.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/replace_part.h"

#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

std::set<std::string> pairs_in(const std::vector<setups::Setup>& all) {
  std::set<std::string> pairs;
  for (const auto& setup : all) {
    const auto options = setup.options();
    for (auto one = options.begin(); one != options.end(); ++one) {
      for (auto other = one + 1; other != options.end(); ++other)
        pairs.insert(*one + " " + *other);
    }
  }
  return pairs;
}

}  // namespace

TEST_SUITE("setups") {
  TEST_CASE("different seeds cover the same pairs with different setups") {
    const auto one = setups::cover_pairs(1);
    const auto other = setups::cover_pairs(2);
    const auto pairs = pairs_in(one);
    CHECK(pairs == pairs_in(other));
    CHECK(one.front().options() != other.front().options());
    CHECK(one.size() < 40);
    CHECK(pairs.contains("names=unset jetstream=on"));  // only with a single server
    CHECK_FALSE(pairs.contains("settings=flags auth=operator"));
  }

  TEST_CASE("a seed repeats its setups, and a platform restricts them") {
    const auto first = setups::cover_pairs(3, "processes");
    CHECK(std::ranges::equal(first,
                             setups::cover_pairs(3, "processes"),
                             {},
                             &setups::Setup::options,
                             &setups::Setup::options));
    for (const auto& setup : first)
      CHECK(setup.has("platform=processes"));
    CHECK_THROWS(setups::cover_pairs(3, "mainframe"));
  }

  TEST_CASE("the README lists the choices of the setups") {
    std::string table = "| Choice | Values | Meaning |\n|---|---|---|\n";
    for (const auto& [name, values, description] : setups::choices())
      table += fmt::format("| {} | `{}` | {} |\n", name, base::join(values, "`, `"), description);
    const auto file = support::in_project("tests/system/setups/README.md");
    if (!base::environment_variable("DOCS_UPDATE").empty())
      support::replace_part(file, "choices", table);
    const auto part = "<!-- choices -->\n" + table + "<!-- end of choices -->";
    const bool is_current = base::read_or_empty(file).find(part) != std::string::npos;
    CHECK_MESSAGE(is_current, file << " is outdated; run make generate");
  }
}
