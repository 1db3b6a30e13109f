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
    CHECK(result.has("lame duck mode will transfer"));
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
}
