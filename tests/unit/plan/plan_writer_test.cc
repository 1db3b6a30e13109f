// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_writer.h"

#include "plan/plan_schema.h"
#include "tests/support/plan_fixture.h"

#include <doctest/doctest.h>

using namespace plan_test;

namespace {

// Line numbers differ after writing, so they are not compared.
plan::Plan without_lines(plan::Plan plan) {
  for (auto& node : plan.nodes)
    node.line = 0;
  if (plan.temp_node) plan.temp_node->node.line = 0;
  return plan;
}

// Calls `visit` with a copy of `value` for each text that the schema allows, in which that text is set.
void set_each_text(const base::Json& schema,
                   const base::Json& value,
                   const std::string& text,
                   const std::function<void(const base::Json&)>& visit) {
  if (schema["type"].text() == "string") visit(text);
  for (const auto& property : schema["properties"].fields()) {
    set_each_text(property.second, value[property.first], text, [&](const base::Json& field) {
      auto copy = value;
      copy.set(property.first, field);
      visit(copy);
    });
  }
  if (!schema.find("items")) return;
  auto items = value.items().empty() ? base::Json::Array(1) : value.items();
  set_each_text(schema["items"], base::Json(items.front()), text, [&](const base::Json& item) {
    items.front() = item;
    visit(items);
  });
}

}  // namespace

TEST_SUITE("plan: plan writer") {
  TEST_CASE("a written plan reads back as the same plan") {
    const auto full = kRight + R"(  gates: { stable_for: 3s, timeout: 1m }
  canary: { nodes: 1, soak: 2m }
  on_failure: rollback
probe: { rate: 10, max_gap: 1500ms }
auth: { user: "yes", token_file: /etc/token, creds: a.creds }
hooks: { after_node: ["say: 'done' # {node}", "- x"] }
)";
    for (const auto& text :
         {kRight,
          full,
          with("monitor: 127.0.0.1:8222", "monitor: 8222, args: [-p, 4222, '{node}']")}) {
      const auto [plan, problems] = read(text);
      REQUIRE_MESSAGE(plan, problems);
      const auto [again, errors] = read(plan::write_plan(*plan));
      REQUIRE_MESSAGE(again, errors);
      CHECK(without_lines(*again) == without_lines(*plan));
    }
  }

  TEST_CASE("escaped variables stay text in every key, also when the plan is written again") {
    const auto original = plan::write_map(plan::plan_map(), *read(kRight).plan, {});
    int accepted = 0;
    for (const auto* text : {"$${HOME}", "a{{node}}", "$$${HOME}{{{node}}}"}) {
      set_each_text(plan::plan_schema(), original, text, [&](const base::Json& changed) {
        const auto [plan, problems] = read(changed.dump());
        if (!plan) return;
        ++accepted;
        const auto written = plan::write_plan(*plan);
        INFO(written);
        const auto [again, errors] = read(written);
        REQUIRE_MESSAGE(again, errors);
        CHECK(without_lines(*again) == without_lines(*plan));
      });
    }
    CHECK(accepted > 50);
  }

  TEST_CASE("a node name cannot escape the natsctl directory") {
    for (const auto* name : {"name: ..", "name: .", "name: a/b"})
      CHECK_FALSE(read(with("name: B", name)).plan);
    CHECK(read(with("name: B", "name: b.example.net")).plan);
  }

  TEST_CASE("default values are omitted, and comments precede their keys") {
    auto plan = *read(kRight).plan;
    plan.temp_node.reset();
    plan.nodes.resize(1);
    plan.policy = {};
    CHECK(plan::write_plan(plan, {{"release.binary", "the one you have\ntested"}}) ==
          R"(apiVersion: natsctl/v1
kind: ClusterPlan
cluster: demo
release:
  version: 2.10.29
  # the one you have
  # tested
  binary: releases/2.10.29/nats-server
nodes:
  - name: A
    client: 127.0.0.1:4222
    route: 127.0.0.1:6222
    monitor: 127.0.0.1:8222
    executor:
      dir: state/A
)");
  }

  TEST_CASE("a remote path is not written relative to the plan's directory") {
    const auto written = [](const std::string& executor) {
      const auto [plan, problems] =
          read(with("8222 }", "8222, config: conf/a.conf" + executor + " }"));
      REQUIRE_MESSAGE(plan, problems);
      return plan::write_plan(*plan);
    };
    CHECK(written("").find("config: conf/a.conf") != std::string::npos);
    CHECK(written(", executor: { type: ssh, host: h1, service: nats }")
              .find("config: /cluster/conf/a.conf") != std::string::npos);
  }
}
