// SPDX-License-Identifier: Apache-2.0

// The ways in which people type a plan or a playbook.
#include "base/printable.h"
#include "base/process.h"
#include "base/shell.h"
#include "gates/conditions.h"
#include "plan/plan_writer.h"
#include "playbook/playbook_reader.h"
#include "tests/support/plan_fixture.h"
#include "tests/support/temp_dir.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

using Rows = std::vector<std::pair<std::string, std::string>>;

// Returns the plan as natsctl would save it, or else its problems. `rest` starts on line 4.
std::string typed_plan(const std::string& rest) {
  const support::TempDir dir;
  const auto environment = [](const std::string& name) -> std::optional<std::string> {
    if (name == "UNSET") return std::nullopt;
    return name == "LIST" ? "a, b" : name.substr(1);  // ${_5} is 5
  };
  const auto file = dir.file(
      "p",
      "apiVersion: natsctl/v1\nkind: ClusterPlan\n" +
          std::string(!rest.contains("nodes:\n") ? "discover: { ssh: h1 }\n" : "\n") + rest);
  base::Problems problems;
  const auto read = plan::read_plan_file(file, plan::NamedFiles::unchecked, problems, environment);
  return base::replace_all(
      read ? plan::write_plan(read->plan) : base::to_text(problems), file.string(), "");
}

// `rest` starts on line 4.
std::string playbook_problems(const std::string& rest) {
  base::Problems problems;
  playbook::parse_playbook("",
                           "apiVersion: natsctl/v1\nkind: Playbook\nname: a\n" + rest,
                           gates::condition_words(),
                           problems);
  return problems.empty() ? ""
                          : std::to_string(problems.front().line) + ": " + problems.front().what;
}

}  // namespace

TEST_SUITE("inputs: typed forms") {
  TEST_CASE("a plan means the same as its plain form") {
    for (const auto& [typed, plain] :
         Rows{{"x-a: &a { user: ann, tls_name: x }\nauth: { <<: *a, tls_name: y }",
               "auth: { user: ann, tls_name: y }"},
              {"x-a: [&a { user: a }, &b { user: b, tls_name: x }]\nauth: { <<: [*a, *b] }",
               "auth: { user: a, tls_name: x }"},
              {"policy: { rebalance: no, drain: { adaptive: OFF } }",
               "policy: { rebalance: false, drain: { adaptive: false } }"},
              {"policy: { jetstream: { verify_rate: 1.5GiB, keep_online_max_size: 2 GiB } }",
               "policy: { jetstream: { verify_rate: 1610612736, keep_online_max_size: 2147483648 } "
               "}"},
              {"policy: { jetstream: { verify_rate: 1k, keep_online_max_size: 1KB } }",
               "policy: { jetstream: { verify_rate: 1000, keep_online_max_size: 1024 } }"},
              {"policy: { gates: { timeout: 1m 30 s } }", "policy: { gates: { timeout: 90s } }"},
              {"hooks:\n  # before_node: a\npolicy:\n  accept:\n  # - a\n", ""},
              {"policy:\n  jetstream:\n    keep_online:\n    # - A\nrelease:\n  via:\n", ""},
              {"probe:\n  # rate: 5\n", "probe: {}"},
              {"probe:\n  rate: ${_5}\n  max_gap: ${_5}s\npolicy:\n  rebalance: ${_no}",
               "probe: { rate: 5, max_gap: 5s }\npolicy: { rebalance: false }"},
              {"excluded_servers: ${LIST}", "excluded_servers: [a, b]"},
              {"cluster: a\n\t\n\t# b\n", "cluster: a"},
              {"cluster: !!str 12", "cluster: '12'"},
              {"hooks: { before_node: '! a, b' } # \u00a0", "hooks: { before_node: ['! a, b'] }"},
              {"nodes:\n- name: ${_A}\n  client:\n    host: h\n    port: ${_1}\n  monitor: 2\n  "
               "executor:\n    type: ${_ssh}\n    host: '{node}'",
               "nodes:\n- { name: A, client: 'h:1', monitor: 2, executor: { type: ssh, host: A } "
               "}"}}) {
      const auto& text = typed;
      CAPTURE(text);
      CHECK(typed_plan(plain).starts_with("apiVersion"));
      CHECK(typed_plan(text) == typed_plan(plain));
    }
  }

  TEST_CASE("a mistake in a plan is one error with its line and its cause") {
    for (const auto& [typed, error] :
         Rows{{"auth:\n  user: !env NAME\n", ":5:9: '!env' is a YAML tag"},
              {"hooks:\n  before_node: ! pgrep backup\n", ":5:16: '!' is a YAML tag"},
              {"hooks:\n  before_node: &a ! pgrep backup\n", ":5:16: '!' is a YAML tag"},
              {"hooks: !include hooks.yaml\n", ":4:8: '!include' is a YAML tag"},
              {"cluster: \"prod\n", ":4:10: invalid YAML: this quote is never closed"},
              {"cluster: 'prod\nauth: {}\n\n", ":4:10: invalid YAML: this quote is never closed"},
              {"auth:\n\tuser: ann\n", ":5:1: invalid YAML: this line is indented with a tab"},
              {"auth:\n\u00a0\u00a0user: ann\n", ":5:1: this line contains a no-break space"},
              {"auth:\n  user: ann\u00a0\n", ":5:9: this line contains a no-break space"},
              {"cluster: “prod”\n", ":4:10: “ is a typographic quote"},
              {"```\n", ":4:1: invalid YAML: this line is a Markdown code fence"},
              {"hooks:\n  after_node:\n  - ./a\n    - ./b\n",
               ":6:5: the list item on the next line"},
              {"x-a: &a [*a]\n", ":4:10: this alias refers to a value that contains it"},
              {"auth: { <<: ann }\n", ":4:9: auth.<<: expected a map"},
              {"auth: { x-user: ann }\n", ":4:9: auth: unknown key 'x-user'"},
              {"probe:\n  rate: ${UNSET}\n",
               ":5:3: probe.rate: environment variable UNSET is not set"},
              {"policy: { gates: { timeout: 1 30s } }",
               ":4:20: policy.gates.timeout: invalid duration"},
              {"policy: { jetstream: { verify_rate: '1,5G' } }",
               ":4:24: policy.jetstream.verify_rate: invalid size"},
              {"policy: { jetstream: { keep_online: '' } }",
               ":4:24: policy.jetstream.keep_online: the list is empty"},
              {"release: { version: latest, binary: '{release.version}' }",
               ":4:29: release.binary: {release.version} requires a full"}}) {
      const auto& text = typed;
      CAPTURE(text);
      const auto problems = typed_plan(text);
      CHECK_MESSAGE(problems.starts_with(error), problems);
      CHECK(std::ranges::count(problems, '\n') == 1);
    }
    CHECK(plan_test::read(",").problems.contains("unexpected character"));
  }

  TEST_CASE("a saved plan keeps characters that would be typing mistakes") {
    const auto saved =
        plan_test::read(plan_test::kRight + "hooks:\n  before_node: [say a\u00a0b]\n");
    REQUIRE_MESSAGE(saved.plan, saved.problems);
    CHECK(saved.plan->hooks.before_node == std::vector<std::string>{"say a\u00a0b"});
  }

  TEST_CASE("a server's name may have other alphabets, but nothing that a shell interprets") {
    const auto with_name = [](const std::string& name) {
      return plan_test::read(plan_test::with("name: A", "name: '" + name + "'")).plan.has_value();
    };
    for (const auto* name : {"nats-münchen", "n1@prod", "東京1"})
      CHECK_MESSAGE(with_name(name), name);
    for (const auto* name : {"a/b", "a;b", "$a", "a b", "..", "a\u202e"})
      CHECK_FALSE_MESSAGE(with_name(name), name);
  }

  TEST_CASE("a part of a playbook that would have no effect is an error with its line") {
    for (const auto& [typed, error] :
         Rows{{"gates:\n  mine: { all: [healthz-ok] }\nsteps: [{ verify: { gate: mine } "
               "}]\nrecover:\n",
               ""},
              {"x-a: &a { for: 1m 30s }\nsteps: [{ soak: { <<: *a } }]\ngates:\n", ""},
              {"gates:\n  node-healty: { all: [healthz-ok] }\nsteps: [verify]",
               "5: gates.node-healty: no step uses the gate 'node-healty'"},
              {"steps:\n- soak: { for: 5 }",
               "5: steps[0].soak.for: invalid duration '5'; expected a value like 30s, 2m30s or "
               "250ms"},
              {"steps:\n- add-temp-node: { only_for: clients }",
               "5: steps[0].add-temp-node.only_for: expected 'system-account'"},
              {"steps:\n- each-node:\n  # - restart-node",
               "5: steps[0].each-node: each-node requires at least one step"}}) {
      CHECK(playbook_problems(typed) == error);
    }
  }

  TEST_CASE("a name with control characters reaches a runbook's command unchanged") {
    const std::string name = "a\x01'ü\u202e";
    const auto line = base::shell_line({"printf", "%s", name});
    CHECK(base::printable(line) == line);
    CHECK(base::run_command({{"sh", "-c", line}})->output == name);
  }

  TEST_CASE("text for XML has no characters that XML forbids") {
    CHECK(base::printable_in_xml("ü\xef\xbf\xbf\x01 \xff") == "ü\\uffff\\u0001 ");
  }
}
