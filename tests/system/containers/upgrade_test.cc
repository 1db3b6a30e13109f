// SPDX-License-Identifier: Apache-2.0

// End-to-end upgrades of three containers without Compose, under traffic.
#include "cluster/io/http_monitoring_client.h"
#include "net/nats_connection.h"
#include "probe/probe_connection.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"
#include "tests/system/containers/container_cluster.h"
#include "tests/system/e2e/runbook_operator.h"

#include <cstdlib>
#include <set>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using base::Json;
using containers::ContainerCluster;
using support::new_server;
using support::old_server;
using CommandOutput = containers::Natsctl::CommandOutput;

// Podman reports these in any order, and adds the container's ID.
std::set<std::string> environment(const Json& reported) {
  std::set<std::string> result;
  for (const auto& entry : reported["Config"]["Env"].texts()) {
    if (!entry.starts_with("HOSTNAME=")) result.insert(entry);
  }
  return result;
}

// The container settings that an upgrade must preserve.
void check_is_like(const Json& now, const Json& before) {
  CHECK(environment(now) == environment(before));
  for (const auto* key : {"Cmd", "User", "StopSignal", "ExposedPorts"}) {
    CAPTURE(key);
    CHECK(now["Config"][key].dump() == before["Config"][key].dump());
  }
  for (const auto* key : {"RestartPolicy", "PortBindings", "Memory", "CapDrop"}) {
    CAPTURE(key);
    CHECK(now["HostConfig"][key].dump() == before["HostConfig"][key].dump());
  }
  const auto network = now["NetworkSettings"]["Networks"]["shop_default"];
  CHECK(network["IPAddress"].text() ==
        before["NetworkSettings"]["Networks"]["shop_default"]["IPAddress"].text());
  CHECK(now["Config"]["Labels"]["member"].text() == before["Config"]["Labels"]["member"].text());
  const auto data = [](const Json& reported) {
    for (const auto& mount : reported["Mounts"].items()) {
      if (mount["Destination"].text() == "/data") return mount["Name"].text();
    }
    return std::string("none");
  };
  CHECK(data(now) == data(before));  // the data is in an anonymous volume
}

void upgrade_and_be_killed(const std::string& type) {
  ContainerCluster cluster(type, "SIGUSR2");
  cluster.engine().load(cluster.archive_of(new_server()));
  cluster.write_plan("");
  cluster.natsctl.become_ordinary_user(cluster.engine().socket());
  const auto check = cluster.natsctl.run({"check", cluster.plan()});
  REQUIRE_MESSAGE(check.exit_code == 0, check.text);
  cluster.natsctl.start({"upgrade", cluster.plan(), "--yes"});
  support::eventually(
      "the first member is drained and has ended",
      [&] { return !cluster.all_run(); },
      std::chrono::minutes(5));
  cluster.natsctl.kill();
  const auto resumed = cluster.natsctl.run({"resume"});
  CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
  const auto journal = cluster.natsctl.run({"journal", "-v"});
  CHECK_MESSAGE(journal.has("gave the same results"), journal.text);
  for (const auto& name : ContainerCluster::kNames) {
    CAPTURE(name);
    CHECK(cluster.version(name) == new_server().version);
    CHECK(cluster.restarted(name));
    const auto now = cluster.engine().inspect(ContainerCluster::container_of(name));
    check_is_like(now, cluster.before(name));
  }
  // No container is left that could bring back the old release.
  CHECK(cluster.engine().get("/containers/json?all=1").items().size() ==
        ContainerCluster::kNames.size());
  const auto back = cluster.natsctl.run({"rollback", "--yes"});
  CHECK_MESSAGE(support::ended_with(back, run::Reason::rolled_back), back.text);
  for (const auto& name : ContainerCluster::kNames) {
    CAPTURE(name);
    CHECK(cluster.version(name) == old_server().version);
    const auto now = cluster.engine().inspect(ContainerCluster::container_of(name));
    CHECK(now["Image"].text() == cluster.before(name)["Image"].text());
    check_is_like(now, cluster.before(name));
  }
  CHECK(cluster.engine().get("/containers/json?all=1").items().size() ==
        ContainerCluster::kNames.size());
}

void refuse(const ContainerCluster& cluster,
            const CommandOutput& output,
            const std::string& reason) {
  CHECK_MESSAGE(output.exit_code == 3, output.text);
  CHECK_MESSAGE(output.has(reason), output.text);
  for (const auto& name : ContainerCluster::kNames)
    CHECK_FALSE(cluster.restarted(name));
}

// Three clients that keep connecting to each server with the old user.
std::jthread old_clients() {
  return std::jthread([](const std::stop_token& stop) {
    for (std::size_t i = 0; !stop.stop_requested(); ++i) {
      try {
        const auto port = ContainerCluster::address_of(
                              ContainerCluster::kNames[i % ContainerCluster::kNames.size()], 4222)
                              .port;
        auto client = support::Wire::client(
            port,
            fmt::format(R"({{"verbose":false,"user":"old","pass":"old","name":"client-{}"}})",
                        i / ContainerCluster::kNames.size() % 3));
        client.send("PING");
        client.next();
      } catch (const std::exception&) {  // it is down, or refuses
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(50));  // connection interval
    }
  });
}

// The first member's old container serves again, and no other one was touched.
void check_one_recovered(ContainerCluster& cluster) {
  int touched = 0;
  for (const auto& name : ContainerCluster::kNames) {
    CAPTURE(name);
    CHECK(cluster.version(name) == old_server().version);
    const auto now = cluster.engine().inspect(ContainerCluster::container_of(name));
    CHECK(now["Id"].text() == cluster.before(name)["Id"].text());
    check_is_like(now, cluster.before(name));
    if (cluster.restarted(name)) ++touched;
  }
  CHECK(touched == 1);
}

void fail_and_recover(const std::string& type) {
  ContainerCluster cluster(type, "");
  // The config is valid, but the server exits: this image lacks its log directory.
  cluster.write_plan(cluster.engine().archive_of(new_server(), containers::image_of(new_server())));
  const auto failed = cluster.natsctl.run({"upgrade", cluster.plan(), "--yes"});
  CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
  CHECK_MESSAGE(failed.has("/logs/nats.log"), failed.text);
  check_one_recovered(cluster);
}

void follow_runbook(const std::string& type) {
  ContainerCluster cluster(type, "SIGTERM");
  auto& natsctl = cluster.natsctl;
  std::vector<std::string> urls;
  for (const auto& name : ContainerCluster::kNames) {
    const auto config = base::read_or_empty(natsctl.dir() / (name + ".conf"));
    natsctl.dir().file(name + ".conf", config + "jetstream { store_dir: /data }\n");
    cluster.engine().post("/containers/" + ContainerCluster::container_of(name) + "/restart");
    urls.push_back("nats://" + ContainerCluster::address_of(name, 4222).text());
  }
  e2e::RunbookOperator person(urls, [&](const auto& script) { natsctl.run_script(script); });
  cluster.engine().load(cluster.archive_of(new_server()));
  cluster.write_plan("");
  natsctl.become_ordinary_user(cluster.engine().socket());
  const auto runbook = natsctl.run({"runbook", cluster.plan()});
  CAPTURE(runbook.text);
  REQUIRE(runbook.exit_code == 0);
  CHECK_FALSE(runbook.has("SHOP=open"));  // a variable may be a secret
  person.upgrade(runbook.text);
  person.go_back(runbook.text, "b");
  for (const auto& name : ContainerCluster::kNames) {
    CHECK(cluster.version(name) == (name == "b" ? old_server() : new_server()).version);
    check_is_like(cluster.engine().inspect(ContainerCluster::container_of(name)),
                  cluster.before(name));
  }
  CHECK(cluster.engine().get("/containers/json?all=1").items().size() == urls.size());
}

}  // namespace

TEST_SUITE("containers: runbook") {
  TEST_CASE("an unprivileged user follows the Docker runbook to upgrade and roll back") {
    follow_runbook("docker");
  }

  TEST_CASE("an unprivileged user follows the Podman runbook to upgrade and roll back") {
    follow_runbook("podman");
  }
}

TEST_SUITE("rehearsal: containers") {
  TEST_CASE("three Docker containers are upgraded under traffic, and rolled back") {
    upgrade_and_be_killed("docker");
  }

  TEST_CASE(
      "three Podman containers are upgraded from 2.9 to 2.10 under traffic, and rolled back") {
    upgrade_and_be_killed("podman");
  }

  TEST_CASE("an empty state directory shows the history of the containers, and rolls back") {
    ContainerCluster cluster("docker", "SIGUSR2");
    cluster.engine().load(cluster.archive_of(new_server()));
    cluster.write_plan("");
    const auto there = cluster.natsctl.run({"upgrade", cluster.plan(), "--yes"});
    REQUIRE_MESSAGE(there.exit_code == 0, there.text);

    containers::Natsctl other;
    const auto elsewhere = [&](std::vector<std::string> words) {
      words.insert(words.end(),
                   {"--container", "shop-a,shop-b,shop-c", "--socket", cluster.engine().socket()});
      auto done = other.run(words);
      REQUIRE_MESSAGE(done.exit_code == 0, done.text);
      return done;
    };
    const auto history = elsewhere({"runs"});
    CAPTURE(history.text);
    CHECK(history.has(old_server().version + " → " + new_server().version + "  succeeded"));
    CHECK(history.has(cluster.engine().inspect("shop-a")["Image"].text()));
    elsewhere({"rollback", "--yes"});
    for (const auto& name : ContainerCluster::kNames) {
      const auto now = cluster.engine().inspect(ContainerCluster::container_of(name));
      CHECK(now["Image"].text() == cluster.before(name)["Image"].text());
      CHECK(cluster.version(name) == old_server().version);
    }
  }

  TEST_CASE("a rehearsal takes the old binary and the configs from containers") {
    for (const std::string engine : {"docker", "podman"}) {
      CAPTURE(engine);
      ContainerCluster cluster(engine, "SIGUSR2");
      cluster.write_plan(cluster.archive_of(new_server()), true);
      const auto done =
          cluster.natsctl.run({"rehearse", cluster.plan(), "--accept", "untrusted-binary"});
      CAPTURE(done.text);
      CHECK(done.exit_code == 0);
      CHECK(done.has("downloading"));  // the official release comes first, but is out of reach
      for (const auto& name : ContainerCluster::kNames)
        CHECK_FALSE(cluster.restarted(name));
    }
  }

  TEST_CASE("a temporary process next to containers gives access to the system account") {
    for (const std::string engine : {"docker", "podman"}) {
      CAPTURE(engine);
      ContainerCluster cluster(engine, "SIGUSR2");
      cluster.write_plan(cluster.archive_of(new_server()));  // it runs the binary of the image
      net::ConnectSettings settings;
      settings.servers = {
          net::client_url(ContainerCluster::address_of(ContainerCluster::kNames[0], 4222))};
      settings.reconnect = net::ConnectSettings::Reconnect::forever;
      const auto client = net::NatsConnection::open(settings);
      REQUIRE(client);
      const auto done = cluster.natsctl.run({"upgrade", cluster.plan(), "--yes"});
      CAPTURE(done.text);
      CHECK(done.exit_code == 0);
      CHECK(done.has("it gives natsctl access to the system account"));
      CHECK_FALSE(done.has("no access to the system account"));
    }
  }

  TEST_CASE("no container is changed if the image is missing or has the wrong architecture") {
    ContainerCluster cluster("docker", "SIGUSR2");
    const auto image = containers::image_of(new_server());
    cluster.write_plan("");
    refuse(cluster, cluster.natsctl.run({"upgrade", cluster.plan(), "--yes"}), image);
    ::setenv("ENGINE_IMAGE_ARCH", "s390x", 1);
    const auto foreign = cluster.engine().archive_of(new_server(), image);
    ::unsetenv("ENGINE_IMAGE_ARCH");
    cluster.write_plan(foreign);
    refuse(cluster, cluster.natsctl.run({"upgrade", cluster.plan(), "--yes"}), "linux/s390x");
  }

  TEST_CASE("Docker: the old container is restored if the new image does not start") {
    fail_and_recover("docker");
  }

  TEST_CASE("Podman: the old container is restored if the new image does not start") {
    fail_and_recover("podman");
  }

  TEST_CASE("a mounted config replaced by a rename is reported as possibly edited after a reload") {
    ContainerCluster cluster("docker", "SIGUSR2");
    cluster.write_plan(cluster.archive_of(new_server()));
    const auto reload_and_check = [&] {
      for (const auto& name : ContainerCluster::kNames) {
        const auto address = ContainerCluster::address_of(name, 8222);
        const auto loaded = [&] {
          cluster::HttpMonitoringClient server(address);
          const auto varz =
              server.request(cluster::MonitoringEndpoint::varz, {}, std::chrono::seconds(5));
          REQUIRE(varz);
          return (*varz)["config_load_time"].text();
        };
        const auto before = loaded();
        cluster.engine().post("/containers/" + ContainerCluster::container_of(name) +
                              "/kill?signal=HUP");
        support::eventually(name + " has reloaded", [&] { return loaded() != before; });
      }
      return cluster.natsctl.run({"--output", "json", "check", cluster.plan()});
    };
    cluster.remove_old_user();  // in place
    const auto reloaded = reload_and_check();
    CHECK_MESSAGE(!reloaded.has("-edited"), reloaded.text);
    const auto file = cluster.natsctl.dir() / (ContainerCluster::kNames.front() + ".conf");
    std::filesystem::copy_file(file, file.string() + ".new");
    std::filesystem::rename(file.string() + ".new", file);
    const auto replaced = reload_and_check();
    CHECK_MESSAGE(replaced.has("config-edited"), replaced.text);
  }

  TEST_CASE("the run pauses if a new container rejects its clients") {
    ContainerCluster cluster("docker", "SIGUSR2");
    cluster.write_plan(cluster.archive_of(new_server()));
    // A connection to a starting container can take a second, so the gates need their default time.
    constexpr std::string_view kShortGates = "stable_for: 1s, ";
    auto plan = *base::read_file(cluster.plan());
    REQUIRE(
        base::write_file(cluster.plan(), plan.erase(plan.find(kShortGates), kShortGates.size())));
    const auto clients = old_clients();
    cluster.remove_old_user();
    const auto failed =
        cluster.natsctl.run({"upgrade",
                             cluster.plan(),
                             "--yes",
                             "--accept",
                             "config-edited,disruptive-config-change:authorization"});
    CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
    CHECK_MESSAGE(failed.has("new authentication failures from 3 clients"), failed.text);
    // The old image would load the same edited config, so reverting would not help.
    CHECK(cluster.version("a") == new_server().version);
    CHECK_FALSE(cluster.restarted("b"));
    CHECK_FALSE(cluster.restarted("c"));
    CHECK(cluster.all_run());
  }
}
