// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::CommandOutput;
using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// natsctl logs in as `upgrader`, an application as `app`.
TestbedOptions with_jetstream(const std::string& permissions) {
  auto options = e2e::quick();
  options.members = {"A", "B", "D"};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.jetstream = true;
  options.accepted = {"no-rollback"};
  options.gate_timeout = "8s";
  options.users = fmt::format(
      "authorization {{ users = [\n  {{ user: app, password: secret }}\n"
      "  {{ user: upgrader, password: secret{} }}\n] }}",
      permissions);
  options.plan = "auth: { user: upgrader, password_file: password }\n";
  return options;
}

std::vector<std::string> urls_of(const Testbed& testbed, const TestbedOptions& options) {
  std::vector<std::string> urls;
  for (const auto& node : options.members)
    urls.push_back(fmt::format("nats://app:secret@127.0.0.1:{}", testbed.client_port(node)));
  return urls;
}

// Makes each member the leader of one stream, so that the first upgraded node always leads one.
void spread_leaders(JetStreamClient& client, const TestbedOptions& options) {
  for (const auto& node : options.members)
    client.make_stream(node, 3);
  // Must be stable for a while: on a busy server a step-down request may arrive after it became the
  // leader.
  int steady = 0;
  support::eventually(
      "each leads a stream",
      [&] {
        ++steady;
        for (const auto& node : options.members) {
          if (client.leader(node) == node) continue;
          static_cast<void>(client.api("STREAM.LEADER.STEPDOWN." + node));
          steady = 0;
        }
        return steady == 50;
      },
      std::chrono::seconds(60));
}

}  // namespace

TEST_SUITE("e2e: failures") {
  TEST_CASE("slow: leaders that natsctl may not move are left to lame duck mode") {
    auto options = with_jetstream(
        R"(, permissions: { publish: { deny: "$JS.API.STREAM.LEADER.STEPDOWN.>" } })");
    options.from = options.to = Release::real("newest");  // it can move a leader to a given server
    options.gate_timeout = "2m";
    Testbed testbed(options);
    testbed.file("password", "secret\n");
    testbed.up();
    JetStreamClient client(urls_of(testbed, options));
    spread_leaders(client, options);
    const auto result = testbed.natsctl({"restart", "--yes", testbed.plan()});
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(result.has("transferred by lame duck mode"));
  }

  TEST_CASE("a stream that is gone after a restart stops the run until the loss is accepted") {
    auto options = e2e::quick();
    options.members = {"A"};
    options.from = options.to = Release::real("2.10");
    options.jetstream = true;
    options.accepted = {"single-server", "stream-offline"};
    Testbed testbed(options);
    testbed.change_plan("use: always", "use: never");
    const auto config = testbed.config_of("A");
    testbed.file("A.conf", config.substr(0, config.find("cluster {")));
    testbed.up();
    JetStreamClient client(base::split(testbed.urls(), ','));
    client.make_stream("KEPT", 1);
    client.make_stream("GONE", 1);
    REQUIRE(client.publish("GONE.1"));
    std::filesystem::remove_all(testbed.path("jetstream/A/jetstream/$G/streams/GONE"));
    const auto stopped = testbed.natsctl({"restart", "--yes", testbed.plan()});
    CHECK_MESSAGE(stopped.exit_code == 5, stopped.text);
    CHECK(stopped.has("--accept 'data-lost:$G/GONE'"));
    JetStreamClient(base::split(testbed.urls(), ',')).make_stream("NEW", 1);  // a request since
    CHECK(testbed.natsctl({"resume"}).exit_code == 5);
    const auto resumed = testbed.natsctl({"resume", "--accept", "data-lost:GONE"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    CHECK(resumed.has("1 of 2 streams verified"));
  }

  TEST_CASE(
      "slow: JetStream that does not catch up in time halts the run with the server up: exit 5") {
    const auto options = with_jetstream("");
    Testbed testbed(options);
    testbed.file("password", "secret\n");
    testbed.up();
    JetStreamClient client(urls_of(testbed, options));
    client.make_stream("ORDERS", 3);
    // The gate jetstream-healthy of the first node.
    testbed.kill_at("suspend step_started */wait-2");
    auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
    testbed.kill_at("");
    running->wait_until_suspended();
    const auto upgraded = std::ranges::find_if(options.members, [&](const auto& node) {
      return testbed.version(node) == options.to.version;
    });
    REQUIRE(upgraded != options.members.end());
    const auto& first = *upgraded;
    // Another member is suspended, so its replicas fall behind.
    const auto other = first == "D" ? "B" : "D";
    const auto frozen = testbed.pid_of(other);
    ::kill(frozen, SIGSTOP);
    running->signal(SIGCONT);
    const auto result = running->wait();
    ::kill(frozen, SIGCONT);
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::step_failed));
    CHECK(result.has(std::string("meta-peers-current: ") + other));
    CHECK(testbed.is_reported(result, other));
    CHECK(testbed.version(first) == options.to.version);
    CHECK(testbed.starts(first, options.to.version) == 1);
    // Election and catching up take time; until then the run pauses again.
    support::eventually(
        "the run completes",
        [&] { return testbed.natsctl({"resume"}).exit_code == 0; },
        std::chrono::seconds(60));
    for (const auto& node : options.members)
      CHECK(testbed.starts(node, options.to.version) == 1);
  }

  TEST_CASE("a release that exits before it opens its store is reverted: exit 5") {
    const auto options = with_jetstream("");
    Testbed testbed(options);
    testbed.file("password", "secret\n");
    testbed.up();
    JetStreamClient client(urls_of(testbed, options));
    client.make_stream("ORDERS", 3);
    REQUIRE(client.publish("ORDERS.1"));
    testbed.accept({"duplicate-messages"});
    const auto dies = e2e::fake_server_binary(
        testbed, options.to.version, "echo 'nats-server: open /logs: no such folder' >&2; exit 1");
    testbed.change_plan(options.to.binary, dies);
    testbed.change_plan("use: always,",
                        "use: always, binary: " + options.from.binary.string() + ",");
    const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::step_failed));
    CHECK(testbed.is_reported(result, "no such folder"));
    int starts = 0;
    for (const auto& node : options.members) {
      CHECK(testbed.version(node) == options.from.version);
      starts += testbed.starts(node, options.from.version);
    }
    CHECK(starts == static_cast<int>(options.members.size()) + 1);
    CHECK(client.state("ORDERS")["messages"].integer() == 1);
  }

  TEST_CASE("the old release is not started on a store that it cannot read: exit 7") {
    const auto options = with_jetstream("");
    Testbed testbed(options);
    testbed.file("password", "secret\n");
    testbed.up();
    JetStreamClient client(urls_of(testbed, options));
    client.make_stream("ORDERS", 3);
    for (int i = 0; i < 20; ++i)
      REQUIRE(client.publish("ORDERS.1"));
    testbed.accept({"duplicate-messages"});
    // The new server runs, but the gate never passes.
    auto playbook = *base::read_file(support::in_project("playbooks/rolling.yaml"));
    playbook += "gates: { node-healthy: { all: [new-server-id, on-previous-version] } }\n";
    const auto result = testbed.natsctl(
        {"upgrade", "--yes", "--playbook", testbed.file("never.yaml", playbook), testbed.plan()});
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::recovery_failed));
    CHECK(testbed.is_reported(result, "was not recovered"));
    CHECK(testbed.is_reported(result, "2.9.10 cannot read the store that 2.10.27 writes"));
    int upgraded = 0;
    for (const auto& node : options.members) {
      CHECK(testbed.starts(node, options.from.version) == 1);
      upgraded += testbed.version(node) == options.to.version ? 1 : 0;
    }
    CHECK(upgraded == 1);
    const auto back = testbed.natsctl({"rollback", "--yes"});
    CHECK(back.exit_code == run::kRefused);
    CHECK(support::finds(back.text, "rollback-impossible"));
    CHECK(client.state("ORDERS")["messages"].integer() == 20);
  }
}
