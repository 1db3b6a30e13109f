// SPDX-License-Identifier: Apache-2.0

// Upgrades from a network that reaches only the ssh ports of the hosts.
#include "base/files.h"
#include "base/process.h"
#include "net/nats_connection.h"
#include "run/journal.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/lab/lab.h"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/wait.h>

namespace {

constexpr const char* kAllButSsh = "23-32767";

// Three hosts with JetStream and logins. Their stream has one replica, in memory.
struct FirewalledHosts {
  FirewalledHosts() {
    for (const auto& host : names) {
      hosts.on(host,
               fmt::format(R"(cat >/etc/nats-server.conf <<'END'
server_name: {}
http: 8222
lame_duck_duration: 30s
lame_duck_grace_period: 1s
jetstream {{ store_dir: /var/lib/nats }}
cluster {{ name: far, port: 6222, routes: [ nats://10.78.0.1:6222, nats://10.78.0.2:6222, nats://10.78.0.3:6222 ] }}
accounts {{
  APP {{ jetstream: enabled, users: [ {{ user: app, password: secret }} ] }}
  SYS {{ users: [ {{ user: admin, password: secret }} ] }}
}}
system_account: SYS
END
install -d -o nats -g nats /var/lib/nats; systemctl enable --now nats-server)",
                           host));
    }
    dir.file("password", "secret");
    support::eventually(
        "the stream exists", [&] { return create_stream(); }, std::chrono::minutes(1));
    for (const auto& host : names)
      hosts.block(host, kAllButSsh);
  }

  bool create_stream() const {
    net::ConnectSettings settings;
    settings.servers = {"nats://10.78.0.1:4222"};
    settings.auth = {.user = "app", .password = {.file = dir / "password"}};
    const auto client = net::NatsConnection::open(settings);
    if (!client) return false;
    const auto response = (*client)->request("$JS.API.STREAM.CREATE.ORDERS",
                                             R"({"name":"ORDERS","storage":"memory"})",
                                             std::chrono::seconds(2));
    return response && response->data.find("\"error\"") == std::string::npos;
  }

  int start(std::vector<std::string> words) const {
    words.insert(words.begin(),
                 {"/usr/bin/env",
                  "NATS_PASSWORD=secret",
                  "NATS_SYSTEM_PASSWORD=secret",
                  support::in_build("natsctl"),
                  "--verbose",
                  "--state-dir",
                  dir / "state"});
    std::filesystem::remove(dir / "output");
    return *base::start_detached(
        {.argv = words, .log = dir / "output", .directory = {}, .environment = {}});
  }

  std::string output() const { return base::read_or_empty(dir / "output"); }

  lab::CommandOutput end_of(int pid) const {
    int status = 0;
    ::waitpid(pid, &status, 0);
    return {WIFEXITED(status) ? WEXITSTATUS(status) : -1, output()};
  }

  lab::CommandOutput natsctl(const std::vector<std::string>& words) const {
    return end_of(start(words));
  }

  // One host is enough to name the cluster.
  std::vector<std::string> on_cluster(std::vector<std::string> words) const {
    words.insert(words.end(),
                 {"--ssh",
                  "h1",
                  "--sudo",
                  "--ssh-config",
                  hosts.dir() / "ssh_config",
                  "--user",
                  "app",
                  "--system-user",
                  "admin",
                  "--binary",
                  support::new_server().binary});
    return words;
  }

  std::string write_plan() const {
    const auto found = natsctl(on_cluster({"discover", "-o", dir / "plan.yaml"}));
    REQUIRE_MESSAGE(found.exit_code == 0, found.text);
    const auto text = base::read_or_empty(dir / "plan.yaml");
    dir.file("plan.yaml", text.substr(0, text.find("\npolicy:")) + R"(
policy: { accept: [ no-rollback ], drain: { duration: 30s, grace: 1s }, gates: { stable_for: 500ms, timeout: 3m } }
probe: { rate: 20, max_lost: 0, max_gap: 30s }
auth: { user: app, password_env: NATS_PASSWORD }
system_auth: { user: admin, password_env: NATS_SYSTEM_PASSWORD }
)");
    return dir / "plan.yaml";
  }

  // Returns the process of natsctl when the drain of the first server has begun.
  int upgrade_until_drain() const {
    const int pid = start({"upgrade", write_plan(), "--yes"});
    const auto is_draining = [&] {
      if (::waitpid(pid, nullptr, WNOHANG) != 0) FAIL(output());
      std::error_code none_yet;
      for (const auto& entry : std::filesystem::directory_iterator(dir / "state/runs", none_yet)) {
        const auto events = run::load_journal(entry.path() / "journal.jsonl");
        if (events && std::ranges::any_of(*events, [](const run::Event& event) {
              return event.step.ends_with("/restart-node");
            }))
          return true;
      }
      return false;
    };
    support::eventually("a drain begins", is_draining, std::chrono::minutes(3));
    return pid;
  }

  // Each server was started once with the new release, and never again with the old one. A second
  // start is allowed only if natsctl reports it as the workaround for a startup bug in nats-server.
  void check_upgraded() const {
    const auto started = support::new_server().version + "\n";
    for (const auto& host : names) {
      auto expected = support::old_server().version + "\n" + started;
      if (output().find("restarted " + host + " again") != std::string::npos) expected += started;
      CHECK(hosts.on(host, "journalctl -u nats-server -o cat | sed -n 's/.*Version: *//p'") ==
            expected);
      CHECK(hosts.on(host, "pgrep -c nats-server") == "1\n");
    }
  }

  // Only the ports of the servers are open, and sshd does not help.
  void open_only_servers() const {
    for (const auto& host : names) {
      hosts.unblock(host, kAllButSsh);
      for (const auto* ports : {"23-4221", "4223-6221", "6223-8221", "8223-32767"})
        hosts.block(host, ports);
      hosts.on(host,
               "echo AllowTcpForwarding no >/etc/ssh/sshd_config.d/no.conf; systemctl restart ssh");
    }
  }

  const std::vector<std::string> names = {"h1", "h2", "h3"};
  const lab::Lab hosts{3};
  const support::TempDir dir;
};

}  // namespace

TEST_SUITE("rehearsal: hosts that admit only ssh") {
  TEST_CASE_FIXTURE(FirewalledHosts,
                    "three hosts are upgraded through tunnels that break during the run") {
    const int pid = upgrade_until_drain();
    for (const auto& host : names)
      hosts.on(host, "pkill -KILL -f '^sshd: deploy' || true");
    const auto done = end_of(pid);
    CAPTURE(done.text);
    CHECK(done.exit_code == 0);
    CHECK(support::finds(done.text, "stream-copied"));  // needs the temporary node
    CHECK_FALSE(support::finds(done.text, "temp-node-unreachable"));
    check_upgraded();
  }

  TEST_CASE_FIXTURE(FirewalledHosts,
                    "a run waits during a network outage, and leaves no server stopped") {
    const int pid = upgrade_until_drain();
    for (const auto& host : names)
      hosts.block(host, "22");
    const auto waits = [&] {
      return output().find("waiting for the network") != std::string::npos;
    };
    support::eventually("natsctl says that it waits", waits, std::chrono::minutes(4));
    for (const auto& host : names) {
      CHECK(hosts.on(host, "systemctl is-active nats-server") == "active\n");
      hosts.unblock(host, "22");
    }
    const auto done = end_of(pid);
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    check_upgraded();
  }

  TEST_CASE_FIXTURE(FirewalledHosts,
                    "an sshd that forbids tunnels is reported as a single finding") {
    const auto plan = write_plan();
    hosts.on("h2",
             "echo AllowTcpForwarding no >/etc/ssh/sshd_config.d/no.conf; systemctl restart ssh");
    const auto checked = natsctl({"check", plan});
    CAPTURE(checked.text);
    CHECK(support::problem_ids(checked.text) == support::Ids{"tunnel-failed"});
    CHECK(checked.has("AllowTcpForwarding"));
  }

  TEST_CASE_FIXTURE(FirewalledHosts, "without tunnels, a run continues without a temporary node") {
    open_only_servers();
    const auto done = natsctl(on_cluster({"upgrade", "--yes", "--accept", "no-rollback"}));
    CAPTURE(done.text);
    CHECK(support::finds(done.text, "no-temp-node"));
    CHECK(done.has("no temporary node:"));
    CHECK(done.exit_code == 0);
    check_upgraded();
    hosts.on("h1", "test ! -e /var/lib/natsctl/temp");
  }

  TEST_CASE_FIXTURE(FirewalledHosts, "without tunnels, a closed monitoring port is reported") {
    open_only_servers();
    const auto plan = write_plan();
    hosts.block("h2", "8222");
    const auto checked = natsctl({"check", plan});
    CAPTURE(checked.text);
    CHECK(support::problem_ids(checked.text) == support::Ids{"tunnel-failed"});
    CHECK(support::finds(checked.text, "tunnel-failed", "h2"));
  }
}
