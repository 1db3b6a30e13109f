// SPDX-License-Identifier: Apache-2.0
#include "base/limits.h"
#include "base/yaml.h"
#include "tests/broker/fuzz/fuzz.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Visits every value, as a reader would, and stops past a limit.
void walk_yaml(const base::Yaml& yaml, std::size_t depth, std::size_t& values) {
  if (++values > base::limits::kYamlValues.value || depth > base::limits::kYamlDepth.value)
    FAIL("past a limit at " << yaml.path());
  if (yaml.kind() == base::Yaml::Kind::list) {
    for (const auto& item : yaml.items())
      walk_yaml(item, depth + 1, values);
  } else if (yaml.kind() == base::Yaml::Kind::map) {
    for (const auto& [key, field] : yaml.fields())
      walk_yaml(field, depth + 1, values);
  }
}

}  // namespace

TEST_SUITE("fuzz: YAML") {
  TEST_CASE("YAML is rejected with a line, or stays within the limits on expansion") {
    std::string doubling = "a0: &a0 { k: v }\n";
    for (int i = 1; i < 24; ++i)
      doubling += fmt::format("a{0}: &a{0} [*a{1}, {{ <<: *a{1} }}]\n", i, i - 1);
    const fuzz::Target target = {
        "yaml",
        {"a: &a { b: [1, 'x', \"y\"] }\nc:\n  <<: *a\n  d: |\n    text\n---\n- e\n",
         "a: " + std::string(60, '[') + std::string(60, ']'),
         doubling},
        {"&a ",
         "*a",
         "*a9",
         "<<: ",
         "[[[[",
         "{",
         ",",
         "? ",
         "- ",
         "!",
         "'",
         "\"",
         "\t",
         "\n",
         "---\n"}};
    fuzz::run_long(target, [](std::string_view input) {
      CAPTURE(input);
      base::Problems problems;
      const auto documents =
          base::Yaml::read_all("a", std::string(input), problems, base::YamlRules::typed);
      if (documents.empty() && (problems.empty() || problems.front().line < 1)) FAIL("no line");
      std::size_t values = 0;
      for (const auto& document : documents)
        walk_yaml(document, 0, values);
    });
  }
}
