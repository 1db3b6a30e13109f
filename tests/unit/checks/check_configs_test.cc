// SPDX-License-Identifier: Apache-2.0
#include "checks/config_checks.h"
#include "tests/unit/checks/check_fixture.h"

#include <doctest/doctest.h>

namespace {

void add_to_config(const CheckFixture& fixture, const std::string& node, const std::string& text) {
  fixture.dir.file(node + ".conf", CheckFixture::config_of(*fixture.plan.find(node)) + text);
}

}  // namespace

TEST_SUITE("checks: configs") {
  TEST_CASE("a config that passes -t but would fail the next start is an error") {
    CheckFixture before;
    CHECK(before.findings(checks::check_configs).empty());
    add_to_config(before, "A", "lame_duck_duration: 30s\nlame_duck_grace_period: 30s\n");
    CHECK(support::finds(before.findings(checks::check_configs), "config-rejected", "A"));
    add_to_config(before, "A", "cluster { port: 6222 }\n");  // with JetStream, and without a name
    CHECK(support::finds(before.findings(checks::check_configs), "config-rejected", "A"));
  }

  TEST_CASE("a missing include is reported once, without follow-up findings") {
    CheckFixture before;
    auto expected = support::problem_ids(before.findings());
    expected.insert("config-unreadable");
    add_to_config(before, "A", "include absent.conf\n");
    const auto found = before.findings();
    CHECK(support::problem_ids(found) == expected);
    CHECK(findings::with_id(found, "config-unreadable").size() == 1);
  }

  TEST_CASE("members with different users are a risk") {
    CheckFixture before;
    CHECK(before.findings(checks::check_users).empty());
    add_to_config(before, "B", "authorization { user: u, password: p }\n");
    CHECK(support::finds(before.findings(checks::check_users), "users-differ", "B"));
  }

  TEST_CASE("a config that the plan's release rejects is an error") {
    CheckFixture before;
    before.host("A").executes_commands = before.host("B").executes_commands = true;
    CHECK(before.findings(checks::check_release_accepts_configs).empty());
    add_to_config(before, "B", "no_such_key: 1\n");
    const auto found = before.findings(checks::check_release_accepts_configs);
    CHECK(support::finds(found, "config-rejected", "B"));
    CHECK(found.size() == 1);
  }

  TEST_CASE("a config test that cannot run is reported as blocked, not as a rejection") {
    CheckFixture before;
    before.host("B").fail["run"] = "exceeded quota";
    const auto found = before.findings(checks::check_release_accepts_configs);
    CHECK(support::finds(found, "config-test-blocked", "B"));
    CHECK(found.size() == 1);
  }

  TEST_CASE("a config of unknown age is a note") {
    CheckFixture before;  // its hosts do not report the times of files
    add_to_config(before, "B", "authorization { token: t }\n");
    const auto found = before.findings(checks::check_edited_configs);
    CHECK(support::finds(found, "config-maybe-edited", "B"));
    CHECK(support::problem_ids(found).empty());
  }

  TEST_CASE("a config is not accepted for a server whose clients cannot be listed") {
    CheckFixture before;
    cluster::Poller without_servers(before.clock);
    const auto found = before.findings([&](checks::Input input) {
      input.poller = &without_servers;
      return checks::check_config_changes(input);
    });
    CHECK(support::problem_ids(found) == support::Ids{"config-not-compared"});
  }
}
