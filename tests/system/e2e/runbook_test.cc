// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"
#include "run/exit_code.h"
#include "tests/project_paths.h"
#include "tests/support/runbook_script.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/runbook_operator.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

e2e::RunbookOperator::Shell operators_shell(const e2e::Testbed& testbed) {
  return [&testbed](const std::string& script) {
    const auto path = fmt::format("PATH={}:$PATH\n", support::in_build(""));
    const auto result =
        base::run_command({.argv = {"bash", "-e", testbed.file("runbook.sh", path + script)},
                           .timeout = std::chrono::minutes(6)});
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
    REQUIRE_MESSAGE(result->ok(), result->output);
  };
}

}  // namespace

TEST_SUITE("e2e: runbook") {
  TEST_CASE("the runbook commands upgrade processes with a temporary node, and roll back") {
    const auto options = e2e::quick();
    e2e::Testbed testbed(options);
    testbed.up();
    const auto runbook = testbed.natsctl({"runbook", testbed.plan()});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    const auto follow = operators_shell(testbed);
    // A colleague has neither the plan, nor the binary at the same path.
    std::filesystem::remove(testbed.plan());
    const auto binary = testbed.path("my $files/nats-server");
    std::filesystem::create_directory(binary.parent_path());
    std::filesystem::copy_file(options.to.binary, binary);
    follow("BINARY='" + binary.string() + "'\n" +
           base::replace_all(
               support::script_of_upgrade(runbook.text), options.to.binary.string(), "/missing"));
    CHECK(testbed.version("A") == options.to.version);
    CHECK(testbed.version("B") == options.to.version);
    CHECK_FALSE(testbed.answers("C"));
    follow(support::script_of_going_back(runbook.text, "B"));
    CHECK(testbed.version("A") == options.to.version);
    CHECK(testbed.version("B") == options.from.version);

    follow(support::script_of_undo(runbook.text));
    CHECK(testbed.version("A") == options.from.version);
    CHECK(testbed.version("B") == options.from.version);
    CHECK_FALSE(testbed.answers("C"));

    // A server that still runs does not count as replaced, even if it is out of reach.
    follow(support::script_of_setup(runbook.text) +
           "use A; identify\n"
           "if replaced; then exit 1; fi\n"
           "curl() { false; }\n"
           "if replaced; then exit 1; fi\n");
  }

  TEST_CASE("a runbook's config test passes despite a warning, and fails for an error") {
    auto options = e2e::quick();
    options.from = support::Release::real("2.10");
    options.to = support::Release::real("newest");
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto runbook = testbed.natsctl({"runbook", testbed.plan()}).text;
    const auto begin = runbook.find("OUTPUT=$(");
    REQUIRE_MESSAGE(begin != std::string::npos, runbook);
    const auto script = support::script_of_setup(runbook) + "use A\n" +
                        runbook.substr(begin, runbook.find('\n', begin) - begin);
    const auto passes_with = [&](const std::string& config) {
      testbed.file("A.conf", config);
      testbed.file("B.conf", config);
      return base::run_command({{"bash", "-ec", "cd \"$0\"\n" + script, testbed.path("")}})->ok();
    };
    CHECK(passes_with("port: 1\n"));
    CHECK(passes_with("write_deadline: 2\n"));
    CHECK_FALSE(passes_with("write_deadline: 2\nprot: 1\n"));
  }

  TEST_CASE("a runbook says where it comes from, and what undoing it would risk") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    options.from = support::Release::real("2.10");
    options.to = support::Release::real("newest");
    options.jetstream = true;
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto runbook = testbed.natsctl({"runbook", testbed.plan()}).text;
    const auto first_page = runbook.substr(0, runbook.find("## Set up a shell"));
    for (const std::string part : {"**Generated.** On 20",
                                   "from plan.yaml",
                                   "SHA-256",
                                   "**Impact.**",
                                   "That has these risks"})
      CHECK_MESSAGE(first_page.find(part) != std::string::npos, part, first_page);
  }

  TEST_CASE(
      "slow: the runbook commands keep streams online without credentials for their account") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    options.from = support::Release::real("2.10");
    options.to = support::Release::real("newest");
    options.jetstream = true;
    options.gate_timeout = "60s";
    options.accepted = {"series-skipped", "no-rollback", "duplicate-messages"};
    options.users =
        "accounts { APP { jetstream: enabled, users: [ { user: app, password: app } ] }\n"
        "  SHOP { jetstream: enabled, users: [ { user: shop, password: shop } ] } }\n"
        "no_auth_user: app";
    e2e::Testbed testbed(options);
    testbed.change_plan("use: always", "use: auto");
    testbed.change_plan("policy: {", "policy: { jetstream: { keep_online: all },");
    testbed.up();
    std::vector<std::string> urls;
    for (const auto& node : options.members)
      urls.push_back(fmt::format("nats://shop:shop@127.0.0.1:{}", testbed.client_port(node)));
    e2e::RunbookOperator person(urls, operators_shell(testbed), 1);
    person.client.make_consumer("ORDERS", "BILLING", R"({"num_replicas":1})");
    person.client.work("ORDERS", "BILLING", 5, 5);
    person.client.make_stream("JOBS", 3, R"({"retention":"workqueue"})");
    person.client.make_consumer("JOBS", "WORKERS");
    // The plan's login has a stream of the same name, which must not be taken for that of SHOP.
    e2e::JetStreamClient app({fmt::format("nats://127.0.0.1:{}", testbed.client_port("A"))});
    app.make_stream("ORDERS", 3);
    const auto denied = testbed.natsctl(
        {"request", "--plan", testbed.plan(), "--account", "SHOP", "$JS.API.STREAM.INFO.ORDERS"});
    CHECK_MESSAGE(denied.exit_code == run::kRefused, denied.text);

    const auto runbook = testbed.natsctl({"runbook", testbed.plan()});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    CHECK(runbook.has("await lead SHOP JOBS.WORKERS $NODE"));
    person.upgrade(runbook.text);
    for (const auto& node : options.members)
      CHECK(testbed.version(node) == options.to.version);
    CHECK(testbed.varz("A")["remotes"].integer() == 2);  // the temporary node is gone
    const auto consumer = person.client.api("CONSUMER.INFO.ORDERS.BILLING");
    CHECK(consumer["config"]["num_replicas"].integer() == 1);
    CHECK(consumer["ack_floor"]["stream_seq"].integer() == 5);
    CHECK(app.api("STREAM.INFO.ORDERS")["config"]["num_replicas"].integer() == 3);

    person.undo(runbook.text);
    for (const auto& node : options.members)
      CHECK(testbed.version(node) == options.from.version);
    CHECK(testbed.varz("A")["remotes"].integer() == 2);
  }
}
