// SPDX-License-Identifier: Apache-2.0

// Commands that get a cluster and a release instead of a plan, and paths through several releases.
#include "base/digest.h"
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "base/user_name.h"
#include "release/release_download.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/release_server.h"
#include "tests/support/runbook_script.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>

TEST_SUITE_BEGIN("e2e: one command");

namespace {

using Words = std::vector<std::string>;

// Two servers that an operator has started by hand, and a mirror with later releases.
struct MirroredCluster {
  explicit MirroredCluster(e2e::TestbedOptions options = {}) : testbed(options) {
    for (const auto& member : options.members)
      testbed.manual_start(member, options.from.binary);
    for (const auto& member : options.members) {
      support::eventually("the servers form a cluster", [&] {
        return testbed.varz(member)["remotes"].integer() + 1 == std::ssize(options.members);
      });
    }
  }

  void publish(const support::Release& release) {
    mirror.publish(release.version, release::this_platform().text(), release.binary);
  }

  // Publishes a copy of nats-broker that reports another version of the same length.
  void publish_broker(const std::string& version) {
    const auto model = support::Release::broker_next();
    REQUIRE(version.size() == model.version.size());
    auto program = *base::read_file(model.binary);
    for (auto at = program.find(model.version); at != std::string::npos;
         at = program.find(model.version, at + 1))
      program.replace(at, version.size(), version);
    publish({version, testbed.file("broker-" + version, program)});
  }

  Words with_url(Words words) const {
    words.push_back("http://127.0.0.1:" + std::to_string(testbed.monitor_port("A")));
    return words;
  }

  e2e::CommandOutput run(const Words& words, int exit_code = 0) const {
    auto result = testbed.natsctl(words);
    REQUIRE_MESSAGE(result.exit_code == exit_code, result.text);
    return result;
  }

  bool runs(const std::string& version) const {
    return testbed.version("A") == version && testbed.version("B") == version;
  }

  support::ReleaseServer mirror;
  support::ScopedVariable mirror_url{"NATSCTL_RELEASE_MIRROR", mirror.url()};
  e2e::Testbed testbed;
};

}  // namespace

TEST_CASE_FIXTURE(MirroredCluster, "one command finds the cluster, gets the release and upgrades") {
  publish_broker("2.10.30");
  publish_broker("2.11.17");
  const auto ids = testbed.server_ids();
  for (const auto* command : {"check", "runbook"})
    CHECK(run(with_url({command, "--to", "latest"})).has("2.11.17"));
  CHECK(run(with_url({"status"})).has("2.10.27"));
  CHECK(testbed.server_ids() == ids);

  run(with_url({"upgrade", "--to", "2.10", "--yes"}));
  CHECK(runs("2.10.30"));

  CHECK(run(with_url({"check", "--binary", support::Release::broker().binary}), 3)
            .has("a downgrade"));

  const auto upgraded = testbed.server_ids();
  run(with_url({"restart", "--yes"}));
  CHECK(runs("2.10.30"));
  CHECK(testbed.server_ids().at("A") != upgraded.at("A"));
  CHECK(testbed.server_ids().at("B") != upgraded.at("B"));
  CHECK(run({"runs"}).has(" restart "));
}

TEST_CASE_FIXTURE(MirroredCluster,
                  "system: an empty state directory shows the history, and rolls back") {
  publish_broker("2.10.30");
  publish(support::Release::broker());
  run(with_url({"upgrade", "--to", "2.10.30", "--yes"}));
  const auto elsewhere = [&](Words words) {
    words.insert(words.end(), {"--state-dir", testbed.path("other-state")});
    return run(with_url(words));
  };

  const auto digest = "sha256:" + *base::sha256_of_file(testbed.path("broker-2.10.30"));
  for (const auto& shown : {elsewhere({"runs"}), run({"report"})}) {
    CAPTURE(shown.text);
    CHECK(shown.has("2.10.27 → 2.10.30"));
    CHECK(shown.has(base::user_at_host()));
    CHECK(shown.has(digest));
  }
  elsewhere({"rollback", "--yes"});
  CHECK(runs("2.10.27"));
  CHECK(run(with_url({"runs"})).has("rollback  2.10.30 → 2.10.27  succeeded"));
}

TEST_CASE_FIXTURE(MirroredCluster,
                  "slow: one short plan serves status, two upgrades, a restart and a runbook") {
  for (const auto* version : {"2.10.30", "2.10.31", "2.10.32"})
    publish_broker(version);
  const auto text = "apiVersion: natsctl/v1\nkind: ClusterPlan\ndiscover: { urls: '" +
                    with_url({}).front() + "' }\npolicy: { gates: { stable_for: 500ms } }\n";
  const auto plan = testbed.file("prod.yaml", text);
  CHECK(run({"status", plan}).has("2.10.27"));
  for (const auto* version : {"2.10.30", "2.10.31"}) {
    run({"upgrade", plan, "--to", version, "--yes"});
    CHECK(runs(version));
  }

  const auto ids = testbed.server_ids();
  run({"restart", plan, "--yes"});
  CHECK(runs("2.10.31"));
  for (const auto& [node, id] : testbed.server_ids())
    CHECK(id != ids.at(node));

  const auto runbook = run({"runbook", plan, "--to", "2.10.32"}).text;
  const auto script = "PATH=" + std::string(support::in_build("")) +
                      ":$PATH\nexport CURL_CA_BUNDLE=$SSL_CERT_FILE\n" +
                      support::script_of_upgrade(runbook);
  const auto followed = base::run_command(
      {{"env", "-C", testbed.path(""), "bash", "-e", testbed.file("runbook.sh", script)},
       std::chrono::minutes(4)});
  REQUIRE(followed);
  CHECK_MESSAGE(followed->ok(), runbook, followed->output);
  CHECK(runs("2.10.32"));
  CHECK(base::read_or_empty(plan) == text);
}

TEST_CASE_FIXTURE(MirroredCluster, "a binary that differs from release.sha256 is never run") {
  const auto next = support::Release::broker_next();
  const auto wrong =
      testbed.file("wrong", "#!/bin/sh\ntouch " + testbed.path("ran").string() + "\n");
  std::filesystem::permissions(wrong, std::filesystem::perms::owner_all);
  const auto saved = testbed.path("saved.yaml").string();
  run(with_url({"discover", "--binary", next.binary, "-o", saved}));
  auto plan = *base::read_file(saved);
  plan.insert(plan.find("  binary:"), "  sha256: " + *base::sha256_of_file(next.binary) + "\n");
  testbed.file("saved.yaml", plan);
  CHECK(run({"check", saved, "--binary", wrong}, 2).has("release.sha256"));
  CHECK(run({"check", saved, "--binary", wrong, "--to", next.version}, 3).has("release.sha256"));
  CHECK_FALSE(std::filesystem::exists(testbed.path("ran")));
  run({"check", saved, "--binary", next.binary});
}

TEST_CASE_FIXTURE(MirroredCluster, "the temporary node is added and removed without a plan") {
  const auto binary = support::Release::broker_next().binary;
  run(with_url({"add-temp-node", "--binary", binary}));
  CHECK(testbed.varz("A")["remotes"].integer() == 2);
  CHECK(run(with_url({"check", "--binary", binary})).has("2 servers"));
  run(with_url({"remove-temp-node"}));
  CHECK(testbed.varz("A")["remotes"].integer() == 1);
}

TEST_CASE("the temporary node of a paused run is recognized, although it advertises no address") {
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  MirroredCluster cluster(options);
  auto& testbed = cluster.testbed;
  const auto client = testbed.start_natsctl({"sub", "-s", testbed.urls(), "x"});
  support::eventually("the client is connected", [&] {
    return std::ranges::any_of(options.members, [&](const auto& member) {
      return testbed.varz(member)["connections"].integer() > 0;
    });
  });
  const auto binary = support::Release::broker_next().binary;
  testbed.kill_at("after step_finished temp/add-temp-node");
  cluster.run(cluster.with_url({"upgrade", "--binary", binary, "--yes"}), 128 + SIGKILL);
  testbed.kill_at("");
  const auto checked = testbed.natsctl(cluster.with_url({"check", "--binary", binary}));
  CHECK_MESSAGE(checked.has("3 servers"), checked.text);
  CHECK_FALSE(support::finds(checked.text, "cluster-not-found"));
  cluster.run({"abort"});
}

TEST_CASE("slow: a path runs hop by hop, and resume continues it within a hop and between two") {
  MirroredCluster cluster;
  auto& testbed = cluster.testbed;
  for (const auto* version : {"2.11.17", "2.12.11", "2.14.10"})
    cluster.publish_broker(version);
  testbed.kill_at("after step_started B/restart-node");
  const auto first = cluster.run(
      {"upgrade", testbed.plan(), "--to", "2.14", "--via", "2.11,2.12", "--yes"}, 128 + SIGKILL);
  CHECK(first.has("2.10.27 → 2.11.17 → 2.12.11 → 2.14.10"));

  testbed.kill_at("after run_finished");
  cluster.run({"resume"}, 128 + SIGKILL);
  CHECK(cluster.runs("2.11.17"));
  const auto first_run = testbed.newest_run().filename().string();

  testbed.kill_at("");
  CHECK(cluster.run({"resume"}).has("runs 2.12.11"));
  CHECK(cluster.runs("2.14.10"));

  const auto ids = testbed.server_ids();
  CHECK(cluster.run({"resume", first_run}).has("already finished"));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE_FIXTURE(MirroredCluster, "slow: a rehearsal runs every release of the path") {
  publish_broker("2.11.17");
  publish_broker("2.12.11");
  const auto result = run({"rehearse", testbed.plan(), "--to", "2.12", "--via", "2.11"});
  CHECK(result.has("sandbox server is running 2.11.17"));
  CHECK(result.has("sandbox server is running 2.12.11"));
  CHECK(runs("2.10.27"));
}

TEST_CASE("slow: a JetStream cluster goes from 2.9 through 2.10 to the newest release") {
  const auto middle = support::Release::real("2.10");
  const auto newest = support::Release::real("newest");
  e2e::TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = support::Release::real("2.9");
  options.to = newest;
  options.jetstream = true;
  options.gate_timeout = "2m";
  MirroredCluster cluster(options);
  const auto& testbed = cluster.testbed;
  cluster.publish(middle);
  testbed.wait_for_stable_meta_group();
  e2e::JetStreamClient(base::split(testbed.urls(), ','))
      .make_stream("ORDERS", 3, R"({"subjects":["o"]})");

  Words upgrade = {"upgrade", testbed.plan(), "--via", "2.10", "--yes"};
  const auto refused = cluster.run(upgrade, 3);
  CHECK(support::finds(refused.text, "no-rollback"));
  CHECK(support::finds(refused.text, "series-skipped"));
  CHECK(cluster.runs(options.from.version));

  upgrade.insert(upgrade.end(), {"--accept", "no-rollback,series-skipped"});
  CHECK(cluster.run(upgrade).has("runs " + middle.version));
  CHECK(cluster.runs(newest.version));
}

TEST_SUITE_END();
