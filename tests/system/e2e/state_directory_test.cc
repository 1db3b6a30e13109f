// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/process.h"
#include "run/journal.h"
#include "run/run_state.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/faults/small_disk/small_disk.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

// Changes to the journal, disk, host and cluster of a run between two natsctl processes.
TEST_SUITE_BEGIN("e2e: crash safety");

TEST_CASE("a truncated last journal line is dropped, and a corrupt earlier line is an error") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  pause_with_temp_node(testbed);
  const auto journal = testbed.newest_run() / "journal.jsonl";
  const auto whole = *base::read_file(journal);
  const auto ids = testbed.server_ids();

  auto damaged = whole;
  const auto third = damaged.find("\"step_started\"");
  damaged[third + 1] = 'X';
  REQUIRE(base::write_file(journal, damaged));
  const auto line = std::count(whole.begin(), whole.begin() + static_cast<long>(third), '\n') + 1;
  for (const auto* command : {"resume", "abort", "rollback"}) {
    const auto refused = testbed.natsctl({command});
    CAPTURE(refused.text);
    CHECK(support::ended_with(refused, run::Reason::journal_failed));
    CHECK(refused.has(fmt::format("journal.jsonl:{}", line)));
  }
  CHECK(testbed.server_ids() == ids);

  REQUIRE(base::write_file(journal, whole + whole.substr(0, 40)));
  const auto result = testbed.natsctl({"resume"});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("a run that ends while a server is down says so before the commands that lead on") {
  Testbed testbed(e2e::quick());
  testbed.up();
  run_until(testbed, {"upgrade", "--yes", testbed.plan()}, "after step_started A/restart-node");
  kill_server(testbed, "A");
  const auto config = testbed.config_of("A");
  testbed.file("A.conf", "unknown_key: 1\n");
  const auto result = testbed.natsctl({"resume"});
  testbed.file("A.conf", config);
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::recovery_failed));
  const auto resume =
      result.text.find("natsctl resume " + testbed.newest_run().filename().string());
  CHECK(resume != std::string::npos);
  CHECK(result.text.find("A is down") < resume);
}

TEST_CASE("a full journal disk completes the node in progress and starts no other") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  const auto disk = faults::SmallDisk::mount(testbed.path("natsctl-state"), 1024UL * 1024);
  if (!disk) return support::skip(disk.error().what);
  testbed.up();
  const auto all_serve = [&] {
    return std::all_of(options.members.begin(), options.members.end(), [&](const auto& node) {
      return testbed.answers(node);
    });
  };
  const auto result =
      upgrade_with_fault(testbed, "A/restart-node", [&] { REQUIRE((*disk)->fill()); });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(result.has("No space left on device; free disk space"));
  CHECK(result.has("natsctl resume 2"));
  CHECK(all_serve());
  const auto then = testbed.server_ids();

  const auto still_full = testbed.natsctl({"resume"});
  CAPTURE(still_full.text);
  CHECK(support::ended_with(still_full, run::Reason::step_failed));
  CHECK(testbed.server_ids() == then);
  (*disk)->free_space();
  const auto resumed = testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(resumed.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("resume on another host is rejected while leases may be live, and then takes them over") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually("the nodes are locked", [&] { return testbed.answers("C"); });
  running->signal(SIGSTOP);  // or it could finish, and release its leases
  const auto copy = testbed.path("copied-state").string();
  std::filesystem::copy(
      testbed.path("natsctl-state"), copy, std::filesystem::copy_options::recursive);
  // The first process is still running, even if another one has a copy of its journal.
  const auto both = testbed.natsctl({"--state-dir", copy, "resume"});
  CAPTURE(both.text);
  CHECK(support::ended_with(both, run::Reason::locked));
  // Another operator has a plan elsewhere, next to which natsctl keeps its files.
  std::filesystem::create_directory(testbed.path("other"));
  auto text = *base::read_file(testbed.plan());
  for (auto at = text.find("config: "); at != std::string::npos; at = text.find("config: ", at + 1))
    text.insert(at + std::string("config: ").size(), "../");
  const auto plan = testbed.file("other/plan.yaml", text);
  const auto other =
      testbed.natsctl({"--state-dir", testbed.path("others"), "upgrade", "--yes", plan});
  CAPTURE(other.text);
  CHECK(support::ended_with(other, run::Reason::locked));
  running->signal(SIGKILL);
  running->wait();

  std::filesystem::remove_all(copy);
  std::filesystem::copy(
      testbed.path("natsctl-state"), copy, std::filesystem::copy_options::recursive);
  move_leases_to(testbed, "another-machine");
  const auto refused = testbed.natsctl({"--state-dir", copy, "resume"});
  CAPTURE(refused.text);
  CHECK(support::ended_with(refused, run::Reason::locked));
  CHECK(refused.has("another-machine"));
  CHECK(refused.has("--take-over"));
  const auto result = testbed.natsctl({"--state-dir", copy, "resume", "--take-over"});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("a config edited during a pause is checked before its server stops: exit 5") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  pause_with_temp_node(testbed);
  const auto config = *base::read_file(testbed.path("A.conf"));
  testbed.file("A.conf", config + "\nno_such_setting: 1\n");
  const auto result = testbed.natsctl({"resume"});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(support::finds(result.text, "config-rejected", "A"));
  CHECK(testbed.starts("A", options.from.version) == 1);
  CHECK(testbed.version("A") == options.from.version);
  testbed.file("A.conf", config);  // which is still newer than the server
  CHECK(testbed.natsctl({"resume"}).exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("drift during a pause is reported by node, and nothing is changed") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  pause_with_temp_node(testbed);
  // B is stopped and another server is started on its ports, outside the run.
  const auto stop_b = [&] {
    ::kill(testbed.pid_of("B"), SIGKILL);
    support::eventually("B is gone", [&] { return !testbed.answers("B"); });
  };
  const auto config = *base::read_file(testbed.path("B.conf"));
  const auto started_instead =
      [&](const Release& release, const std::string& name, const std::string& text) {
        auto settings = support::ServerSettings{.release = release, .name = name, .config = text};
        settings.port = testbed.client_port("B");
        settings.may_fail = true;
        auto server = std::make_unique<support::ServerProcess>(settings);
        support::eventually("it answers", [&] { return testbed.answers("B"); });
        return server;
      };
  const auto renamed = [&](const std::string& from, const std::string& to) {
    auto text = config;
    return text.replace(text.find(from), from.size(), to);
  };
  stop_b();
  const auto expect_drift =
      [&](const Release& release, const std::string& text, const std::string& words) {
        const auto name = text.find("server_name: E") == std::string::npos ? "B" : "E";
        const auto other = started_instead(release, name, text);
        const auto id = testbed.varz("A")["server_id"].text();
        const auto result = testbed.natsctl({"resume"});
        CAPTURE(result.text);
        CHECK(support::ended_with(result, run::Reason::drift));
        CHECK(result.has("cluster drift: B: "));
        CHECK(result.has(words));
        CHECK(testbed.varz("A")["server_id"].text() == id);
        CHECK(testbed.answers("B"));
      };
  expect_drift(options.from, renamed("server_name: B", "server_name: E"), "responds as server 'E'");
  expect_drift(options.from, renamed("name: demo", "name: test"), "cluster name is 'test'");
  expect_drift(Release::real("2.9"), config, "runs 2.9");
  // The same member in a new process: the run continues.
  const auto own = started_instead(options.from, "B", config);
  const auto result = testbed.natsctl({"abort"});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::aborted));
}

// A StatefulSet does this if its template already has the new image.
TEST_CASE("a pending node that restarts with the new release is not restarted again") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  pause_with_temp_node(testbed);
  ::kill(testbed.pid_of("B"), SIGKILL);
  support::eventually("B is gone", [&] { return !testbed.answers("B"); });
  const auto release = "state/B/releases/" + options.to.version;
  testbed.manual_start("B", testbed.path(release) / "nats-server");
  support::eventually("B is back", [&] { return testbed.version("B") == options.to.version; });
  const auto id = testbed.server_ids().at("B");
  const auto result = testbed.natsctl({"resume"});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(testbed.is_reported(result, "B was restarted outside this run and already runs"));
  CHECK(testbed.version("A") == options.to.version);
  CHECK(testbed.server_ids().at("B") == id);
}

TEST_CASE("of two concurrent natsctl processes one runs, and the other reports the lock") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually("the first run is active", [&] { return testbed.journal_lines() > 2; });
  const auto second = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CHECK(support::ended_with(second, run::Reason::locked));
  CHECK(second.has("held by natsctl upgrade"));
  // As from another host: a different state directory and the same nodes.
  support::eventually("the nodes are locked", [&] { return testbed.journal_lines() > 5; });
  const auto third = testbed.natsctl(
      {"--state-dir", testbed.path("elsewhere"), "upgrade", "--yes", testbed.plan()});
  CAPTURE(third.text);
  CHECK(support::ended_with(third, run::Reason::locked));
}

TEST_CASE("a node that is restarted externally during its upgrade is drained again and upgraded") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  testbed.kill_at("before step_started A/activate-release");
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 137);
  testbed.kill_at("");
  kill_server(testbed, "A");
  testbed.manual_start("A", options.from.binary);  // like after a power loss of the host
  support::eventually("A serves again", [&] { return testbed.answers("A"); });
  const auto result = testbed.natsctl({"resume"});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(result.has("it runs as it did before"));
  check_each_upgraded(testbed, options);
}

TEST_CASE("slow: printed commands keep the logins of the options, and work in another directory") {
  auto options = e2e::quick();
  options.users = e2e::two_accounts();
  options.plan = "hooks: { before_node: 'test -n \"$READY\"' }\n";
  Testbed testbed(options);
  testbed.up();
  std::filesystem::create_directory(testbed.path("my dir"));
  testbed.file("my dir/password", "sesame\n");
  const auto in = [](const std::string& directory, const std::string& line) {
    const auto result = base::run_command({.argv = {"sh",
                                                    "-c",
                                                    "cd \"$0\" && PATH=$1:$PATH && " + line,
                                                    directory,
                                                    support::in_build("")},
                                           .timeout = std::chrono::minutes(3)});
    REQUIRE(result);
    return *result;
  };
  const auto printed = [](const base::CommandResult& result, const std::string& start) {
    const auto at = result.output.rfind(" " + start);
    REQUIRE_MESSAGE(at != std::string::npos, result.output);
    return result.output.substr(at, result.output.find('\n', at) - at);
  };
  const auto failed = in(testbed.path("my dir"),
                         "natsctl upgrade ../plan.yaml --yes --state-dir runs --system-user sys "
                         "--system-password-file=password");
  const auto aborted = in("/", printed(failed, "natsctl abort"));
  const auto repeated = in("/", printed(aborted, "natsctl upgrade"));
  const auto resumed = in("/", "READY=yes " + printed(repeated, "natsctl resume"));
  CHECK_MESSAGE(resumed.ok(), resumed.output);
  CHECK_MESSAGE(resumed.output.find("password") == std::string::npos, resumed.output);
}

TEST_SUITE_END();
