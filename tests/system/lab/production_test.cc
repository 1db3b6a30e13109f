// SPDX-License-Identifier: Apache-2.0

// Hosts as a careful operator sets them up.
#include "base/files.h"
#include "base/text.h"
#include "net/nats_connection.h"
#include "tests/project_paths.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/terminal_process.h"
#include "tests/system/lab/cluster.h"

#include <regex>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

constexpr const char* kSudoPassword = R"(open sesame '$x\n" )";

// sudo needs a password each time. No package provides the server, whose unit runs it through a link
// to a versioned directory. As in nats-server's hardened unit, it cannot list the host's addresses.
struct CarefulHosts {
  CarefulHosts() {
    constexpr auto kSetUp = R"(set -e
chpasswd <<'END'
deploy:{1}
END
printf '%s\n' 'Defaults timestamp_timeout=0' 'deploy ALL=(ALL) ALL' >/etc/sudoers.d/deploy
install -D /usr/sbin/nats-server /opt/nats/v{0}/nats-server
touch /opt/nats/v{0}/LICENSE
ln -s v{0} /opt/nats/current
sed -i 's/^listen: .*/port: 4222/' /etc/nats-server.conf
systemctl stop nats-server
dpkg -r nats-server
rm -f /etc/systemd/system/nats-server.service
cat >/etc/systemd/system/nats-server.service <<'END'
[Service]
ExecStart=/opt/nats/current/nats-server -c /etc/nats-server.conf
User=nats
KillSignal=SIGUSR2
NoNewPrivileges=true
RestrictAddressFamilies=AF_INET AF_INET6
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
systemctl enable --now nats-server)";
    for (std::size_t i = 0; i < cluster.size(); ++i)
      cluster.on(i, fmt::format(kSetUp, old_version, kSudoPassword));
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      support::eventually("the mesh is full", [&] {
        const auto url = fmt::format("http://{}:8222/routez", cluster.client(i).host);
        return cluster.run({"/usr/bin/curl", "-s", url}).has(R"("num_routes": 2)");
      });
    }
    // A cluster with clients gets a temporary node.
    net::ConnectSettings settings;
    for (std::size_t i = 0; i < cluster.size(); ++i)
      settings.servers.push_back(net::client_url(cluster.client(i)));
    settings.reconnect = net::ConnectSettings::Reconnect::forever;
    auto opened = net::NatsConnection::open(settings);
    REQUIRE(opened);
    client = *std::move(opened);
  }

  std::vector<std::string> on_hosts(std::vector<std::string> words) const {
    words.insert(
        words.end(),
        {"--ssh", "h1,h2,h3", "--ssh-config", cluster.hosts().dir() / "ssh_config", "--sudo"});
    return words;
  }

  std::vector<std::string> with_password(const std::vector<std::string>& words,
                                         const std::string& password = kSudoPassword) const {
    auto all = on_hosts(words);
    all.insert(all.end(), {"--sudo-password-file", dir.file("password", password + "\n")});
    return all;
  }

  std::vector<std::string> at_terminal(std::vector<std::string> words) const {
    words.insert(words.begin(), {support::in_build("natsctl"), "--state-dir", dir / "state"});
    return words;
  }

  int failed_logins() const {
    int count = 0;
    for (std::size_t i = 0; i < cluster.size(); ++i)
      count += std::stoi(cluster.on(i, "journalctl | grep -c 'incorrect password' || true"));
    return count;
  }

  void check_password_is_nowhere() const {
    constexpr const char* kSearch = "grep -rlsa 'open[ ]sesame' ";
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      CHECK(cluster.on(i,
                       std::string(kSearch) +
                           "/var/lib/natsctl /var/tmp /tmp /home /var/log /run/log "
                           "/proc/[0-9]*/cmdline /proc/[0-9]*/environ; "
                           "journalctl | grep 'open[ ]sesame'; true") == "");
    }
    CHECK(cluster.run({"/bin/sh", "-c", kSearch + (dir / "state").string()}).exit_code == 1);
  }

  const std::string old_version = support::old_server().version;
  const std::string new_version = support::new_server().version;
  lab::Cluster cluster;
  const support::TempDir dir;
  std::unique_ptr<net::NatsConnection> client;
};

}  // namespace

TEST_SUITE("rehearsal: production hosts") {
  TEST_CASE_FIXTURE(CarefulHosts,
                    "an upgrade asks for the sudo password once, and updates the symlinks") {
    support::TerminalProcess natsctl(
        at_terminal(on_hosts({"upgrade", "--binary", support::new_server().binary})));
    natsctl.expect("Password for sudo on h");
    natsctl.type("a typing error\n");
    natsctl.expect("not accepted");
    natsctl.type(kSudoPassword + std::string("\n"));
    natsctl.expect("[y/N]");
    CHECK(support::printed_findings(natsctl.output()).empty());
    CHECK(natsctl.output().find("/opt/nats/current") != std::string::npos);
    natsctl.type("y\n");
    support::eventually(
        "a server restarts",
        [&] {
          natsctl.output();
          return cluster.starts(0) + cluster.starts(1) + cluster.starts(2) > 0;
        },
        std::chrono::minutes(3));
    check_password_is_nowhere();
    const int exit_code = natsctl.wait();
    CHECK_MESSAGE(exit_code == 0, natsctl.output());
    CHECK(natsctl.output().find("sesame") == std::string::npos);
    const auto output = natsctl.output();
    CHECK(output.find("Password for sudo", output.find("[y/N]")) == std::string::npos);
    CHECK(failed_logins() == 1);
    cluster.check_upgraded();
    check_password_is_nowhere();
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      CHECK(cluster.on(
                i, "cd /opt/nats; readlink current; for at in v*; do $at/nats-server -v; done") ==
            fmt::format("v{0}\nnats-server: v{0}\nnats-server: v{1}\n", new_version, old_version));
    }
  }

  TEST_CASE_FIXTURE(CarefulHosts,
                    "a restart reads the sudo password from a file, and downloads nothing") {
    const auto done = cluster.natsctl(with_password({"restart", "--yes", "--log-level", "debug"}));
    CAPTURE(done.text);
    REQUIRE(done.exit_code == 0);
    CHECK_FALSE(done.has("sesame"));
    CHECK_FALSE(done.has("downloading"));
    CHECK_FALSE(done.has("changes this setting from"));  // no_advertise
    CHECK((done.has("a temporary node joins") &&
           !done.has("continuing without")));  // with the binary of a member
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.on(i, "journalctl -u nats-server | grep -c 'Server is ready'") == "3\n");
  }

  TEST_CASE_FIXTURE(CarefulHosts,
                    "a hardened host is upgraded once the printed remedies are applied") {
    const auto words = with_password({"check", "--binary", support::new_server().binary});
    // Returns the first command or setting in the refusal that begins with `start`.
    const auto remedy_for = [&](const std::string& hardening, const std::string& start) {
      cluster.on(0, hardening);
      const auto refused = cluster.natsctl(words);
      const auto text = std::regex_replace(refused.text, std::regex(R"(\s+)"), " ");
      std::smatch match;
      REQUIRE_MESSAGE(std::regex_search(text, match, std::regex("`(" + start + "[^`]+)`")), text);
      CHECK(refused.exit_code != 0);
      return base::replace_all(match.str(1), "sudo ", "");  // the test is root
    };
    for (const std::string setting : {"requiretty", "noexec"}) {
      const auto line =
          remedy_for("echo Defaults " + setting + " >/etc/sudoers.d/" + setting, "Defaults");
      cluster.on(0, "echo '" + base::replace_all(line, "USER", "deploy") + "' >>/etc/sudoers");
    }
    cluster.on(0, remedy_for("mount -t proc -o hidepid=2 proc /proc", "sudo mount"));
    cluster.on(0,
               remedy_for("chgrp staff /opt /opt/nats; chmod 2775 /opt /opt/nats", "sudo chmod"));
    cluster.on(1, "mount -t proc -o hidepid=2,gid=4713 proc /proc");

    const auto done = cluster.natsctl(
        with_password({"upgrade", "--binary", support::new_server().binary, "--yes"}));
    CHECK_MESSAGE(done.exit_code == 0, done.text);
  }

  TEST_CASE_FIXTURE(CarefulHosts, "check reports sudo errors and a directory mounted with noexec") {
    const auto without = cluster.natsctl(on_hosts({"check"}));
    CHECK(without.exit_code != 0);
    CHECK_MESSAGE(without.has("password is required"), without.text);
    CHECK_MESSAGE(without.has("--sudo-password-file"), without.text);

    const auto wrong = cluster.natsctl(with_password({"check"}, "wrong"));
    CHECK_MESSAGE(wrong.has("incorrect password"), wrong.text);
    CHECK(failed_logins() == 1);  // more might lock the account

    const auto check = with_password({"check", "--binary", support::new_server().binary});
    const auto right = cluster.natsctl(check);
    CHECK_MESSAGE(right.exit_code == 0, right.text);

    cluster.on(1, "mount --bind /var/lib /var/lib && mount -o remount,bind,noexec /var/lib");
    const auto noexec = cluster.natsctl(check);
    CHECK_MESSAGE(support::problem_ids(noexec.text) == support::Ids{"directory-unusable"},
                  noexec.text);
    CHECK(support::finds(noexec.text, "directory-unusable", "B"));
    CHECK(noexec.has("/var/lib is mounted"));

    cluster.on(2, "rm /etc/sudoers.d/deploy");
    const auto stranger = cluster.natsctl(check);
    CHECK_MESSAGE(stranger.has("not in the sudoers file"), stranger.text);
  }
}
