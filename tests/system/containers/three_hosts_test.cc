// SPDX-License-Identifier: Apache-2.0

// One container on each of three hosts, each with a Docker of its own and the same published ports.
#include "base/process.h"
#include "base/text.h"
#include "cluster/io/http_monitoring_client.h"
#include "cluster/io/take_sample.h"
#include "cluster/snapshot_summary.h"
#include "net/nats_connection.h"
#include "tests/skip.h"
#include "tests/support/eventually.h"
#include "tests/system/containers/engine_lab.h"
#include "tests/system/containers/natsctl.h"
#include "tests/system/lab/lab.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

struct DockerHosts {
  DockerHosts() {
    const auto compose = base::run_command(
        {{support::in_project("tests/system/containers/get-compose")}, std::chrono::minutes(5)});
    REQUIRE(compose);
    if (!compose->ok()) support::skip(compose->output);
    for (const auto& host : names) {
      hosts.put_docker(host, std::string(base::trim(compose->output)));
      hosts.load_image(host, support::old_server(), old_image);
      hosts.load_image(host, support::new_server(), new_image);
      hosts.on(host,
               fmt::format(R"(rmdir /var/lib/natsctl; cat >/etc/nats.conf <<'END'
server_name: {0}
http: 8222
lame_duck_duration: 30s
lame_duck_grace_period: 1s
client_advertise: "{1}:4222"
cluster {{
  name: shop, port: 6222, advertise: "{1}:6222"
  routes: [ nats://10.78.0.1:6222, nats://10.78.0.2:6222, nats://10.78.0.3:6222 ]
}}
END)",
                           host,
                           address_of(host)));
    }
  }

  static std::string address_of(const std::string& host) { return "10.78.0." + host.substr(1); }

  static cluster::Sample sample_of(const std::string& host) {
    cluster::HttpMonitoringClient server({address_of(host), 8222});
    cluster::SampleHistory history;
    return cluster::take_sample(server, host, history, base::current_clock());
  }

  void start_with(const std::string& line) const {
    for (const auto& host : names)
      hosts.on(host, line);
    for (const auto& host : names) {
      support::eventually(host + " has routes to the others",
                          [&] { return cluster::route_peers(sample_of(host)).size() == 2; });
    }
  }

  void upgrade(std::vector<std::string> words) {
    words.insert(words.begin(), {"upgrade", "--to", support::new_server().version, "--yes"});
    words.insert(words.end(), {"--ssh", "h1,h2,h3", "--ssh-config", hosts.dir() / "ssh_config"});
    net::ConnectSettings settings;  // a cluster with clients gets a temporary node
    settings.reconnect = net::ConnectSettings::Reconnect::forever;
    for (const auto& host : names)
      settings.servers.push_back("nats://" + address_of(host));
    const auto client = net::NatsConnection::open(settings);
    REQUIRE(client);
    const auto done = natsctl.run(words);
    REQUIRE_MESSAGE(done.exit_code == 0, done.text);
    CHECK_MESSAGE((done.has("a temporary node joins on h1") && !done.has("continuing without")),
                  done.text);
    for (const auto& host : names) {
      CAPTURE(host);
      CHECK(hosts.on(host, "docker ps -a --format '{{.Image}}'") == new_image + "\n");
      CHECK(hosts.on(host, "docker volume ls -q") == "");
      CHECK(cluster::route_peers(sample_of(host)).size() == 2);
    }
  }

  const std::vector<std::string> names = {"h1", "h2", "h3"};
  const std::string old_image = containers::image_of(support::old_server());
  const std::string new_image = containers::image_of(support::new_server());
  const lab::Lab hosts{3};
  containers::Natsctl natsctl;
};

}  // namespace

TEST_SUITE("rehearsal: a container on each of three hosts") {
  TEST_CASE_FIXTURE(DockerHosts, "containers started by docker run are upgraded without sudo") {
    start_with(
        "docker run -d --name nats --restart unless-stopped -p 4222:4222 -p 6222:6222 -p 8222:8222 "
        "-v /etc/nats.conf:/etc/nats.conf:ro " +
        old_image + " -c /etc/nats.conf");
    upgrade({"--container", "nats"});
  }

  TEST_CASE_FIXTURE(DockerHosts, "root-owned Compose projects are upgraded with a sudo password") {
    start_with(fmt::format(R"(echo deploy:secret | chpasswd
echo 'deploy ALL=(ALL) ALL' >/etc/sudoers.d/deploy
install -d -m 700 /srv/shop && cd /srv/shop && cat >compose.yaml <<'END'
services:
  nats:
    image: {}
    command: -c /etc/nats.conf
    restart: unless-stopped
    ports: [ "4222:4222", "6222:6222", "8222:8222" ]
    volumes: [ "/etc/nats.conf:/etc/nats.conf:ro" ]
END
docker compose up -d)",
                           old_image));
    const auto password = natsctl.dir().file("password", "secret\n");
    upgrade({"--compose", "shop", "--sudo", "--sudo-password-file", password});
    for (const auto& host : names) {
      const auto before = hosts.on(host, "docker ps -q");
      CHECK(hosts.on(host, "cd /srv/shop && docker compose up -d 2>/dev/null && docker ps -q") ==
            before);
    }
  }
}
