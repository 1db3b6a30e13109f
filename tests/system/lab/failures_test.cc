// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "platform/platform.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/lab/lab.h"

#include <filesystem>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

namespace fs = std::filesystem;
using base::ErrorCode;

bool message(const base::Error& error, const std::string& part) {
  INFO(error.what);
  CHECK(error.what.find("h1") != std::string::npos);
  const bool has = error.what.find(part) != std::string::npos;
  CHECK(has);
  return has;
}

// A file that takes a while to send.
plan::Release large_release(const support::TempDir& dir, std::uintmax_t bytes) {
  const auto file = dir.file("nats-server", "#!/bin/sh\n");
  fs::resize_file(file, bytes);
  return {"9.9.9", file, ""};
}

}  // namespace

TEST_SUITE("exec: host failures") {
  TEST_CASE("ssh failures are reported immediately with cause and remedy") {
    lab::Lab hosts(1);
    lab::SshHost host(hosts, "h1");
    REQUIRE(host.executor->facts());
    const auto known = hosts.dir() / "known_hosts";
    const auto keys = *base::read_file(known);

    SUBCASE("sshd is down") {
      hosts.on("h1", "systemctl stop ssh.socket ssh.service");
      hosts.forget_connections();
      host.again();
      const auto facts = host.executor->facts();
      REQUIRE_FALSE(facts);
      CHECK(message(facts.error(), "nothing is listening on the ssh port"));
      hosts.on("h1", "systemctl start ssh.service");
    }
    SUBCASE("the host key has changed") {
      hosts.on("h1",
               "rm /etc/ssh/ssh_host_ed25519_key*; ssh-keygen -q -t ed25519 -N '' -f "
               "/etc/ssh/ssh_host_ed25519_key; systemctl restart ssh");
      hosts.forget_connections();
      host.again();
      const auto facts = host.executor->facts();
      REQUIRE_FALSE(facts);
      CHECK(facts.error().code == ErrorCode::refused);
      CHECK(message(facts.error(), "ssh-keygen -R"));
    }
    SUBCASE("the host key is unknown") {
      REQUIRE(base::write_file(known, ""));
      hosts.forget_connections();
      host.again();
      const auto facts = host.executor->facts();
      REQUIRE_FALSE(facts);
      CHECK(message(facts.error(), "connect once manually"));
      REQUIRE(base::write_file(known, keys));
    }
    SUBCASE("the client key is rejected") {
      hosts.on("h1", "mv /home/deploy/.ssh/authorized_keys /home/deploy/.ssh/none");
      hosts.forget_connections();
      host.again();
      const auto facts = host.executor->facts();
      REQUIRE_FALSE(facts);
      CHECK(message(facts.error(), "access denied"));
      hosts.on("h1", "mv /home/deploy/.ssh/none /home/deploy/.ssh/authorized_keys");
    }
  }

  TEST_CASE("a sudo prompt, a masked unit and a full disk are reported before any change") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");

    SUBCASE("sudo") {
      host.start_foreign();
      hosts.on("h1", "mv /etc/sudoers.d/deploy /root");
      const auto facts = host.executor->facts();
      REQUIRE_FALSE(facts);
      CHECK(facts.error().code == ErrorCode::refused);
      CHECK(message(facts.error(), "examples/ssh-systemd/sudoers"));
      hosts.on("h1", "mv /root/deploy /etc/sudoers.d/");
      CHECK(host.executor->facts());
    }
    SUBCASE("a masked unit") {
      const auto stops = [&] {
        const auto found = host.executor->audit({});
        REQUIRE(found);
        return support::problem_ids(*found).contains("unit-unusable");
      };
      CHECK_FALSE(stops());
      REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
      REQUIRE(host.executor->activate(support::new_server().version));
      hosts.on("h1", "systemctl mask nats-server");
      CHECK(stops());
      const auto started = host.executor->start({host.args()});
      REQUIRE_FALSE(started);
      CHECK(message(started.error(), "systemctl unmask"));
      hosts.on("h1", "systemctl unmask nats-server");
      const auto id = host.executor->start({host.args()});
      REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
      host.until_listening();
    }
    SUBCASE("a full disk") {
      hosts.on(
          "h1",
          "mount -t tmpfs -o size=8m small /var/lib/natsctl && chown deploy: /var/lib/natsctl");
      const auto staged = host.executor->stage(support::to_stage(support::new_server()));
      REQUIRE_FALSE(staged);
      CHECK(message(staged.error(), "free disk space"));
      CHECK(host.facts().releases.empty());
      CHECK(host.facts().free_bytes > 7'000'000);  // the partial upload is removed
      hosts.on("h1", "umount /var/lib/natsctl");
      REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
      CHECK(host.facts().releases == std::vector{support::new_server().version});
    }
  }

  TEST_CASE("edits of a unit that would change the server's groups or variables are reported") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    const auto edit = [&](const std::string& directives, const std::string& variables) {
      hosts.on("h1",
               "install -D /dev/stdin /etc/systemd/system/nats-server.service.d/own.conf "
               "<<'END'\n[Service]\n" +
                   directives + "\nEND\ninstall -m 644 /dev/stdin /etc/nats.env <<'END'\n" +
                   variables + "\nEND\nsystemctl daemon-reload");
    };
    const auto errors = [&] {
      const auto found = host.executor->audit({});
      REQUIRE(found);
      std::string text;
      for (const auto& finding : *found) {
        if (finding.severity != findings::Severity::note) text += findings::to_line(finding) + "\n";
      }
      return text;
    };
    const std::string files = "EnvironmentFile=/etc/nats.e*\nEnvironmentFile=-/etc/missing\n";
    edit(files + "SupplementaryGroups=adm\nEnvironment=A=1 \"B=x y$\"",
         "# a\nPASSWORD='a b'\nC=\"1\\\"\n2\"");
    host.start_foreign();
    CHECK(errors() == "");
    edit(files + "Group=daemon\nEnvironment=A=1", "PASSWORD=sesame");
    const auto text = errors();
    INFO(text);
    for (const auto* change :
         {" Group ", "SupplementaryGroups", "PASSWORD is changed", "B is removed"})
      CHECK(text.find(change) != std::string::npos);
    CHECK(support::finds(text, "process-changes"));
    CHECK(support::finds(text, "environment-changes"));
    CHECK(text.find("sesame") == std::string::npos);
  }

  TEST_CASE("a unit's variables are not stored, and are known while its server is down") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    hosts.on("h1",
             "install -D /dev/stdin /etc/systemd/system/nats-server.service.d/own.conf <<'END'\n"
             "[Service]\nEnvironmentFile=/etc/nats.env\nEnvironment=\"A=sesame-1\"\nEND\n"
             "echo B=sesame2 | install -m 600 /dev/stdin /etc/nats.env\n"
             "echo 'server_tags: [$A, $B]' >>/etc/nats-server.conf");
    host.node.config = "/etc/nats-server.conf";
    host.again();
    host.start_foreign();
    const auto arguments = host.facts().running->command;
    REQUIRE(host.executor->adopt(support::old_server().version));
    const auto stored = hosts.on("h1", "cat " + (host.node.executor.dir / "context").string());
    CHECK(stored.starts_with("user "));
    CHECK_FALSE(stored.contains("sesame"));

    host.stop_foreign();
    host.again();
    const auto context = host.executor->context();
    REQUIRE(context);
    CHECK(context->variables()("A") == "sesame-1");
    CHECK(context->variables()("B") == "sesame2");
    CHECK(context->arguments == arguments);
  }

  TEST_CASE("a server that exits immediately is reported with its journal") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    hosts.on("h1", "rm /etc/nats-server.conf");
    const auto id = host.executor->start({});
    if (id) host.until_gone(*id);  // systemd may have seen the process before it exited
    support::eventually("the journal has its last output", [&] {
      return host.executor->last_output(5).find("nats-server.conf: no such file") !=
             std::string::npos;
    });
  }

  TEST_CASE("a restart outlives its login session, and does not wait for the unit's Restart=") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    host.start_foreign();
    for (const std::string restart : {"no", "always"}) {
      CAPTURE(restart);
      const auto old = host.facts().running->id;
      hosts.on("h1",
               fmt::format("printf '[Service]\\nRestart={}\\nRestartSec=1h\\n' "
                           ">/etc/systemd/system/nats-server.service.d/own.conf && systemctl "
                           "daemon-reload && kill -STOP {}",
                           restart,
                           old.pid));
      REQUIRE(host.executor->restart({old, platform::Signal::lame_duck, std::chrono::minutes(1)}));
      CHECK(host.facts().is_restarting);
      hosts.on("h1",
               fmt::format("systemctl kill --signal=KILL user.slice; kill -CONT {}", old.pid));
      host.until_gone(old);
      host.until_listening();
    }
    CHECK(hosts.on("h1", "journalctl -u nats-server | grep -c 'Entering lame duck'") == "2\n");
  }

  TEST_CASE("neither a failed start nor the next one waits for the unit's RestartSec") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    host.start_foreign();
    hosts.on("h1", "systemctl stop nats-server");
    hosts.on(
        "h1",
        "printf '[Service]\\nRestart=always\\nRestartSec=1h\\nExecStartPre=test -e /run/valid\\n' "
        ">/etc/systemd/system/nats-server.service.d/own.conf && systemctl daemon-reload");
    for (int attempt = 0; attempt < 7; ++attempt) {  // more than systemd's start limit
      const auto failed = host.executor->start({});
      REQUIRE_FALSE(failed);
      CHECK(message(failed.error(), "control process exited"));
    }
    hosts.on("h1", "touch /run/valid");
    CHECK(host.executor->start({}));
    host.until_listening();
  }

  TEST_CASE("a reboot during a restart starts the active release, and keeps the record") {
    lab::Lab hosts(1);
    lab::UnitHost host(hosts, "h1");
    hosts.on("h1", "systemctl enable nats-server");
    host.start_foreign();
    const auto old = host.facts().running->id;
    auto& records = *host.executor->records();
    REQUIRE(records.replace(records.read()->revision, "{}"));
    REQUIRE(host.executor->adopt(support::old_server().version));
    REQUIRE(host.executor->stage(support::to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
    hosts.on("h1", fmt::format("kill -STOP {}", old.pid));
    REQUIRE(host.executor->restart({old, platform::Signal::lame_duck, std::chrono::minutes(1)}));
    hosts.cut_power("h1");
    hosts.boot("h1");
    support::eventually("the unit's server runs", [&] {
      const auto facts = host.executor->facts();
      return facts && facts->running && facts->running->release == support::new_server().version;
    });
    CHECK_FALSE(host.facts().is_restarting);
    CHECK(records.read()->text == "{}");
  }

  TEST_CASE(
      "a power failure during staging leaves no partial release, and staging can be repeated") {
    lab::Lab hosts(1);
    lab::SshHost host(hosts, "h1");
    const support::TempDir dir;
    const auto release = large_release(dir, 400'000'000);
    base::Result<void> staged;
    std::thread natsctl([&] { staged = host.executor->stage(release); });
    support::eventually("a part of it is there", [&] {
      return hosts.on("h1", "ls -s /var/lib/natsctl/A/releases/9.9.9/*.part 2>/dev/null || true")
                 .find("upload") != std::string::npos;
    });
    hosts.cut_power("h1");
    natsctl.join();
    if (!staged)
      CHECK(message(staged.error(), ""));  // it may have finished before the power failure
    hosts.boot("h1");
    host.again();
    const auto facts = host.facts();
    CHECK(facts.active_release == "");
    CHECK(facts.releases.empty() == !staged);
    REQUIRE(host.executor->stage(release));
    CHECK(host.facts().releases == std::vector<std::string>{"9.9.9"});
    CHECK(hosts.on("h1", "sha256sum </var/lib/natsctl/A/releases/9.9.9/nats-server")
              .starts_with(support::to_stage({"9.9.9", release.binary}).sha256));
  }
}
