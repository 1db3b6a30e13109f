// SPDX-License-Identifier: Apache-2.0

// What an upgrade and a rollback do to the program of a systemd unit and to its package (I26).
#include "base/wait.h"
#include "platform/platform.h"
#include "platform/runbook.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/lab/lab.h"

#include <chrono>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

// One host with Debian's package of the old release.
struct ProgramHost {
  const lab::Lab hosts{1};
  lab::UnitHost host{hosts, "h1"};
  const std::string old_version = support::old_server().version;
  const std::string new_version = support::new_server().version;
  const std::string old_package = package();
  const plan::Release binary = support::to_stage(support::new_server());

  std::string on(const std::string& line) const { return hosts.on("h1", line); }

  platform::Executor& executor() const { return *host.executor; }

  std::string package() const { return on("dpkg-query -W -f '${Version}' nats-server"); }

  bool is_diverted() const { return !on("dpkg-divert --list /usr/sbin/nats-server").empty(); }

  std::string version_of(const std::string& program) const {
    return on(program + " -v | sed 's/.*: v//' | tr -d '\\n'");
  }

  void offer_new_package() const {
    hosts.offer_package("h1", support::new_server(), new_version + "-1");
  }

  plan::Release from_apt() {
    host.again();
    plan::Release release{.version = new_version, .binary = {}, .sha256 = {}};
    release.package = executor().find_package(new_version);
    return release;
  }

  void set_command(const std::string& command) const {
    on("install -D /dev/stdin /etc/systemd/system/nats-server.service.d/own.conf <<'END'\n"
       "[Service]\nExecStart=\nExecStart=" +
       command + " -c /etc/nats-server.conf\nEND\n");
  }

  static void require(const base::Result<void>& result) {
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
  }

  void stage(const plan::Release& release) const {
    require(executor().adopt(old_version));
    require(executor().stage(release));
  }

  // Does what a run does with a node, in an upgrade or a rollback.
  void restart_with(const std::string& version) {
    const auto before = host.facts().running;
    REQUIRE(before);
    host.again();
    require(executor().activate(version));
    require(executor().activate(version));
    CHECK(host.facts().active_release == version);
    require(executor().restart({before->id, platform::Signal::lame_duck, std::chrono::minutes(1)}));
    const auto id = executor().start({});
    REQUIRE_MESSAGE(id, (id ? "" : id.error().what));
    host.until_listening();
    CHECK(version_of(fmt::format("/proc/{}/exe", id->pid)) == version);
    CHECK(host.facts().running->release == version);
  }

  findings::Findings audit(const plan::Release& release) const {
    const auto found = executor().audit_release(release);
    REQUIRE_MESSAGE(found, (found ? "" : found.error().what));
    return *found;
  }
};

}  // namespace

TEST_SUITE("exec: the program of a unit") {
  TEST_CASE_FIXTURE(ProgramHost, "a runbook upgrades a held package, and keeps the hold") {
    offer_new_package();
    on("apt-mark hold nats-server");
    host.start_foreign();
    const auto release = from_apt();
    REQUIRE(release.package == "nats-server=" + new_version + "-1");
    const plan::Node there{
        .executor = {.service = "nats-server", .program = "/usr/sbin/nats-server"}};
    for (const auto& line : platform::make_runbook(there, release)->activate())
      on(line);
    CHECK(package() == new_version + "-1");
    CHECK(on("apt-mark showhold") == "nats-server\n");
  }

  TEST_CASE_FIXTURE(ProgramHost,
                    "a dpkg diversion survives apt upgrade, and a rollback removes it") {
    on("chown root:nats /usr/sbin/nats-server && chmod 750 /usr/sbin/nats-server");
    host.start_foreign();
    CHECK(from_apt().package == "");
    CHECK(audit(binary).empty());
    stage(binary);
    CHECK(version_of("/usr/sbin/nats-server") == old_version);  // I6
    CHECK_FALSE(is_diverted());
    restart_with(new_version);
    CHECK(on("stat -c %U:%G:%a /usr/sbin/nats-server") == "root:nats:750\n");
    hosts.offer_package("h1", support::old_server(), old_version + "-9");
    on("apt-get -y -o Dpkg::Options::=--force-confold upgrade && rm /srv/apt/*");
    host.until_listening();  // the package has restarted it
    CHECK(package() == old_version + "-9");
    CHECK(host.facts().running->release == new_version);
    restart_with(old_version);
    CHECK_FALSE(is_diverted());
    CHECK(executor().manual_follow_ups().empty());
    CHECK(on("ls /usr/sbin/nats-server*") == "/usr/sbin/nats-server\n");
  }

  TEST_CASE_FIXTURE(
      ProgramHost,
      "a dpkg diversion is removed by the printed command or by an upgrade through apt") {
    host.start_foreign();
    stage(binary);
    restart_with(new_version);
    SUBCASE("the command") {
      const auto left = executor().manual_follow_ups();
      REQUIRE(left.size() == 1);
      on(left[0].substr(left[0].find("sudo ")));
      CHECK(on("dpkg --verify nats-server | grep -c sbin || true") == "0\n");
    }
    SUBCASE("a second upgrade") {
      const auto newest = support::Release::real("newest");
      hosts.offer_package("h1", newest, newest.version + "-1");
      plan::Release release{.version = newest.version, .binary = {}, .sha256 = {}};
      release.package = executor().find_package(newest.version);
      stage(release);
      restart_with(newest.version);
      CHECK(package() == newest.version + "-1");
    }
    CHECK_FALSE(is_diverted());
  }

  TEST_CASE_FIXTURE(
      ProgramHost,
      "an upgrade through apt keeps the config, the package hold and the capabilities") {
    const std::string capability =
        "python3 -c \"import os; print(os.{}xattr('/usr/sbin/nats-server', "
        "'security.capability'{}))\"";
    const auto read_capability = fmt::format(fmt::runtime(capability), "get", "");
    hosts.offer_package("h1", support::old_server(), old_package);
    offer_new_package();
    on("apt-mark hold nats-server && echo '# mine' >>/etc/nats-server.conf");
    on(fmt::format(fmt::runtime(capability), "set", ", bytes([1, 0, 0, 2, 0, 4] + 14 * [0])"));
    const auto settings = [&] {
      return on("apt-mark showhold; cat /etc/nats-server.conf; " + read_capability);
    };
    const auto before = settings();
    host.start_foreign();
    const auto release = from_apt();
    CHECK(release.package == "nats-server=" + new_version + "-1");
    stage(release);
    CHECK(package() == old_package);  // I6
    on("rm /srv/apt/*");              // nothing is downloaded after the staging
    restart_with(new_version);
    CHECK(package() == new_version + "-1");
    CHECK(settings() == before);
    CHECK(executor().manual_follow_ups().empty());
    restart_with(old_version);
    CHECK(package() == old_package);
    CHECK(settings() == before);
    CHECK_FALSE(is_diverted());
  }

  TEST_CASE_FIXTURE(
      ProgramHost,
      "installing a package restarts nothing, and a rollback does not need the old package") {
    offer_new_package();
    host.start_foreign();
    stage(from_apt());
    const auto id = host.facts().running->id;
    on("systemd-run --unit=busy python3 -c \"import fcntl, time; file = open('/var/lib/dpkg/"
       "lock-frontend', 'w'); fcntl.lockf(file, fcntl.LOCK_EX); time.sleep(600)\" && until grep -q "
       ":$(stat -c %i /var/lib/dpkg/lock-frontend) /proc/locks; do sleep 0.1; done");
    auto activated =
        std::async(std::launch::async, [&] { return executor().activate(new_version); });
    CHECK(activated.wait_for(std::chrono::seconds(2)) == std::future_status::timeout);
    on("systemctl stop busy");
    require(activated.get());
    CHECK(package() == new_version + "-1");
    CHECK(host.facts().running->id == id);
    CHECK(host.facts().running->release == old_version);
    restart_with(old_version);
    CHECK(is_diverted());
    CHECK(executor().manual_follow_ups().size() == 1);
  }

  TEST_CASE_FIXTURE(ProgramHost, "an installation completes although its login session is killed") {
    on("sed -i '1a touch /run/begun; until [ -e /run/go-on ]; do sleep 0.1; done' "
       "/var/lib/dpkg/info/nats-server.postinst");
    offer_new_package();
    on("apt-mark hold nats-server");
    host.start_foreign();
    stage(from_apt());
    const auto id = host.facts().running->id;
    {
      const std::jthread natsctl([&](const std::stop_token& stop) {
        const base::WaitScope scope({.stop = stop});
        static_cast<void>(executor().activate(new_version));
      });
      support::eventually("dpkg runs", [&] { return !on("find /run -name begun").empty(); });
    }
    on("systemctl kill --signal=KILL user.slice; touch /run/go-on");
    support::eventually("it is active", [&] { return host.facts().active_release == new_version; });
    CHECK(on("dpkg --audit; apt-mark showhold") == "nats-server\n");
    CHECK(host.facts().running->id == id);
  }

  TEST_CASE_FIXTURE(
      ProgramHost,
      "apt is not used if it would change other packages, or if the old version is pinned") {
    offer_new_package();
    host.start_foreign();
    CHECK(from_apt().package != "");
    on("printf 'Package: nats-server\\nPin: version 2.9*\\nPin-Priority: 1001\\n' "
       ">/etc/apt/preferences.d/nats");
    CHECK(from_apt().package == "");
    on("rm /etc/apt/preferences.d/nats && sed -i 's/^Depends:.*/Conflicts: iproute2/' "
       "/srv/apt/Packages && apt-get -qq update");
    CHECK(from_apt().package == "");
  }

  TEST_CASE_FIXTURE(ProgramHost, "a binary that apt has already replaced can be rolled back") {
    offer_new_package();
    host.start_foreign();
    on("SYSTEMD_OFFLINE=1 apt-get -y -o Dpkg::Options::=--force-confold upgrade && rm /srv/apt/*");
    CHECK(support::problem_ids(audit({.version = old_version, .binary = {}, .sha256 = {}})) ==
          support::Ids{"restart-changes-version"});
    CHECK(support::problem_ids(audit(from_apt())).empty());
    stage(from_apt());
    restart_with(new_version);
    CHECK_FALSE(is_diverted());
    restart_with(old_version);
  }

  TEST_CASE_FIXTURE(ProgramHost,
                    "symlinks and wrapper scripts are kept, and start the new version") {
    on("install -D /usr/sbin/nats-server /opt/nats/nats-server && ln -s /opt/nats/nats-server "
       "/usr/local/bin/nats-server && printf '#!/bin/sh\\nexec /opt/nats/nats-server \"$@\"\\n' | "
       "install /dev/stdin /usr/local/bin/nats-server.sh");
    const auto before = on("ls -l /usr/local/bin");
    SUBCASE("a link") {
      set_command("/usr/local/bin/nats-server");
    }
    SUBCASE("a wrapper") {
      set_command("/usr/local/bin/nats-server.sh");
    }
    offer_new_package();
    host.start_foreign();
    CHECK(from_apt().package == "");
    CHECK(support::problem_ids(*executor().audit({})).empty());
    CHECK(executor().describe_change(binary) ==
          std::vector<std::string>{"/opt/nats/nats-server is replaced"});
    stage(binary);
    restart_with(new_version);
    CHECK(on("ls -l /usr/local/bin") == before);
    CHECK(version_of("/usr/sbin/nats-server") == old_version);
    restart_with(old_version);
  }

  TEST_CASE_FIXTURE(
      ProgramHost,
      "a release is installed next to a versioned directory, and the symlink is updated") {
    const auto in_opt = [&](const std::string& line) {
      return on(fmt::format("cd /opt; old={} new={}; {}", old_version, new_version, line));
    };
    in_opt(
        "install -d -m 750 -g nats nats-$old && install -D /usr/sbin/nats-server "
        "nats-$old/bin/nats-server");
    SUBCASE("to a directory, behind another link") {
      in_opt("ln -s nats-$old/ nats && ln -s ../../../opt/nats/bin/nats-server /usr/local/bin/");
    }
    SUBCASE("to a file, next to others") {
      in_opt("touch nats-$old/tool && ln -s /opt/nats-$old/bin/nats-server /usr/local/bin/");
    }
    set_command("/usr/local/bin/nats-server");
    host.start_foreign();
    CHECK(audit(binary).empty());
    stage(binary);
    in_opt("test ! -e nats-$new");
    for (const auto& version : {new_version, old_version}) {
      restart_with(version);
      CHECK(on("readlink -f /usr/local/bin/nats-server") ==
            "/opt/nats-" + version + "/bin/nats-server\n");
      CHECK(version_of("/opt/nats-" + old_version + "/bin/nats-server") == old_version);
    }
    CHECK(in_opt("stat -c %G:%a nats-$new") == "nats:750\n");
  }

  TEST_CASE_FIXTURE(ProgramHost,
                    "a symlink is not repointed if its target directory holds other server files") {
    on(
        fmt::format("cd /opt; install -D /usr/sbin/nats-server nats-{0}/nats-server && mkdir "
                    "nats-{0}/data && ln -s nats-{0} nats",
                    old_version));
    set_command("/opt/nats/nats-server");
    on("systemctl daemon-reload");
    host.start_foreign();
    CHECK(support::finds(audit(binary), "versioned-path"));
    stage(binary);
    restart_with(new_version);
    on("test -d /opt/nats/data");
  }

  TEST_CASE_FIXTURE(ProgramHost,
                    "units that share a binary are upgraded and rolled back one at a time") {
    on("echo 'port: 4223' >/etc/b.conf && sed s/nats-server.conf/b.conf/ /lib/systemd/system/"
       "nats-server.service >/etc/systemd/system/b.service && systemctl start b");
    host.start_foreign();
    const auto a = host.node;
    auto b = a;
    b.client.port = 4223;
    b.executor.service = "b.service";
    b.executor.dir += "-b";
    const auto use = [&](const plan::Node& node) {
      host.node = node;
      host.again();
    };
    for (const auto& node : {a, b}) {
      use(node);
      CHECK(support::finds(audit(binary), "binary-changes-early"));
      stage(binary);
    }
    for (const auto& version : {new_version, old_version}) {
      for (const auto& node : {a, b}) {
        use(node);
        CHECK(host.facts().running->release != version);
        restart_with(version);
      }
    }
    CHECK_FALSE(is_diverted());
  }

  TEST_CASE_FIXTURE(
      ProgramHost,
      "a symlink under the control of the server user cannot redirect a write by root") {
    on("install -d -o nats /opt/nats && install -o nats /usr/sbin/nats-server /opt/nats/ && "
       "install /usr/sbin/nats-server /usr/bin/precious");
    set_command("/opt/nats/nats-server");
    on("systemctl daemon-reload");
    host.start_foreign();
    CHECK(audit(binary).empty());
    stage(binary);
    SUBCASE("a binary owned by the server user is replaced") {
      restart_with(new_version);
      CHECK(on("stat -c %U /opt/nats/nats-server") == "nats\n");
    }
    SUBCASE("a binary owned by root is not replaced") {
      on("ln -sf /usr/bin/precious /opt/nats/nats-server");
      CHECK_FALSE(findings::with_id(audit(binary), "binary-not-replaceable").empty());
      CHECK_FALSE(executor().activate(new_version));
      CHECK(version_of("/usr/bin/precious") == old_version);
    }
  }

  TEST_CASE_FIXTURE(ProgramHost, "a read-only /usr is reported before any change") {
    host.start_foreign();
    on("mount --bind /usr/sbin /usr/sbin && mount -o remount,bind,ro /usr/sbin");
    CHECK(support::problem_ids(audit(binary)) == support::Ids{"binary-not-replaceable"});
  }
}
