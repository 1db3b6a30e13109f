// SPDX-License-Identifier: Apache-2.0

// Checks that playbooks/README.md documents the complete vocabulary of playbooks. The tables are
// generated from the code; README_UPDATE=1 rewrites them.
#include "actions/action_table.h"
#include "base/files.h"
#include "base/text.h"
#include "gates/conditions.h"
#include "playbook/playbook_reader.h"
#include "tests/project_paths.h"

#include <cstdlib>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

const std::string kReadme = support::in_project("playbooks/README.md");

std::string order_rows() {
  std::string rows;
  for (const auto& word : playbook::order_words())
    rows += fmt::format("| `{}` | {} |\n", word.name, word.meaning);
  return rows;
}

std::string action_rows() {
  std::string rows;
  for (const auto& type : playbook::action_types()) {
    rows +=
        fmt::format("| `{}` | {} | {} | {} |\n",
                    type.name,
                    type.meaning,
                    type.arguments.empty() ? "" : "`" + base::join(type.arguments, "`, `") + "`",
                    type.scope == playbook::ActionType::Scope::each_node ? "only" : "");
  }
  return rows;
}

std::string condition_rows() {
  std::string rows;
  for (const auto& word : gates::condition_words()) {
    rows += fmt::format("| `{}` | {} |\n", word.name, word.meaning);
  }
  return rows;
}

// The rows of the table below `heading`, without its two header lines.
struct Table {
  std::size_t begin = 0;
  std::size_t end = 0;
};

Table table_below(const std::string& text, const std::string& heading) {
  const auto start = text.find("\n## " + heading + "\n");
  REQUIRE(start != std::string::npos);
  const auto line = text.find("|---", start);
  REQUIRE(line != std::string::npos);
  Table table{.begin = text.find('\n', line) + 1};
  table.end = table.begin;
  while (table.end < text.size() && text[table.end] == '|')
    table.end = text.find('\n', table.end) + 1;
  return table;
}

}  // namespace

TEST_SUITE("natsctl: playbooks/README.md") {
  TEST_CASE("every order criterion, action and condition is explained as in the code") {
    auto text = *base::read_file(kReadme);
    const bool update = std::getenv("README_UPDATE") != nullptr;  // NOLINT(concurrency-mt-unsafe)
    for (const auto& [heading, rows] :
         std::vector<std::pair<std::string, std::string>>{{"Order", order_rows()},
                                                          {"Actions", action_rows()},
                                                          {"Conditions", condition_rows()}}) {
      const auto table = table_below(text, heading);
      CAPTURE(heading);
      if (update) {
        text.replace(table.begin, table.end - table.begin, rows);
      } else {
        CHECK(text.substr(table.begin, table.end - table.begin) == rows);
      }
    }
    if (update) CHECK(base::write_file(kReadme, text));
  }

  TEST_CASE("the README's example is a valid playbook") {
    const auto text = *base::read_file(kReadme);
    const auto begin = text.find("```yaml\n") + 8;
    base::Problems problems;
    playbook::parse_playbook("README.md",
                             text.substr(begin, text.find("```", begin) - begin),
                             gates::condition_words(),
                             problems);
    CHECK(base::to_text(problems) == "");
  }

  TEST_CASE("built-in playbooks use only existing names") {
    for (const auto& [name, text] : playbook::built_in_playbooks()) {
      base::Problems problems;
      playbook::parse_playbook(
          std::string(name), std::string(text), gates::condition_words(), problems);
      CHECK(base::to_text(problems) == "");
    }
  }

  TEST_CASE("every action has a description and code") {
    for (const auto& type : playbook::action_types()) {
      CAPTURE(type.name);
      CHECK(actions::find_action(type.name) != nullptr);
    }
    CHECK(actions::action_table().size() == playbook::action_types().size());
  }
}
