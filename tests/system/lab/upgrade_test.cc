// SPDX-License-Identifier: Apache-2.0

// End-to-end upgrades of three systemd hosts over ssh, under traffic.
#include "base/digest.h"
#include "net/nats_connection.h"
#include "probe/probe_connection.h"
#include "probe/traffic_probe.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/lab/cluster.h"

#include <csignal>
#include <cstdlib>
#include <random>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

// NATSCTL_TEST_SEED repeats the kill point of a failure.
unsigned seed() {
  return support::number_from("NATSCTL_TEST_SEED", std::random_device{}());
}

using Words = std::vector<std::string>;

// Gives a host a second operator.
constexpr const char* kAddAnn =
    "useradd -m -p '*' ann && cp -r ~deploy/.ssh ~ann && chown -R ann: ~ann && "
    "sed s/deploy/ann/ /etc/sudoers.d/deploy >/etc/sudoers.d/ann";

// Starts a command with the arguments that name the cluster.
pid_t start_on_hosts(const lab::Cluster& cluster, const std::string& login, Words words) {
  const auto where = cluster.over_ssh(login);
  words.insert(words.end(), where.begin(), where.end());
  return cluster.start_as_operator(login, words);
}

// Waits until a shell line succeeds on one of the hosts.
void wait_on_hosts(const lab::Cluster& cluster, pid_t natsctl, const std::string& line) {
  siginfo_t ended{};
  const auto holds = [&] {
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      if (cluster.on(i, line + " >/dev/null; echo $?") == "0\n") return true;
    }
    ::waitid(P_PID, static_cast<id_t>(natsctl), &ended, WEXITED | WNOHANG | WNOWAIT);
    return ended.si_pid != 0;
  };
  support::eventually(line, holds, std::chrono::minutes(2));
  if (ended.si_pid != 0) FAIL(cluster.end_of(natsctl).text);
}

}  // namespace

TEST_SUITE("rehearsal: hosts behind ssh") {
  TEST_CASE(
      "three systemd hosts are upgraded from 2.9 to 2.10 under traffic although natsctl is "
      "killed") {
    const lab::Cluster cluster;
    const auto& version = support::new_server().version;
    const Words upgrade = {
        "upgrade", "--to", version, "--binary", cluster.shared_binary(), "--sudo", "--yes", "-v"};
    base::Clock* const clock = &base::current_clock();
    probe::ProbeSettings settings;
    for (std::size_t i = 0; i < cluster.size(); ++i)
      settings.servers.push_back(cluster.client(i));
    auto traffic = probe::TrafficProbe::start(settings, *clock);
    REQUIRE(traffic);

    const auto natsctl = start_on_hosts(cluster, "deploy", upgrade);
    wait_on_hosts(cluster, natsctl, "journalctl -u nats-server | grep 'Entering lame duck'");
    ::kill(natsctl, SIGKILL);
    const auto killed = cluster.end_of(natsctl);
    CHECK(support::finds(killed.text, "abrupt-stop"));  // Debian's unit of 2.9
    CHECK_MESSAGE(killed.has("gave the same results"), killed.text);

    const auto resumed = cluster.end_of(cluster.start_as_operator("deploy", {"resume"}));
    REQUIRE_MESSAGE(resumed.exit_code == 0, resumed.text);
    CHECK((*traffic)->finish().handover.lost == 0);
    const std::string undo = "dpkg-divert --no-rename --remove /usr/sbin/nats-server";
    CHECK_MESSAGE(resumed.has(undo), resumed.text);
    CHECK(resumed.text.find(undo) == resumed.text.rfind(undo));
    cluster.check_upgraded();
    const auto again = cluster.end_of(start_on_hosts(cluster, "deploy", upgrade));
    CHECK_MESSAGE(again.exit_code == 0, again.text);
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.starts(i) == 1);  // a completed upgrade is not repeated
    cluster.check_consistent(version);
  }

  TEST_CASE(
      "the same command finishes an upgrade that loses its local state in each phase of a node") {
    lab::Cluster cluster;
    cluster.write_discovered_plan();
    const Words upgrade = {"upgrade", cluster.plan(), "--yes", "--take-over"};
    // Keeps a unit stopping for as long as the test wants.
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      cluster.on(i,
                 "install -D /dev/stdin /etc/systemd/system/nats-server.service.d/own.conf "
                 "<<'END'\n[Service]\nRestart=no\nExecStopPost=sh -c 'while [ -e /run/slow ]; do "
                 "sleep 0.1; done'\nEND\nsystemctl daemon-reload");
    }
    const auto on_all = [&](const std::string& line) {
      for (std::size_t i = 0; i < cluster.size(); ++i)
        cluster.on(i, line);
    };
    for (const std::string phase : {"clients moved", "activated", "stopping", "started"}) {
      CAPTURE(phase);
      if (phase == "stopping") on_all("touch /run/slow");
      const auto natsctl = cluster.start_natsctl(upgrade);
      if (phase == "stopping") {
        wait_on_hosts(cluster, natsctl, "systemctl is-active nats-server | grep deactivating");
      } else {
        const auto at = cluster.wait_for_step(
            phase == "clients moved" ? "activate-release" : "restart-node", 0, natsctl);
        if (phase == "started")
          support::eventually("it starts", [&] { return cluster.restarted(at); });
      }
      ::kill(natsctl, SIGKILL);
      CHECK(cluster.end_of(natsctl).exit_code == 128 + SIGKILL);
      cluster.lose_state();
      on_all("rm -f /run/slow");
      for (std::size_t i = 0; i < cluster.size(); ++i)
        support::eventually("the server is up without help",
                            [&] { return !cluster.version(i).empty(); });
    }
    const auto done = cluster.natsctl(upgrade);
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    cluster.check_upgraded();
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      CHECK(cluster.starts(i) == 1);
      CHECK(cluster.on(i, "pgrep -c nats-server; find /var/lib/natsctl -name '*.conf'") == "1\n");
    }
  }

  TEST_CASE("another operator reads the history of the hosts, and rolls back without a journal") {
    const lab::Cluster cluster;
    for (std::size_t i = 0; i < cluster.size(); ++i)
      cluster.on(i, kAddAnn);
    const auto as = [&](const std::string& login, Words words) {
      words.emplace_back("--sudo");
      auto done = cluster.end_of(start_on_hosts(cluster, login, words));
      REQUIRE_MESSAGE(done.exit_code == 0, done.text);
      return done;
    };
    const auto& previous = support::old_server().version;
    const auto& version = support::new_server().version;
    as("deploy", {"upgrade", "--to", version, "--binary", cluster.shared_binary(), "--yes"});

    const auto history = as("ann", {"runs"});
    CAPTURE(history.text);
    CHECK(history.has(fmt::format("upgrade  {} → {}  succeeded", previous, version)));
    CHECK(history.has(*base::sha256_of_file(cluster.shared_binary())));
    const auto back = as("ann", {"rollback", "--yes"});
    CHECK_MESSAGE(!back.has("download"), back.text);
    cluster.check_consistent(previous);
    CHECK(
        as("deploy", {"runs"}).has(fmt::format("rollback  {} → {}  succeeded", version, previous)));
  }

  TEST_CASE("apt provides the release without a download, and another operator downgrades") {
    const lab::Cluster cluster;
    const auto& version = support::new_server().version;
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      const auto host = fmt::format("h{}", i + 1);
      cluster.hosts().offer_package(
          host, support::old_server(), support::old_server().version + "-1");
      cluster.hosts().offer_package(host, support::new_server(), version + "-1");
      cluster.on(i, kAddAnn);
    }
    const auto change = [&](const std::string& login, const std::string& to, const char* playbook) {
      const auto done = cluster.end_of(start_on_hosts(
          cluster, login, {"upgrade", "--to", to, "--playbook", playbook, "--sudo", "--yes"}));
      REQUIRE_MESSAGE(done.exit_code == 0, done.text);
      CHECK_MESSAGE(done.has("apt installs nats-server " + to + "-1"), done.text);
      CHECK_FALSE(done.has("dpkg-divert"));
      for (std::size_t i = 0; i < cluster.size(); ++i)
        CHECK(cluster.on(i, "dpkg-query -W -f '${Version}' nats-server") == to + "-1");
      cluster.check_consistent(to);
    };
    change("deploy", version, "upgrade");
    change("ann", support::old_server().version, "downgrade");
  }

  TEST_CASE(
      "missing sudo privileges are reported once, and with sudo one URL is enough to discover") {
    lab::Cluster cluster;
    const auto without_sudo = cluster.end_of(start_on_hosts(cluster, "deploy", {"check"}));
    CHECK(without_sudo.exit_code != 0);
    CHECK_MESSAGE(without_sudo.has("--sudo"), without_sudo.text);

    const auto by_url = cluster.plan() + ".by-url.yaml";
    const auto found = cluster.discover({"http://10.78.0.1:8222"}, by_url);
    REQUIRE_MESSAGE(found.exit_code == 0, found.text);
    const auto allowed = cluster.natsctl({"check", by_url});
    CHECK_MESSAGE(allowed.exit_code == 0, allowed.text);

    cluster.write_plan();
    for (std::size_t i = 0; i < cluster.size(); ++i)
      cluster.on(i, "echo 'deploy ALL=(root) NOPASSWD: /usr/bin/systemctl' >/etc/sudoers.d/deploy");
    const auto denied = cluster.natsctl({"upgrade", cluster.plan(), "--yes"});
    CAPTURE(denied.text);
    CHECK(support::problem_ids(denied.text) == support::Ids{"host-unreachable"});
    CHECK(denied.text.find("sudoers") == denied.text.rfind("sudoers"));
    for (std::size_t i = 0; i < cluster.size(); ++i)
      cluster.on(i, "test ! -e /var/lib/natsctl");
  }

  TEST_CASE("a rehearsal takes the old binary and the configs from hosts behind ssh") {
    lab::Cluster cluster;
    cluster.write_discovered_plan();
    const auto done = cluster.natsctl({"rehearse", cluster.plan(), "--accept", "untrusted-binary"});
    CAPTURE(done.text);
    CHECK(done.exit_code == 0);
    CHECK(done.has("downloading"));  // the official release comes first, but is out of reach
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
    const std::vector<std::string> actions = {"move-clients", "activate-release", "restart-node"};
    const auto action = actions[random() % actions.size()];
    CAPTURE(action);
    lab::Cluster cluster;
    cluster.write_plan();
    const auto natsctl = cluster.start_natsctl({"upgrade", cluster.plan(), "--yes"});
    const auto place = cluster.wait_for_step(action, random() % cluster.size(), natsctl);
    CAPTURE(place);
    cluster.cut_power(place);
    const auto halted = cluster.end_of(natsctl);
    CHECK_MESSAGE(halted.exit_code != 0, halted.text);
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
