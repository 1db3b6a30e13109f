// SPDX-License-Identifier: Apache-2.0

// All commands show the same findings, and a risk is accepted in one way.
#include "base/files.h"
#include "base/text.h"
#include "tests/support/environment.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;

namespace {

// A cluster of one server, whose upgrade has the risk `single-server`.
struct SingleServer : Testbed {
  static e2e::TestbedOptions options() {
    auto options = e2e::quick();
    options.members = {"A"};
    return options;
  }

  SingleServer() : Testbed(options()) {
    change_plan("use: always", "use: never");
    up();
  }

  bool is_upgraded() const { return version("A") == options().to.version; }

  int check(const std::string& accept) const {
    return natsctl({"check", "--accept", accept, plan()}).exit_code;
  }
};

e2e::TestbedOptions three_with_jetstream() {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = options.to = support::Release::real("2.10");
  options.jetstream = true;
  return options;
}

support::Ids all_ids(const std::string& output) {
  support::Ids ids;
  for (const auto& finding : support::printed_findings(output))
    ids.insert(finding.id);
  return ids;
}

}  // namespace

TEST_SUITE("e2e: accepting risks") {
  TEST_CASE("upgrade shows all findings of check before it asks, and yes accepts the risks") {
    const SingleServer testbed;
    const auto checked = testbed.natsctl({"check", testbed.plan()});
    CAPTURE(checked.text);
    CHECK(checked.exit_code == 3);
    REQUIRE(support::problem_ids(checked.text) == support::Ids{"single-server"});
    REQUIRE(all_ids(checked.text).size() > 1);  // there are notes, too

    auto declined = testbed.natsctl_on_terminal({"upgrade", "-v", testbed.plan()});
    declined.expect("accept 1 risk? [y/N]");
    CHECK(all_ids(declined.output()) == all_ids(checked.text));
    declined.type("\n");
    CHECK(declined.wait() == 3);
    CHECK(testbed.newest_run().empty());

    auto confirmed = testbed.natsctl_on_terminal({"upgrade", testbed.plan()});
    confirmed.expect("[y/N]");
    confirmed.type("y\n");
    CHECK_MESSAGE(confirmed.wait() == 0, confirmed.output());
    CHECK(testbed.is_upgraded());
    const auto journal = base::read_or_empty(testbed.newest_run() / "journal.jsonl");
    CHECK(journal.find("\"single-server:A\"") != std::string::npos);
  }

  TEST_CASE("upgrade does not ask if there is an error") {
    const Testbed testbed(e2e::quick());  // no server runs
    auto upgrade = testbed.natsctl_on_terminal({"upgrade", testbed.plan()});
    CHECK(upgrade.wait() == 3);
    CHECK_FALSE(support::problem_ids(upgrade.output()).empty());
    CHECK(upgrade.output().find("[y/N]") == std::string::npos);
  }

  TEST_CASE("--yes accepts no risk, not even on a terminal") {
    const SingleServer testbed;
    auto upgrade = testbed.natsctl_on_terminal({"upgrade", "--yes", testbed.plan()});
    CHECK(upgrade.wait() == 3);
    CHECK(support::finds(upgrade.output(), "single-server", "A"));
    CHECK_FALSE(testbed.is_upgraded());
  }

  TEST_CASE("a risk is accepted by the option, the variable or the plan, for its subject only") {
    const SingleServer testbed;
    CHECK(testbed.check("single-server") == 0);
    CHECK(testbed.check("no-rollback,single-server:A") == 0);
    CHECK(testbed.check("single-server:B") == 3);
    CHECK(testbed.check("no-rollback") == 3);
    {
      const support::ScopedVariable variable("NATSCTL_ACCEPT", "single-server,");
      CHECK(testbed.check("no-rollback") == 0);
    }
    testbed.change_plan("policy: {", "policy: { accept: [single-server],");
    const auto result = testbed.natsctl({"check", "--output", "json", testbed.plan()});
    CHECK(result.exit_code == 0);
    const auto found = (*base::Json::parse(result.text))["findings"].items();
    const auto risk = std::ranges::find(
        found, "single-server", [](const base::Json& finding) { return finding["id"].text(); });
    REQUIRE(risk != found.end());
    CHECK((*risk)["severity"].text() == "risk");
    CHECK((*risk)["subject"].text() == "A");
    CHECK((*risk)["accepted"].boolean());
  }

  TEST_CASE("an unknown ID is a usage error that names the right one") {
    const Testbed testbed;
    const auto option = testbed.natsctl({"check", "--accept", "no-rolback", testbed.plan()});
    CHECK(option.exit_code == 2);
    CHECK(option.has("did you mean 'no-rollback'?"));
    testbed.change_plan("policy: {", "policy: { accept: [no-rolback],");
    CHECK(testbed.natsctl({"check", testbed.plan()}).exit_code == 2);
    CHECK(testbed.natsctl({"explain", "no-rolback"}).exit_code == 2);
    for (const auto* id : {"skip-releases", "no-rollback", "duplicate-messages", "stream-offline"})
      CHECK(testbed.natsctl({"explain", id}).has(fmt::format("{} (risk)", id)));
  }

  TEST_CASE("plan agrees with check about streams that the run keeps online") {
    const Testbed testbed(three_with_jetstream());
    testbed.up();
    e2e::JetStreamClient(base::split(testbed.urls(), ',')).make_stream("SINGLE", 1);
    testbed.change_plan("use: always", "use: auto");
    const auto playbook = testbed.file("restart.yaml",
                                       "apiVersion: natsctl/v1\nkind: Playbook\nname: restart\n"
                                       "release_change: none\n"
                                       "steps: [add-replicas, {each-node: [restart-node]},"
                                       " restore-replicas]\nrecover: [restart-node]\n");
    for (const bool keeps_online : {true, false}) {
      if (!keeps_online)
        testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: [] },");
      const auto checked = testbed.natsctl({"check", testbed.plan(), "--playbook", playbook});
      const auto planned =
          testbed.natsctl({"upgrade", "--dry-run", testbed.plan(), "--playbook", playbook});
      CAPTURE(checked.text);
      CAPTURE(planned.text);
      CHECK(checked.exit_code == (keeps_online ? 0 : 3));
      CHECK(support::finds(planned.text, "stream-offline") == !keeps_online);
      CHECK(support::problem_ids(planned.text) == support::problem_ids(checked.text));
      CHECK(planned.has("preflight passed") == keeps_online);
    }
  }

  TEST_CASE(
      "slow: resume takes a risk that was accepted during the pause, and reports other edits") {
    auto options = three_with_jetstream();
    options.to = support::Release::real("newest");
    Testbed testbed(options);
    testbed.up();
    testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: [] },");
    testbed.kill_at("after step_finished C/add-temp-node");
    const auto killed = testbed.natsctl(
        {"upgrade", "--yes", "--accept", "skip-releases,no-rollback", testbed.plan()});
    REQUIRE_MESSAGE(killed.exit_code == 128 + SIGKILL, killed.text);
    testbed.kill_at("");
    {
      e2e::JetStreamClient client(base::split(testbed.urls(), ','));
      client.make_stream("CACHE", 1, R"({"storage":"memory"})");
      REQUIRE(client.publish("CACHE.a"));
    }
    const auto paused = testbed.natsctl({"resume"});
    CAPTURE(paused.text);
    REQUIRE(paused.exit_code == 5);
    CHECK(paused.has("--accept 'stream-lost:$G/CACHE'"));

    testbed.change_plan("policy: {", "policy: { accept: ['stream-lost:CACHE'], rebalance: false,");
    const auto resumed = testbed.natsctl({"resume"});
    CAPTURE(resumed.text);
    CHECK(resumed.exit_code == 0);
    CHECK(resumed.has("takes only policy.accept"));
  }

  TEST_CASE("slow: rollback runs the checks, too, before it stops a server") {
    auto options = e2e::quick();
    options.from = support::Release::real("2.9");
    options.to = support::Release::real("2.10");
    const Testbed testbed(options);
    testbed.up();
    REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
    const auto ids = testbed.server_ids();
    auto for_the_new_release = testbed.config_of("B");
    for_the_new_release.insert(for_the_new_release.find("routes:"), "pool_size: 3, ");
    testbed.file("B.conf", for_the_new_release);
    const auto refused = testbed.natsctl({"rollback", "--yes"});
    CAPTURE(refused.text);
    CHECK(refused.exit_code == 3);
    CHECK(support::finds(refused.text, "config-too-new"));
    CHECK(testbed.server_ids() == ids);

    testbed.file("B.conf", testbed.config_of("B"));
    const auto rolled_back = testbed.natsctl({"rollback", "--yes"});
    CHECK_MESSAGE(rolled_back.exit_code == 0, rolled_back.text);
    CHECK(testbed.version("B") == options.from.version);
  }
}
