// SPDX-License-Identifier: Apache-2.0
#include "playbook/scaling_window.h"

#include <doctest/doctest.h>

namespace {

playbook::Phase once(const std::string& action) {
  return {{{.action = action, .args = {}, .gate = {}}}, false};
}

playbook::Phase for_each_node(const std::vector<std::string>& actions) {
  playbook::Phase phase{{}, true};
  for (const auto& action : actions)
    phase.steps.push_back(once(action).steps.front());
  return phase;
}

}  // namespace

TEST_SUITE("playbook: scaling window") {
  TEST_CASE("scaling for the whole run adds replicas once, and restores them once") {
    playbook::Playbook playbook;
    playbook.phases = {for_each_node({"add-replicas", "restart-node", "restore-replicas"})};
    SUBCASE("with a final step") {
      playbook.phases.push_back(once("restore-replicas"));
    }
    SUBCASE("without one") {}
    const std::vector expected = {
        once("add-replicas"), for_each_node({"restart-node"}), once("restore-replicas")};
    const auto result = playbook::scale_for_whole_run(playbook);
    CHECK(result.phases == expected);
    CHECK(playbook::scale_for_whole_run(result) == result);
  }
}
