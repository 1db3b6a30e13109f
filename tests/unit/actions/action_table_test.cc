// SPDX-License-Identifier: Apache-2.0
#include "actions/action_table.h"

#include "gates/conditions.h"
#include "playbook/playbook_reader.h"

#include <doctest/doctest.h>

TEST_SUITE("actions: table") {
  TEST_CASE("built-in playbooks use only existing actions and conditions") {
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
