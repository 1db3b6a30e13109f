// SPDX-License-Identifier: Apache-2.0

// Small deployments on hosts: monitoring that is local-only or disabled, and user units.
#include "base/files.h"
#include "base/process.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/lab/lab.h"

#include <regex>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

using support::new_server;

std::string config(int host, const std::string& more) {
  return fmt::format(
      "server_name: {0}\nlisten: 0.0.0.0:4222\n{1}\nlame_duck_duration: 30s\n"
      "lame_duck_grace_period: 1s\n"
      "accounts {{ $SYS {{ users: [ {{ user: sys, password: secret }} ] }} }}\n"
      "cluster {{ name: small, listen: 0.0.0.0:6222, routes: [ nats-route://10.78.0.1:6222, "
      "nats-route://10.78.0.2:6222, nats-route://10.78.0.3:6222 ] }}\n",
      static_cast<char>('a' + host - 1),
      more);
}

class SmallHosts {
 public:
  SmallHosts() {
    write_config(1, "http: 127.0.0.1:8222", "/etc/nats-server.conf");
    write_config(2, "http: 127.0.0.1:8222", "/home/deploy/nats.conf");
    write_config(3, "", "/etc/nats-server.conf");
    for (const auto* host : {"h1", "h3"})
      hosts.on(host, "systemctl enable --now nats-server");
    hosts.on("h2",
             "loginctl enable-linger deploy\n"
             "install -d -o deploy /home/deploy/.config /home/deploy/.config/systemd "
             "/home/deploy/.config/systemd/user\n"
             "cat >/home/deploy/.config/systemd/user/nats.service <<'END'\n"
             "[Service]\nExecStart=/usr/sbin/nats-server -c /home/deploy/nats.conf\n"
             "Restart=always\n[Install]\nWantedBy=default.target\nEND\n"
             "chown -R deploy: /home/deploy\n");
    support::eventually("deploy's service manager is there", [&] {
      return of_deploy("is-active default.target || true") == "active\n";
    });
    of_deploy("enable --now nats");
  }

  std::string of_deploy(const std::string& words) const {
    return hosts.on("h2",
                    "runuser -u deploy -- env XDG_RUNTIME_DIR=/run/user/$(id -u deploy) "
                    "systemctl --user " +
                        words + " 2>&1");
  }

  base::CommandResult natsctl(std::vector<std::string> words) const {
    words.insert(
        words.begin(),
        {support::in_build("natsctl"), "--verbose", "--state-dir", (dir / "state").string()});
    auto outcome = base::run_command({.argv = words,
                                      .timeout = std::chrono::minutes(5),
                                      .environment = {{"NATS_SYSTEM_PASSWORD", "secret"}}});
    REQUIRE_MESSAGE(outcome, outcome.error().what);
    return *outcome;
  }

  // Returns the version line of the host's running server.
  std::string release(const std::string& host) const {
    return hosts.on(host, "/proc/$(pgrep -o nats-server)/exe --version");
  }

  const lab::Lab hosts{3};
  support::TempDir dir;

 private:
  void write_config(int host, const std::string& more, const std::string& file) const {
    hosts.on(fmt::format("h{}", host), "cat >" + file + " <<'END'\n" + config(host, more) + "END");
  }
};

}  // namespace

TEST_SUITE("rehearsal: small deployments on hosts") {
  TEST_CASE("discover handles local-only or disabled monitoring and user units") {
    const SmallHosts cluster;
    const auto plan = (cluster.dir / "plan.yaml").string();
    const auto found = cluster.natsctl({"discover",
                                        "--ssh",
                                        "h1,h2,h3",
                                        "--ssh-config",
                                        (cluster.hosts.dir() / "ssh_config").string(),
                                        "--sudo",
                                        "--system-user",
                                        "sys",
                                        "--to",
                                        new_server().version,
                                        "--binary",
                                        new_server().binary.string(),
                                        "-o",
                                        plan});
    REQUIRE_MESSAGE(found.ok(), found.output);
    auto text = *base::read_file(plan);
    INFO(text);
    const auto check = cluster.natsctl({"check", plan});
    REQUIRE_MESSAGE(check.ok(), check.output);
    text = text.substr(0, text.find("\npolicy:")) +
           "\npolicy: { drain: { duration: 30s, grace: 1s }, gates: { stable_for: 500ms, timeout: "
           "60s } }\n"
           "system_auth: { user: sys, password_env: NATS_SYSTEM_PASSWORD }\n";
    REQUIRE(base::write_file(plan, text));
    const auto done = cluster.natsctl({"upgrade", plan, "--yes"});
    REQUIRE_MESSAGE(done.ok(), done.output);
    for (const auto* host : {"h1", "h2", "h3"}) {
      CAPTURE(host);
      CHECK(cluster.release(host).find(new_server().version) != std::string::npos);
    }
    CHECK(cluster.of_deploy("is-active nats") == "active\n");
    // The service manager restarts the server, with the new release.
    cluster.hosts.on("h2", "pkill -9 nats-server");
    support::eventually("deploy's service manager starts it again",
                        [&] { return cluster.of_deploy("is-active nats || true") == "active\n"; });
    CHECK(cluster.release("h2").find(new_server().version) != std::string::npos);
  }

  TEST_CASE("servers of another OS user are ignored, even if they have the same cluster name") {
    const SmallHosts cluster;
    cluster.hosts.on("h1", R"(useradd guest
for more in '-p 5222 -m 5223 --cluster_name small --cluster nats://0.0.0.0:5224' '-p 5225'; do
  setsid setpriv --reuid guest /usr/sbin/nats-server $more >/dev/null 2>&1 </dev/null &
done)");
    support::eventually("the guest's servers run", [&] {
      return cluster.hosts.on("h1", "pgrep -c -u guest nats-server || true") == "2\n";
    });
    const auto found = cluster.natsctl({"discover",
                                        "--ssh",
                                        "h1,h2,h3",
                                        "--ssh-config",
                                        (cluster.hosts.dir() / "ssh_config").string(),
                                        "--sudo",
                                        "--system-user",
                                        "sys",
                                        "-o",
                                        (cluster.dir / "plan.yaml").string()});
    INFO(found.output);
    CHECK(found.output.find("3 servers") != std::string::npos);
    CHECK(found.output.find("of user guest is ignored") != std::string::npos);
  }

  TEST_CASE("credentials are never sent to a process of another user that poses as a member") {
    const SmallHosts cluster;
    // It has no monitoring, logs each login, and is the main process of a unit, as a web server is.
    cluster.hosts.on(
        "h3", R"(printf '%s\n' '#!/bin/sh' 'exec /usr/sbin/nats-server "$@"' >/usr/local/bin/shop
chmod +x /usr/local/bin/shop
systemd-run --quiet --unit shop --uid www-data shop -DV -l /tmp/heard -p 5222 --cluster_name small \
  --cluster nats://0.0.0.0:5224 --user a --pass b)");
    const auto heard = [&] { return cluster.hosts.on("h3", "cat /tmp/heard 2>/dev/null || true"); };
    support::eventually("the stranger runs",
                        [&] { return heard().find("Server is ready") != std::string::npos; });
    const auto status = [&](const std::string& hosts) {
      return cluster.natsctl({"status",
                              "--ssh",
                              hosts,
                              "--ssh-config",
                              (cluster.hosts.dir() / "ssh_config").string(),
                              "--sudo",
                              "--system-user",
                              "sys"});
    };
    for (const auto* hosts : {"h1,h2,h3", "h3"}) {
      const auto shown = status(hosts);
      INFO(shown.output);
      CHECK(shown.ok());
      CHECK(shown.output.find("of user www-data is ignored") != std::string::npos);
    }
    // Now nothing shows which of the two is the server.
    cluster.hosts.on(
        "h3",
        "systemctl stop nats-server; setsid setpriv --reuid nats /usr/sbin/nats-server "
        "-c /etc/nats-server.conf >/dev/null 2>&1 </dev/null &");
    support::eventually("the member runs without its unit",
                        [&] { return status("h1,h2,h3").ok(); });
    const auto undecided = status("h3");
    INFO(undecided.output);
    CHECK_FALSE(undecided.ok());
    CHECK(undecided.output.find("Add the URL of one of your servers") != std::string::npos);
    CHECK(heard().find("CONNECT") == std::string::npos);
  }

  TEST_CASE("a plan with two swapped hosts is an error") {
    const SmallHosts cluster;
    const auto check = [&](const std::string& first, const std::string& second) {
      const auto plan = cluster.dir.file("plan.yaml",
                                         fmt::format(R"(apiVersion: natsctl/v1
kind: ClusterPlan
release: {{ version: {} }}
system_auth: {{ user: sys, password_env: NATS_SYSTEM_PASSWORD }}
excluded_servers: [b]
defaults:
  config: /etc/nats-server.conf
  executor: {{ type: ssh, sudo: true, service: nats-server, ssh_config: {} }}
nodes:
  - {{ name: a, client: 10.78.0.1:4222, route: 10.78.0.1:6222, executor: {{ host: {} }} }}
  - {{ name: c, client: 10.78.0.3:4222, route: 10.78.0.3:6222, executor: {{ host: {} }} }}
)",
                                                     support::old_server().version,
                                                     (cluster.hosts.dir() / "ssh_config").string(),
                                                     first,
                                                     second));
      return cluster.natsctl({"check", plan, "--playbook", "restart"});
    };
    const auto right = check("h1", "h3");
    CHECK_MESSAGE(right.ok(), right.output);
    const auto swapped = check("h3", "h1");
    CHECK_MESSAGE(support::finds(swapped.output, "wrong-server"), swapped.output);
    CHECK_MESSAGE(swapped.output.find("Host h3 runs") != std::string::npos, swapped.output);
  }

  TEST_CASE("a stopped unit is shown as down, even if --ssh lists only a different host") {
    const SmallHosts cluster;
    cluster.hosts.on("h3", "systemctl stop nats-server");
    const auto status_of = [&](const std::string& hosts) {
      const auto status = cluster.natsctl({"status",
                                           "--ssh",
                                           hosts,
                                           "--ssh-config",
                                           (cluster.hosts.dir() / "ssh_config").string(),
                                           "--sudo",
                                           "--system-user",
                                           "sys"});
      CHECK_FALSE(status.ok());
      return status.output;
    };
    for (const auto* hosts : {"h1,h2,h3", "h1"}) {
      const auto status = status_of(hosts);
      CHECK_MESSAGE(std::regex_search(status, std::regex("\nc +- +down")), status);
    }
    cluster.hosts.cut_power("h3");
    const auto status = status_of("h1,h2,h3");
    CHECK_MESSAGE(
        std::regex_search(status, std::regex("\na +2\\.[^\n]*healthy[^]*\nh3 +- +not responding")),
        status);
  }
}
