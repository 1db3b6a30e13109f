// SPDX-License-Identifier: Apache-2.0
#include "playbook/footprint.h"
#include "playbook/step.h"

#include <doctest/doctest.h>

namespace {

using playbook::Stage;

// Takes IDs such as "A/wait".
playbook::Steps staged(const std::vector<std::string>& ids) {
  playbook::Steps steps;
  for (const auto& id : ids) {
    const auto node = id.substr(0, id.find('/'));
    steps.list.push_back({id, id.substr(node.size() + 1), node == "cluster" ? "" : node});
  }
  playbook::assign_stages(steps.list);
  return steps;
}

}  // namespace

TEST_SUITE("playbook: stages") {
  TEST_CASE("a step's stage follows from its action and its place in the turn") {
    const std::vector<std::pair<std::string, Stage>> expected = {
        {"cluster/preflight", Stage::cluster},
        {"T/add-temp-node", Stage::provide},
        {"A/add-replicas", Stage::provide},
        {"A/stage-release", Stage::check},
        {"A/run-command", Stage::prepare},
        {"A/analyze-canary", Stage::check},
        {"A/activate-release", Stage::activate},
        {"A/restart-node", Stage::restart},
        {"A/analyze-canary", Stage::verify},
        {"A/restore-replicas", Stage::release},
        {"A/run-command", Stage::verify},
        {"B/wait", Stage::check},
        {"B/reload-config", Stage::activate},
        {"B/compare-interest", Stage::verify},
        {"A/run-command", Stage::prepare},
        {"T/remove-temp-node", Stage::release}};
    std::vector<std::string> ids;
    for (const auto& [id, stage] : expected)
      ids.push_back(id);
    const auto steps = staged(ids);
    for (std::size_t i = 0; i < ids.size(); ++i)
      CHECK_MESSAGE(steps.list[i].stage == expected[i].second, ids[i]);
    CHECK(*playbook::steps_from_json(to_json(steps)) == steps);
  }

  TEST_CASE("neither scaling nor staging changes a server, but a drain does") {
    const auto steps = staged({"A/stage-release", "A/add-replicas", "A/move-clients"});
    const auto before = footprint_of(steps, {"A/stage-release", "A/add-replicas"});
    CHECK(before.changed.empty());
    CHECK_FALSE(before.has_lasting_effect);
    const auto after = footprint_of(steps, {"A/move-clients"});
    CHECK(after.changed == std::set<std::string>{"A"});
    CHECK(after.restarted.empty());
  }
}
