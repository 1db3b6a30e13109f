// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/system/lab/lab.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

TEST_SUITE("exec: hosts behind ssh") {
  // All contract tests share one lab, since booting takes longer than most of them.
  TEST_CASE("a plain process and a systemd unit meet the executor contract") {
    const lab::Lab hosts(1);
    for (const auto& test : support::executor_contract()) {
      INFO(std::string(test.sentence));
      lab::SshHost host(hosts, "h1");
      test.holds(host);
    }
    // The example's sudoers file must be sufficient.
    hosts.on("h1",
             "cat >/etc/sudoers.d/deploy <<'END'\n" +
                 *base::read_file(support::in_project("examples/ssh-systemd/sudoers")) +
                 "END\nchmod 440 /etc/sudoers.d/deploy && visudo -c");
    for (const auto& test : support::executor_contract()) {
      INFO(std::string(test.sentence));
      lab::UnitHost host(hosts, "h1");
      test.holds(host);
    }
  }

  TEST_CASE("systemd brings back the new release after a crash, a restart and a reboot") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    hosts.on("h1", "systemctl enable nats-server");
    const auto crash = [&](const auto& id) {
      hosts.on("h1", fmt::format("kill -KILL {}", id.pid));
    };
    const auto restart = [&](const auto&) { hosts.on("h1", "systemctl restart nats-server"); };
    const auto reboot = [&](const auto&) {
      hosts.cut_power("h1");
      hosts.boot("h1");
      hosts.forget_connections();
    };
    support::check_owner_still_works(host,
                                     {{"crash", crash}, {"restart", restart}, {"reboot", reboot}});
  }

  TEST_CASE("the journal of a unit distinguishes a crash from a restart and a power failure") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    host.start_foreign();
    std::vector<std::pair<base::ProcessId, std::string>> exits;
    const auto expect = [&](const std::string& command, const std::string& expected) {
      INFO(command);
      host.until_listening();
      const auto id = host.facts().running->id;
      hosts.on("h1", fmt::format("pid={}; systemctl reset-failed; {}", id.pid, command));
      host.until_gone(id);
      CHECK(describe(*host.executor->find_exit(id)) == expected);
      exits.emplace_back(id, expected);
    };
    const std::string stopped = "was shut down";
    expect("systemctl restart nats-server", stopped);
    expect("kill -KILL $pid", "crashed (SIGKILL)");
    expect("kill -TERM $pid", stopped);
    expect("kill -SEGV $pid", "crashed (SIGSEGV)");
    expect("kill -USR2 $pid", stopped);

    // Without Restart=, and without the server's log.
    host.until_listening();
    hosts.on("h1",
             "printf '[Service]\\nRestart=no\\nStandardError=null\\n' "
             ">/etc/systemd/system/nats-server.service.d/20-quiet.conf && systemctl daemon-reload");
    expect("systemctl restart nats-server", stopped);
    expect("systemctl restart nats-server", stopped);
    expect("kill -KILL $pid", "crashed (SIGKILL)");
    CHECK(describe(*host.executor->find_exit({})) == "crashed (SIGKILL)");

    hosts.on("h1", "systemctl enable --now nats-server");
    host.until_listening();
    exits.emplace_back(host.facts().running->id, "went down with its host");
    hosts.on("h1", "journalctl --sync");
    hosts.cut_power("h1");
    hosts.boot("h1");
    hosts.forget_connections();
    host.again();
    host.until_listening();
    for (const auto& [id, expected] : exits)
      CHECK(describe(*host.executor->find_exit(id)) == expected);
  }

  TEST_CASE(
      "an exit of a plain process behind ssh counts as a crash, unless its host has rebooted") {
    lab::Lab hosts(1);
    lab::SshHost host(hosts, "h1");
    REQUIRE(host.executor->stage(host.to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    const auto killed = *host.executor->start({host.args()});
    host.until_listening();
    hosts.on("h1", fmt::format("kill -KILL {}", killed.pid));
    host.until_gone(killed);
    CHECK(describe(*host.executor->find_exit(killed)) == "crashed (probably SIGKILL)");

    const auto lost = *host.executor->start({host.args()});
    host.until_listening();
    hosts.cut_power("h1");
    hosts.boot("h1");
    hosts.forget_connections();
    host.again();
    CHECK(describe(*host.executor->find_exit(lost)) == "went down with its host");
  }
}
