// SPDX-License-Identifier: Apache-2.0

// One plan upgrades a cluster with different executors, under traffic.
#include "base/files.h"
#include "base/process.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/snapshot_summary.h"
#include "tests/support/eventually.h"
#include "tests/system/containers/engine_lab.h"
#include "tests/system/containers/natsctl.h"
#include "tests/system/lab/lab.h"

#include <map>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using base::Json;
using support::new_server;
using support::old_server;

constexpr const char* kHost = "10.78.0.1";    // behind ssh
constexpr const char* kHere = "10.78.0.254";  // natsctl's host, and an engine behind ssh

// The first port of each node.
const std::map<std::string, plan::Address> kMembers = {
    {"A", {kHost, 4000}}, {"B", {kHere, 4000}}, {"D", {kHere, 5000}}};

std::string at(const std::string& member, int port) {
  const auto& [host, base] = kMembers.at(member);
  return plan::Address{host, base + port}.text();
}

// A runs on a systemd host, B in a container, D as a local process.
class MixedCluster {
 public:
  MixedCluster() : engine_("docker", containers::EngineAccess::ssh, hosts_.network()) {
    hosts_.on("h1",
              "cat >/etc/nats-server.conf <<'END'\n" + config("A") +
                  "END\nsystemctl enable --now nats-server");
    const auto image = containers::image_of(old_server());
    engine_.load(engine_.archive_of(old_server(), image));
    const auto file = natsctl.dir().file("b.conf", config("B"));
    const auto host = Json::object(
        {{"NetworkMode", "host"},
         {"Binds", Json(std::vector<std::string>{file.string() + ":/etc/nats.conf:ro"})},
         {"RestartPolicy", Json::object({{"Name", "always"}})}});
    engine_.post("/containers/create?name=nats-b",
                 Json::object({{"Image", image},
                               {"Cmd", Json(std::vector<std::string>{"-c", "/etc/nats.conf"})},
                               {"HostConfig", host}}));
    engine_.post("/containers/nats-b/start");
    natsctl.dir().file("d.conf", config("D"));
    REQUIRE(base::start_detached({.argv = {old_server().binary.string(), "-c", path("d.conf")},
                                  .log = path("d.log"),
                                  .directory = {},
                                  .environment = {}}));
    support::eventually(
        "the mesh is full",
        [&] {
          return std::all_of(kMembers.begin(), kMembers.end(), [&](const auto& member) {
            return cluster::route_peers(fetch_sample(member.first)).size() + 1 >= kMembers.size();
          });
        },
        std::chrono::minutes(1));
  }

  std::string write_plan() {
    const auto image = containers::image_of(new_server());
    const auto archive = engine_.archive_of(new_server(), image);
    const auto b = engine_.container("nats-b", {});
    const auto node = [](const std::string& name, const std::string& rest) {
      return fmt::format("  - {{ name: {}, client: '{}', route: '{}', monitor: '{}', {} }}\n",
                         name,
                         at(name, 222),
                         at(name, 622),
                         at(name, 822),
                         rest);
    };
    const auto text =
        fmt::format(
            "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: mixed\n"
            "release: {{ version: {}, binary: {}, image: '{}', image_archive: {} }}\nnodes:\n",
            new_server().version,
            new_server().binary.string(),
            image,
            archive.string()) +
        node("A",
             fmt::format("config: /etc/nats-server.conf, executor: {{ type: ssh, host: h1, "
                         "ssh_config: {}/ssh_config, sudo: true, service: nats-server }}",
                         hosts_.dir().string())) +
        node("B",
             fmt::format("config: /etc/nats.conf, executor: {{ type: docker, host: {}, ssh_config: "
                         "{}, socket: {}, dir: {}, container: nats-b }}",
                         b.host,
                         b.ssh_config.string(),
                         b.socket.string(),
                         path("there"))) +
        node("D", "config: d.conf") +
        fmt::format(
            "temp_node: {{ use: always, name: C, copy_from: A, client: '{0}:6222', route: "
            "'{0}:6622', monitor: '{0}:6822' }}\n"
            "policy: {{ drain: {{ duration: 30s, grace: 1s }}, gates: {{ stable_for: 500ms, "
            "timeout: 90s }} }}\n"
            "probe: {{ rate: 50, subscribers: 3, max_lost: 0, max_gap: 30s }}\n",
            kHere);
    return natsctl.dir().file("plan.yaml", text).string();
  }

  cluster::Sample fetch_sample(const std::string& member) const {
    base::Clock* const clock = &base::current_clock();
    cluster::HttpMonitoringClient server(*plan::parse_address(at(member, 822)));
    cluster::SampleHistory memory;
    return cluster::take_sample(server, member, memory, *clock);
  }

  containers::Natsctl natsctl;

 private:
  std::string path(const std::string& name) const { return (natsctl.dir() / name).string(); }

  static std::string config(const std::string& name) {
    std::string routes;
    for (const auto& [other, address] : kMembers)
      routes += fmt::format("{}nats-route://{}", routes.empty() ? "" : ", ", at(other, 622));
    return fmt::format(
        "server_name: {}\nlisten: '{}'\nhttp: '{}'\nlame_duck_duration: 30s\n"
        "lame_duck_grace_period: 1s\ncluster {{ name: mixed, listen: '{}', routes: [ {} ] }}\n",
        name,
        at(name, 222),
        at(name, 822),
        at(name, 622),
        routes);
  }

  lab::Lab hosts_{1};
  containers::EngineLab engine_;
};

}  // namespace

TEST_SUITE("rehearsal: containers") {
  TEST_CASE("one plan upgrades a mixed cluster of a host, a container and a process") {
    MixedCluster cluster;
    const auto plan = cluster.write_plan();
    const auto check = cluster.natsctl.run({"check", plan});
    CHECK_MESSAGE(check.exit_code == 0, check.text);
    const auto upgrade = cluster.natsctl.run({"upgrade", plan, "--yes"});
    CHECK_MESSAGE(upgrade.exit_code == 0, upgrade.text);
    for (const auto& [member, address] : kMembers) {
      CAPTURE(member);
      const auto sample = cluster.fetch_sample(member);
      REQUIRE(sample.varz);
      CHECK(sample.varz->version == new_server().version);
      CHECK(cluster::route_peers(sample).size() == kMembers.size() - 1);
    }
  }
}
