// SPDX-License-Identifier: Apache-2.0

// Runs the restore commands that other commands print.
#include "base/files.h"
#include "base/text.h"
#include "tests/support/eventually.h"
#include "tests/system/backup/account_client.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>
#include <regex>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Three servers with a stream of 20 messages.
struct ClusterWithOrders {
  void start(int replicas) {
    testbed.change_plan("use: always", "use: auto");
    testbed.up();
    client().add_stream("ORDERS", fmt::format(R"({{"num_replicas":{}}})", replicas));
    client().fill("ORDERS", 20, 10);
  }

  backup_test::AccountClient client() const {
    net::ConnectSettings settings;
    settings.servers = base::split(testbed.urls(), ',');
    return backup_test::AccountClient(settings);
  }

  e2e::CommandOutput succeed(const std::vector<std::string>& words) const {
    auto result = testbed.natsctl(words);
    REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    return result;
  }

  // Deletes the stream, and runs the first restore command in `text`.
  void check_printed_restore(const std::string& text) const {
    CAPTURE(text);
    std::smatch command;
    REQUIRE(std::regex_search(text, command, std::regex("natsctl (restore .*?) --state-dir")));
    auto words = base::split(base::replace_all(command[1], "'", ""), ' ');
    words.emplace_back("--yes");
    support::eventually("the stream is deleted",
                        [&] { return client().api("STREAM.DELETE.ORDERS")["success"].boolean(); });
    succeed(words);
    CHECK(client().info("ORDERS")["state"]["messages"].integer() == 20);
  }

  e2e::Testbed testbed{{.members = {"A", "B", "D"},
                        .from = support::Release::real("2.10"),
                        .to = support::Release::real("newest"),
                        .users = "accounts { APP { jetstream: enabled, users: [ { user: app } ] }\n"
                                 "  SYS { users: [ { user: sys, password: sesame } ] } }\n"
                                 "system_account: SYS\n"
                                 "no_auth_user: app",
                        .jetstream = true,
                        .accepted = {"series-skipped", "no-rollback", "duplicate-messages"},
                        .gate_timeout = "90s"}};
};

}  // namespace

TEST_SUITE("backup: way back") {
  TEST_CASE_FIXTURE(ClusterWithOrders, "an upgrade names its backup before and afterwards") {
    testbed.change_plan("policy: {", "policy: { jetstream: { backup: backups },");
    start(3);
    const auto upgraded = succeed({"upgrade", "--yes", testbed.plan()});
    CAPTURE(upgraded.text);
    CHECK(upgraded.has("of every stream, in " + testbed.path("backups").string()));
    CHECK(upgraded.has("a backup that is taken afterwards cannot be restored on 2.10"));
    CHECK(testbed.is_reported(upgraded, "To restore the backup from before this run"));
    check_printed_restore(upgraded.text);
  }

  TEST_CASE_FIXTURE(ClusterWithOrders, "the backup of a repair can be restored") {
    start(3);
    check_printed_restore(
        succeed({"repair", "--yes", testbed.before(), "--good", "ORDERS=B"}).text);
  }

  TEST_CASE_FIXTURE(ClusterWithOrders, "slow: a backup by URL works while a server is down") {
    start(3);
    ::kill(testbed.pid_of("D"), SIGKILL);
    const auto url = fmt::format("http://127.0.0.1:{}", testbed.monitor_port("A"));
    const auto result = testbed.natsctl({"backup", url, "--dir", testbed.path("backups")});
    CHECK_MESSAGE(result.has("backed up and verified 1 stream"), result.text);
  }

  TEST_CASE_FIXTURE(ClusterWithOrders, "a stream that is lost with its server gets a command") {
    start(1);
    succeed({"backup", testbed.before(), "--dir", testbed.path("backups")});
    CHECK(succeed({"restart", "--dry-run", testbed.before()}).has("none in this run; the latest"));
    const auto gone = client().info("ORDERS")["cluster"]["leader"].text();
    ::kill(testbed.pid_of(gone), SIGKILL);

    testbed.file("password", "sesame");
    testbed.file("before.yaml",
                 base::read_or_empty(testbed.before()) +
                     "system_auth: { user: sys, password_file: password }\n");
    std::vector<std::string> repair = {"repair", "--yes", testbed.before(), "--remove-peer", gone};
    e2e::CommandOutput refused;
    support::eventually("the peer counts as gone", [&] {
      refused = testbed.natsctl(repair);
      return refused.has("only-replica-on-peer");
    });
    CHECK_MESSAGE(refused.has("natsctl restore"), refused.text);
    repair.insert(repair.end(), {"--accept", "only-replica-on-peer"});
    const auto removed = succeed(repair).text;
    check_printed_restore(removed.substr(removed.rfind("cluster/")));
  }
}
