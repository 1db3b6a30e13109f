// SPDX-License-Identifier: Apache-2.0
#include "playbook/playbook_reader.h"

#include "base/files.h"
#include "gates/conditions.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

const std::string kRight = R"(apiVersion: natsctl/v1
kind: Playbook
name: mine
order: [unhealthy-first]
steps:
  - preflight
  - each-node:
      - drain: { gate: gone }
      - run-command: { command: "restart {node}" }
  - verify
gates:
  gone: { all: [clients-drained], stable_for: 3s }
)";

std::string with(const std::string& from, const std::string& to) {
  auto text = kRight;
  const auto at = text.find(from);
  REQUIRE(at != std::string::npos);
  return text.replace(at, from.size(), to);
}

std::string problems_of(const std::string& text) {
  base::Problems problems;
  const auto playbook =
      playbook::parse_playbook("mine.yaml", text, gates::condition_words(), problems);
  CHECK(playbook.has_value() == problems.empty());
  return base::to_text(problems);
}

}  // namespace

TEST_SUITE("playbook: playbook reader") {
  TEST_CASE("only a maintenance command may contain the host placeholder") {
    CHECK(problems_of(with("{node}", "{host}")).find("host") != std::string::npos);
    CHECK(problems_of(with("run-command: { command: \"restart {node}",
                           "maintain-host: { run_local: \"patch {host}")) == "");
  }

  TEST_CASE("a valid playbook is read completely") {
    base::Problems problems;
    const auto playbook =
        playbook::parse_playbook("mine.yaml", kRight, gates::condition_words(), problems);
    REQUIRE_MESSAGE(playbook, base::to_text(problems));
    CHECK(playbook->name == "mine");
    REQUIRE(playbook->phases.size() == 3);
    CHECK(playbook->phases[1].each_node);
    CHECK(playbook->phases[1].steps[0] == playbook::StepTemplate{"drain", {}, "gone"});
    CHECK(playbook->phases[1].steps[1].args.at("command") == "restart {node}");
    CHECK(playbook->gates.at("gone").stable_for == std::chrono::seconds(3));
  }

  TEST_CASE("a playbook can use a common gate, and change parts of it") {
    base::Problems problems;
    const auto text =
        with("  - verify", "  - wait: { gate: safe-to-stop }\n  - verify") +
        "  node-healthy: { all: [healthz-ok] }\n  jetstream-healthy: { timeout: 1h }\n";
    const auto playbook =
        playbook::parse_playbook("mine.yaml", text, gates::condition_words(), problems);
    REQUIRE_MESSAGE(playbook, base::to_text(problems));
    CHECK(playbook->gates.at("node-healthy").conditions == std::vector<std::string>{"healthz-ok"});
    CHECK(playbook->gates.at("jetstream-healthy").conditions.size() > 1);
    CHECK(playbook->gates.at("jetstream-healthy").timeout == std::chrono::hours(1));
    for (const auto& [name, gate] : playbook->gates) {
      for (const auto& condition : gate.conditions)
        CHECK_MESSAGE(gates::find_condition(condition), condition);
    }
    CHECK_FALSE(problems_of(with("all: [clients-drained], ", "")).empty());
  }

  TEST_CASE("preflight and verify are added unless they enclose all changes") {
    const auto actions = [](const std::string& text) {
      base::Problems problems;
      const auto read =
          playbook::parse_playbook("mine.yaml", text, gates::condition_words(), problems);
      REQUIRE_MESSAGE(read, base::to_text(problems));
      std::string names;
      for (const auto& phase : read->phases)
        names += phase.steps.front().action + " ";
      return names;
    };
    CHECK(actions(with("  - preflight\n", "")) == "preflight drain verify ");
    CHECK(actions(with("  - verify\n", "")) == "preflight drain verify ");
    CHECK(actions(with("- verify", "- verify: { when: jetstream }")) ==
          "preflight drain verify verify ");
    CHECK(actions(with("- verify", "- verify\n  - each-node: [restart-node]")) ==
          "preflight drain verify restart-node verify ");
  }

  TEST_CASE("a step can depend only on a known condition") {
    const auto for_when = [](const std::string& when) {
      return with("  - verify\n", "  - verify: { when: " + when + " }\n");
    };
    CHECK(problems_of(for_when("jetstream")) == "");
    CHECK(problems_of(for_when("template")) == "");
    CHECK(problems_of(for_when("full-moon")).find("unknown condition 'full-moon'") !=
          std::string::npos);
  }

  TEST_CASE("each playbook error has a location and a suggestion") {
    struct Row {
      std::string from, to, problem;
    };

    const std::vector<Row> rows = {
        {"- preflight",
         "- prefligth",
         "6:5: steps[0]: unknown action 'prefligth'; did you mean 'preflight'?"},
        {"gate: gone",
         "gate: gon",
         "8:18: steps[1].each-node[0].drain.gate: unknown gate 'gon'; did you mean "
         "'gone'?"},
        {"[clients-drained]",
         "[client-drained]",
         "12:17: gates.gone.all[0]: unknown condition 'client-drained'; did you mean "
         "'clients-drained'?"},
        {"[unhealthy-first]",
         "[unready]",
         "4:9: order[0]: unknown order 'unready'; known: unhealthy-first, cluster-by-cluster, "
         "meta-leader-last, fewest-clients-first, plan-order"},
        {"- preflight",
         "- restart-node",
         "6:5: steps[0]: 'restart-node' applies to a single node; move it into each-node"},
        {"- drain: { gate: gone }",
         "- add-temp-node",
         "8:9: steps[1].each-node[0]: 'add-temp-node' runs only once; move it out of each-node"},
        {"- drain: { gate: gone }",
         "- each-node: []",
         "8:9: steps[1].each-node[0].each-node: each-node is only allowed at the top level of "
         "`steps`; nodes are processed one at a time"},
        {"{ command:",
         "{ comand:",
         "9:24: steps[1].each-node[1].run-command: unknown key 'comand'; did you mean 'command'?"},
        {"{node}",
         "{nod}",
         "9:24: steps[1].each-node[1].run-command.command: unknown variable {nod}; known "
         "variables: {node}, {release.version}; double the braces to use them literally"},
        {"stable_for: 3s",
         "stable_for: 3s, timeout: 2s",
         "12:3: gates.gone: stable_for must be shorter than timeout; otherwise the health gate "
         "will always time out"},
        {"kind: Playbook", "kind: ClusterPlan", "2:1: kind: expected 'Playbook'"},
        {"name: mine\n", "", "1:1: missing key 'name'"},
    };
    for (const auto& [from, to, problem] : rows) {
      CAPTURE(to);
      CHECK(problems_of(with(from, to)) == "mine.yaml:" + problem + "\n");
    }
  }

  TEST_CASE("every built-in playbook is valid and matches its file name") {
    CHECK(playbook::built_in_playbooks().size() >= 2);
    for (const auto& [name, text] : playbook::built_in_playbooks()) {
      base::Problems problems;
      const auto playbook =
          playbook::load_playbook(std::string(name), gates::condition_words(), problems);
      REQUIRE_MESSAGE(playbook, base::to_text(problems));
      CHECK(playbook->name == name);
      CHECK(text ==
            *base::read_file(support::in_project("playbooks/") + std::string(name) + ".yaml"));
    }
  }

  TEST_CASE("a custom playbook is loaded from a file") {
    const support::TempDir dir;
    base::Problems problems;
    CHECK(playbook::load_playbook(dir.file("mine.yaml", kRight), gates::condition_words(), problems)
              ->name == "mine");
  }

  TEST_CASE("an unknown playbook name is reported with the built-in ones") {
    base::Problems problems;
    CHECK_FALSE(playbook::load_playbook("upgrad", gates::condition_words(), problems));
    CHECK(base::to_text(problems) ==
          "unknown playbook 'upgrad'; did you mean 'upgrade'? built-in playbooks: downgrade, "
          "eviction, reload, repair, replace, restart, upgrade; or specify a file such as "
          "./my-playbook.yaml\n");
  }
}
