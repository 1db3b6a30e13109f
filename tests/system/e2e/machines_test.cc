// SPDX-License-Identifier: Apache-2.0

// Commands for hosts, and replacements of processes. tests/system/lab/machines_test.cc has the reboots.
#include "base/files.h"
#include "base/text.h"
#include "run/exit_code.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/ports.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/stream_workload.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Four servers with JetStream, of which E may run another release or config.
struct FourServers {
  explicit FourServers(const std::string& release) : testbed(options_for(release)) {
    testbed.file("before.yaml", without_own_temp_node(testbed.before()));
  }

  static e2e::TestbedOptions options_for(const std::string& release) {
    auto options = e2e::quick();
    options.members = {"A", "B", "D", "E"};
    options.from = options.to = support::Release::real(release);
    options.jetstream = true;
    options.gate_timeout = "60s";
    options.users = e2e::two_accounts("jetstream: enabled, ");
    return options;
  }

  static std::string without_own_temp_node(const std::string& plan) {
    auto text = *base::read_file(plan);
    return text.replace(text.find("use: always"), 11, "use: auto");
  }

  void add_to_config(const std::string& node, const std::string& line) const {
    testbed.file(node + ".conf", *base::read_file(testbed.path(node + ".conf")) + line + "\n");
  }

  std::vector<std::string> replace_a(const std::string& option = "--yes") const {
    return {"replace", "A", "--with", "E", testbed.before(), option};
  }

  std::vector<std::string> urls() const { return base::split(testbed.urls(), ','); }

  std::int64_t meta_size() const {
    const auto url = fmt::format("http://127.0.0.1:{}/jsz", testbed.monitor_port("B"));
    const auto jsz = base::Json::parse(base::run_command({{"curl", "-s", url}})->output);
    return jsz ? (*jsz)["meta_cluster"]["cluster_size"].integer() : 0;
  }

  e2e::Testbed testbed;
};

}  // namespace

TEST_SUITE("e2e: machines") {
  TEST_CASE("a failed --run command pauses the run and shows its output, and resume retries it") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    const e2e::Testbed testbed(options);
    testbed.up();
    const auto ids = testbed.server_ids();
    const std::string log = testbed.path("log");
    const auto command =
        fmt::format("echo {{node}} >>{0}; test -e {0}.ok || {{ echo no disk; exit 7; }}", log);
    const auto paused = testbed.natsctl({"restart",
                                         "--yes",
                                         testbed.before(),
                                         "--only",
                                         "B,D",
                                         "--run",
                                         command,
                                         "--run-local",
                                         "echo here {host} >>" + log});
    CAPTURE(paused.text);
    CHECK(support::ended_with(paused, run::Reason::step_failed));
    CHECK((paused.has("status 7") && paused.has("no disk")));
    CHECK(testbed.server_ids() == ids);

    testbed.file("log.ok", "");
    const auto done = testbed.natsctl({"resume"});
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    CHECK(*base::read_file(log) == "here localhost\nB\nhere localhost\nB\nhere localhost\nD\n");
    for (const auto& [node, id] : testbed.server_ids())
      CHECK((id == ids.at(node)) == (node == "A"));
  }

  TEST_CASE("natsctl refuses to reboot its own host, and rejects an unknown server in --only") {
    const e2e::Testbed testbed(e2e::quick());
    testbed.up();
    const auto refused = testbed.natsctl({"restart", "--yes", "--reboot", testbed.before()});
    CHECK_MESSAGE(support::problem_ids(refused.text) == support::Ids{"cannot-reboot"},
                  refused.text);
    CHECK(refused.has("natsctl itself is running on the server's host"));
    const auto unknown = testbed.natsctl({"restart", "--yes", "--only", "X", testbed.before()});
    CHECK_MESSAGE((unknown.exit_code == run::kUsageError && unknown.has("A, B")), unknown.text);
  }

  TEST_CASE("a server is replaced under load, and an abort before its removal restarts it") {
    for (const auto* release : {"2.10", "newest"}) {
      CAPTURE(release);
      FourServers site(release);
      site.testbed.up();
      e2e::StreamWorkload load(site.urls());
      e2e::run_until(site.testbed, site.replace_a(), "after step_started cluster/retire-server");
      e2e::kill_server(site.testbed, "A");
      const auto aborted = site.testbed.natsctl({"abort"});
      CHECK_MESSAGE(support::ended_with(aborted, run::Reason::aborted), aborted.text);
      REQUIRE_MESSAGE(site.testbed.answers("A"), aborted.text);
      site.testbed.wait_for_stable_meta_group();
      CHECK(site.meta_size() == 4);

      const auto done = site.testbed.natsctl(site.replace_a());
      CAPTURE(done.text);
      REQUIRE(done.exit_code == 0);
      CHECK((done.has("A was replaced by E") && done.has("from the config of B, D, E")));
      CHECK_FALSE(site.testbed.answers("A"));
      CHECK(site.meta_size() == 3);
      load.finish();
    }
  }

  TEST_CASE("an abort cancels a stream move to a replacement server that has crashed") {
    FourServers site("newest");
    site.add_to_config("A", "server_tags: [disk]");
    site.testbed.up();
    e2e::JetStreamClient client({site.urls()[1]});
    client.make_stream("LOGS", 1, R"({"placement":{"tags":["disk"]}})");
    // E gets its tag only now, so that the stream is on A.
    site.add_to_config("E", "server_tags: [disk]");
    ::kill(site.testbed.pid_of("E"), SIGHUP);
    support::eventually("E has its tag", [&] { return site.testbed.varz("E")["tags"].is_array(); });
    e2e::run_until(site.testbed, site.replace_a(), "after step_started cluster/move-streams");

    // The request of that step, at a moment at which E still counts as alive. An election would outlast that.
    e2e::JetStreamClient system(
        {fmt::format("nats://sys:sesame@127.0.0.1:{}", site.testbed.client_port("B"))});
    support::eventually("another server leads the meta group", [&] {
      const auto leader = site.testbed.varz("E")["jetstream"]["meta"]["leader"].text();
      if (leader == "E") system.api("META.LEADER.STEPDOWN");
      return !leader.empty() && leader != "E";
    });
    ::kill(site.testbed.pid_of("E"), SIGSTOP);
    support::eventually("the move has begun", [&] {
      // The response to an earlier attempt may have come too late.
      const auto response =
          system.api("ACCOUNT.STREAM.MOVE.APP.LOGS", base::Json::object({{"server", "A"}}));
      return response["config"].is_object() ||
             response["error"]["description"].text().find("in progress") != std::string::npos;
    });
    e2e::kill_server(site.testbed, "E");
    support::eventually("LOGS has no leader", [&] { return client.leader("LOGS").empty(); });

    const auto aborted = site.testbed.natsctl({"abort"});
    CHECK_MESSAGE(support::ended_with(aborted, run::Reason::aborted), aborted.text);
    CHECK_MESSAGE(aborted.has("may have moved from A"), aborted.text);
    support::eventually("LOGS accepts messages", [&] { return client.publish("LOGS.new"); });
  }

  TEST_CASE("status shows a JetStream peer that is down, even if leaf node ports are configured") {
    FourServers site("2.10");
    for (const auto* node : {"A", "B", "D", "E"})
      site.add_to_config(node,
                         fmt::format("leafnodes {{ listen: 127.0.0.1:{} }}", support::free_port()));
    site.testbed.up();
    const auto status = [&] {
      return site.testbed.natsctl(
          {"status", fmt::format("http://127.0.0.1:{}", site.testbed.monitor_port("A"))});
    };
    CHECK(status().exit_code == 0);
    e2e::kill_server(site.testbed, "E");
    support::eventually(
        "E is shown as down",
        [&] {
          const auto shown = status();
          return shown.exit_code == run::kRefused && shown.text.find("\nE ") != std::string::npos;
        },
        std::chrono::minutes(1));
  }
}
