// SPDX-License-Identifier: Apache-2.0

// Compatibility rules of `natsctl check` on real servers: supported and unsupported upgrade paths.
#include "base/files.h"
#include "base/text.h"
#include "release/release_download.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/release_server.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

TestbedOptions options(const std::string& from, const std::string& to) {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real(from);
  options.to = Release::real(to);
  options.accepted = {"no-rollback"};
  return options;
}

// Returns the plan with another release.
std::string replaced(std::string plan, const Release& old, const Release& expected) {
  const auto binary = plan.find(old.binary.string());
  plan.replace(binary, old.binary.string().size(), expected.binary.string());
  return plan.replace(plan.find(old.version), old.version.size(), expected.version);
}

void add_to_config(const Testbed& testbed, const std::string& node, const std::string& text) {
  const auto before = base::read_file(testbed.path(node + ".conf"));
  REQUIRE(before);
  testbed.file(node + ".conf", *before + text);
}

void with_jetstream(const Testbed& testbed) {
  for (const auto* node : {"A", "B", "D"}) {
    add_to_config(testbed,
                  node,
                  "jetstream { store_dir: \"" + (testbed.path("store") / node).string() +
                      "\", max_file_store: 64MB }\n");
  }
}

// Retries a JetStream API request until it succeeds, because electing a leader takes a while.
void call_api(const Testbed& testbed, const std::string& what, const std::string& request) {
  support::eventually(
      "JetStream does " + what,
      [&] {
        const auto server = "127.0.0.1:" + std::to_string(testbed.client_port("A"));
        const auto result = testbed.natsctl({"request", "$JS.API." + what, request, "-s", server});
        return result.exit_code == 0 && result.has("\"config\"") && !result.has("\"error\"");
      },
      std::chrono::seconds(60));
}

// Runs `check` until it has these errors and risks, when all servers report the test's changes.
e2e::CommandOutput check(const Testbed& testbed, const support::Ids& problems) {
  e2e::CommandOutput result;
  support::eventually(
      "check finds [" + base::join({problems.begin(), problems.end()}, ", ") + "]",
      [&] {
        result = testbed.natsctl({"check", testbed.plan()});
        return support::problem_ids(result.text) == problems;
      },
      std::chrono::seconds(60));
  CHECK_MESSAGE(result.exit_code == (problems.empty() ? 0 : 3), result.text);
  return result;
}

}  // namespace

TEST_SUITE_BEGIN("e2e: versions");

TEST_CASE("slow: an upgrade with JetStream from 2.10 to 2.15 is rejected with an upgrade path") {
  Testbed testbed(options("2.10", "newest"));
  with_jetstream(testbed);
  testbed.up();
  call_api(
      testbed, "STREAM.CREATE.ORDERS", R"({"name":"ORDERS","subjects":["o.>"],"num_replicas":3})");
  CHECK(check(testbed, {"skip-releases"}).has("2.14"));

  call_api(testbed,
           "STREAM.CREATE.COPY",
           R"({"name":"COPY","num_replicas":3,"mirror":{"name":"ORDERS"}})");
  CHECK(check(testbed, {"raft-delete-range", "skip-releases"}).has("$G/COPY"));
  const auto ids = testbed.server_ids();
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(support::finds(result.text, "raft-delete-range"));
  CHECK(testbed.server_ids() == ids);

  testbed.accept({"skip-releases"});
  check(testbed, {"raft-delete-range"});
}

TEST_CASE("slow: publishers that may repeat messages must be accepted from 2.9 to 2.10") {
  Testbed testbed(options("2.9", "2.10"));
  with_jetstream(testbed);
  testbed.up();
  e2e::JetStreamClient client(base::split(testbed.urls(), ','));
  client.make_stream("ORDERS", 3, R"({"subjects":["orders"],"storage":"memory","max_msgs":10})");
  const auto idle = check(testbed, {});
  CHECK(support::finds(idle.text, "memory-stream-catch-up"));
  REQUIRE(testbed.natsctl({"pub", "-s", testbed.urls(), "orders", "x"}).exit_code == 0);
  check(testbed, {"duplicate-messages"});
}

TEST_CASE("slow: such publishers may be connected to an excluded cluster") {
  Testbed testbed(options("2.9", "2.10"));
  with_jetstream(testbed);
  testbed.up();
  call_api(
      testbed, "STREAM.CREATE.ORDERS", R"({"name":"ORDERS","subjects":["o.>"],"num_replicas":3})");
  REQUIRE(e2e::JetStreamClient(base::split(testbed.urls(), ',')).publish("o.1"));
  check(testbed, {});
  testbed.change_plan("policy: {", "excluded_servers: ['WEST/*']\npolicy: {");
  check(testbed, {"duplicate-messages"});
}

TEST_CASE("slow: such publishers are named in the report if they appear after the preflight") {
  Testbed testbed(options("2.9", "2.10"));
  with_jetstream(testbed);
  testbed.up();
  call_api(
      testbed, "STREAM.CREATE.ORDERS", R"({"name":"ORDERS","subjects":["o.>"],"num_replicas":3})");
  check(testbed, {});
  const auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually(
      "the temporary node runs", [&] { return testbed.answers("C"); }, std::chrono::minutes(1));
  e2e::JetStreamClient client(base::split(testbed.urls(), ','));
  support::eventually(
      "a message is stored",
      [&] { return static_cast<bool>(client.publish("o.1")); },
      std::chrono::minutes(1));
  const auto result = running->wait();
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(testbed.natsctl({"report"}).has("late-incompatibility"));
}

TEST_CASE("slow: a 2.15 store is not downgraded to 2.9, nor its settings to 2.10") {
  Testbed testbed(options("newest", "2.9"));
  with_jetstream(testbed);
  testbed.up();
  call_api(testbed,
           "STREAM.CREATE.SHORT",
           R"({"name":"SHORT","subjects":["s.>"],"num_replicas":3,"allow_msg_ttl":true})");
  CHECK(check(testbed, {"settings-vanish", "skip-releases", "store-before-tombstones"})
            .has("$G/SHORT"));

  const auto nearer = Release::real("2.10");
  const auto text = *base::read_file(testbed.before());
  testbed.file("plan.yaml", replaced(text, Release::real("newest"), nearer));
  CHECK(support::finds(check(testbed, {"settings-vanish", "skip-releases"}).text, "store-index"));
}

TEST_CASE("a work queue whose servers cannot elect an upgraded leader is a risk beforehand") {
  Testbed testbed(options("2.9", "newest"));
  with_jetstream(testbed);
  testbed.accept({"skip-releases"});
  testbed.up();
  e2e::JetStreamClient client(base::split(testbed.urls(), ','));
  client.make_stream("JOBS", 3, R"({"retention":"workqueue"})");
  check(testbed, {});
  client.make_consumer("JOBS", "WORKER");
  CHECK(check(testbed, {"acknowledged-messages"}).has("cannot vote"));
}

TEST_CASE("a deadline that the waits of a path do not fit into is a risk") {
  Testbed testbed(options("2.10", "newest"));
  with_jetstream(testbed);
  testbed.up();
  testbed.wait_for_stable_meta_group();
  support::ReleaseServer mirror;
  mirror.publish_script("2.11.17", release::this_platform().text());
  testbed.change_plan("binary: ", "mirror: '" + mirror.url() + "', via: [2.11.17], binary: ");
  // Without --accept skip-releases, neither command changes anything.
  const auto with_deadline = [&](const std::string& deadline) {
    return testbed.natsctl({"upgrade", "--yes", testbed.plan(), "--deadline", deadline}).text;
  };
  CHECK(support::finds(with_deadline("3m"), "short-deadline"));
  CHECK_FALSE(support::finds(with_deadline("10m"), "short-deadline"));
}

TEST_CASE("a check without a target says whether to upgrade, and with which command") {
  Testbed testbed(options("2.10", "newest"));
  testbed.up();
  const auto url = "http://127.0.0.1:" + std::to_string(testbed.monitor_port("A"));
  const auto result = testbed.natsctl({"check", url});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(result.has("2.10 gets no more fixes"));
  CHECK(result.has("CVE-2026-27889"));
  CHECK(result.has("upgrade --to 2.14 " + url));
  CHECK_FALSE(testbed.natsctl({"check", testbed.plan()}).has("CVE-"));
}

TEST_SUITE_END();
