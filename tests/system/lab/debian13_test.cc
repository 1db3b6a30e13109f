// SPDX-License-Identifier: Apache-2.0

// A host with the programs of current distributions: sudo-rs, and the defaults of systemd 258.
#include "base/files.h"
#include "base/process.h"
#include "tests/support/environment.h"
#include "tests/support/runbook_script.h"
#include "tests/support/terminal_process.h"
#include "tests/system/lab/lab.h"

#include <doctest/doctest.h>

namespace {

// systemd 258 does not boot with cgroup v1, so a wrapper gives 257 its default.
constexpr const char* kSetUpDebian13 = R"sh(
echo 'deploy:open sesame' | chpasswd; echo 'deploy ALL=(ALL:ALL) ALL' >/etc/sudoers.d/deploy
ln -sf "$(dpkg -L sudo-rs | grep -m 1 'bin/sudo\(-rs\)\?$')" /usr/bin/sudo
mv /usr/bin/systemd-run /usr/lib/systemd/
printf '#!/bin/sh\nexec /usr/lib/systemd/systemd-run --expand-environment=yes "$@"\n' |
  install /dev/stdin /usr/bin/systemd-run
printf '%s\n' 'server_name: A' 'http: 8222' 'lame_duck_grace_period: 1s' >/etc/nats-server.conf
rmdir /var/lib/natsctl; systemctl enable --now nats-server
until journalctl -u nats-server | grep -q 'Server is ready'; do sleep 0.1; done
sudo --version 2>&1 | grep sudo-rs)sh";

struct Debian13Host {
  Debian13Host() {
    hosts.on("h1", kSetUpDebian13);
    std::filesystem::copy_file(release.binary, hosts.dir() / "nats-server");
    shell("umask 077; echo open sesame >password; echo wrong >wrong");
  }

  lab::CommandOutput shell(const std::string& script) const {
    const auto result = base::run_command(
        {hosts.as_operator("operator", "deploy", {"sh", "-c", script}), std::chrono::minutes(3)});
    REQUIRE(result);
    return {result->status, result->output};
  }

  lab::CommandOutput natsctl(const std::string& words, const std::string& password_file) const {
    return shell("NATSCTL_ACCEPT=single-server,series-skipped natsctl " + words +
                 " --ssh h1 --ssh-config ssh_config --sudo --binary ../nats-server "
                 "--sudo-password-file " +
                 password_file);
  }

  std::string version() const {
    return hosts.on("h1", "/proc/$(systemctl show -P MainPID nats-server)/exe --version");
  }

  support::ScopedVariable suite{"LAB_SUITE", "trixie"};
  support::Release release = support::Release::real("newest");
  lab::Lab hosts{1};
};

}  // namespace

TEST_SUITE("lab: Debian 13") {
  TEST_CASE_FIXTURE(Debian13Host, "a host with sudo-rs and systemd 258's defaults is upgraded") {
    const auto refused = natsctl("upgrade --yes", "wrong");
    CHECK_MESSAGE(refused.has("provide the password"), refused.text);
    const auto done = natsctl("upgrade --yes", "password");
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    CHECK(version() == "nats-server: v" + release.version + "\n");
    CHECK(hosts.on("h1", "journalctl | grep -c sesame || true") == "0\n");
  }

  TEST_CASE_FIXTURE(Debian13Host, "a runbook asks for the sudo password once") {
    const auto written = natsctl("runbook >runbook.md", "password");
    REQUIRE_MESSAGE(written.exit_code == 0, written.text);
    const auto home = hosts.dir() / "operator";
    REQUIRE(base::write_file(home / "steps",
                             support::script_of_upgrade(base::read_or_empty(home / "runbook.md"))));
    auto words = hosts.as_operator("operator", "deploy", {"bash", "-e", "steps"});
    words.insert(words.begin(), "/usr/bin/env");
    support::TerminalProcess terminal(words);
    terminal.expect("Password for sudo");
    terminal.type("open sesame\n");
    CHECK_MESSAGE(terminal.wait() == 0, terminal.output());
    CHECK(!terminal.output().contains("sesame"));
    CHECK(version() == "nats-server: v" + release.version + "\n");
  }

  TEST_CASE_FIXTURE(Debian13Host, "a runbook for root does not need sudo") {
    hosts.on("h1", "rm /usr/bin/sudo");
    shell("sed -i 's/User .*/User root/' ssh_config");
    const auto written = natsctl("runbook >runbook.md", "password");
    REQUIRE_MESSAGE(written.exit_code == 0, written.text);
    const auto home = hosts.dir() / "operator";
    REQUIRE(base::write_file(home / "steps",
                             support::script_of_upgrade(base::read_or_empty(home / "runbook.md"))));
    const auto done = shell("bash -e steps");
    CHECK_MESSAGE(done.exit_code == 0, done.text);
    CHECK(version() == "nats-server: v" + release.version + "\n");
  }
}
