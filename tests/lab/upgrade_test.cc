// SPDX-License-Identifier: Apache-2.0

// End-to-end upgrades of three systemd hosts over ssh, under traffic.
#include "net/nats_connection.h"
#include "probe/probe_connection.h"
#include "tests/lab/cluster.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"

#include <csignal>
#include <cstdlib>
#include <random>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

// NATSCTL_TEST_SEED repeats the kill point of a failure.
unsigned seed() {
  return support::number_from("NATSCTL_TEST_SEED", std::random_device{}());
}

}  // namespace

TEST_SUITE("rehearsal: hosts behind ssh") {
  TEST_CASE(
      "three systemd hosts are upgraded from 2.9 to 2.10 under traffic although natsctl is "
      "killed") {
    lab::Cluster cluster;
    cluster.write_plan();
    const auto check = cluster.natsctl({"check", cluster.plan()});
    CHECK_MESSAGE(check.exit_code == 0, check.text);
    CHECK(support::finds(check.text, "abrupt-stop"));  // Debian's unit of 2.9

    // One monitoring URL is enough; the hosts are inspected over ssh as well.
    const auto by_url = cluster.plan() + ".by-url.yaml";
    const auto found = cluster.discover({"http://10.78.0.1:8222"}, by_url);
    CHECK_MESSAGE(found.exit_code == 0, found.text);
    const auto checked = cluster.natsctl({"check", by_url});
    CHECK_MESSAGE(checked.exit_code == 0, checked.text);

    const auto natsctl = cluster.start_natsctl({"upgrade", cluster.plan(), "--yes"});
    support::eventually(
        "the first member is held for its change",
        [&] {
          for (std::size_t i = 0; i < cluster.size(); ++i) {
            if (cluster.on(i, "ls /run/systemd/system/nats-server.service.d 2>/dev/null || true")
                    .find("natsctl-hold") != std::string::npos)
              return true;
          }
          return false;
        },
        std::chrono::minutes(2));
    ::kill(natsctl, SIGKILL);
    ::waitpid(natsctl, nullptr, 0);

    const auto resumed = cluster.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    cluster.check_upgraded();
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.starts(i) == 1);
    const auto again = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CHECK_MESSAGE(again.exit_code == 0, again.text);
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.starts(i) == 1);  // a completed upgrade is not repeated
  }

  TEST_CASE("a rehearsal takes the old binary and the configs from hosts behind ssh") {
    lab::Cluster cluster;
    cluster.write_discovered_plan();
    const auto done = cluster.natsctl({"rehearse", cluster.plan()});
    CAPTURE(done.text);
    CHECK(done.exit_code == 0);
    CHECK_FALSE(done.has("downloading"));
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK_FALSE(cluster.restarted(i));
  }

  TEST_CASE("a temporary node behind ssh gives access to the system account") {
    lab::Cluster cluster;
    cluster.write_discovered_plan();
    net::ConnectSettings settings;
    settings.servers = {net::client_url(cluster.client(0))};
    settings.reconnect = net::ConnectSettings::Reconnect::forever;
    const auto client = net::NatsConnection::open(settings);
    REQUIRE(client);
    const auto done = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CAPTURE(done.text);
    CHECK(done.exit_code == 0);
    CHECK(done.has("it gives natsctl access to the system account"));
    CHECK_FALSE(done.has("no access to the system account"));
    cluster.check_upgraded();
    CHECK(cluster.on(0, "pgrep -c nats-server") == "1\n");
  }

  TEST_CASE(
      "a host loses power during its upgrade: the others serve, and resume completes the run") {
    const auto drawn = seed();
    CAPTURE(drawn);
    std::mt19937 random(drawn);
    const std::vector<std::string> actions = {
        "lame-duck", "stop-node", "activate-release", "start-node"};
    const auto action = actions[random() % actions.size()];
    CAPTURE(action);
    lab::Cluster cluster;
    cluster.write_plan();
    const auto natsctl = cluster.start_natsctl({"upgrade", cluster.plan(), "--yes"});
    const auto place = cluster.wait_for_step(action, random() % cluster.size(), natsctl);
    CAPTURE(place);
    cluster.cut_power(place);
    const auto halted = cluster.end_of(natsctl);
    MESSAGE(halted.exit_code << ": " << halted.text);
    CHECK(halted.exit_code != 0);
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      if (i != place) CHECK(cluster.version(i) != "");
    }
    cluster.boot(place);
    const auto resumed = cluster.natsctl({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    cluster.check_upgraded();
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      if (i != place) CHECK(cluster.starts(i) == 1);
    }
  }
}
