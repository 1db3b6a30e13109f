// SPDX-License-Identifier: Apache-2.0

// An operator follows the runbook on three systemd hosts behind ssh.
#include "base/files.h"
#include "tests/support/runbook_script.h"
#include "tests/system/e2e/runbook_operator.h"
#include "tests/system/lab/cluster.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

// The hosts are gone after a test, and their logs with them.
std::string server_logs_of(const lab::Cluster& cluster) {
  std::string logs;
  for (std::size_t i = 0; i < cluster.size(); ++i)
    logs += cluster.on(i, "journalctl -u nats-server -n 40 --no-pager");
  return logs;
}

}  // namespace

TEST_SUITE("runbook: hosts behind ssh") {
  TEST_CASE(
      "the pasted runbook upgrades three hosts, rolls back a crashed server, and undoes it all") {
    lab::Cluster cluster;
    cluster.write_discovered_plan();
    const auto old_version = cluster.version(1);
    const auto runbook = cluster.natsctl({"runbook", cluster.plan()});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    CHECK(std::ranges::count(runbook.text, '\n') <= 150);
    // Reads the script from stdin, where any command could consume the lines that follow it.
    const auto follow = [&](const std::string& script) {
      const auto file = cluster.plan() + ".sh";
      REQUIRE(base::write_file(file, script));
      const auto result = cluster.run({"/bin/bash", "-c", R"(cat "$0" | bash -e)", file});
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    };
    follow(support::script_of_upgrade(runbook.text));
    cluster.check_upgraded();
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.starts(i) == 1);

    // Repeating the preparation must not replace the copy of the previous release.
    follow(support::script_of_upgrade(runbook.text.substr(0, runbook.text.find("## Change"))));
    cluster.on(1,
               "printf '#!/bin/sh\\nexit 1\\n' | install /dev/stdin /usr/sbin/nats-server\n"
               "systemctl kill --signal=SIGKILL nats-server\n"
               "until systemctl status nats-server | grep -q 'repeated too quickly'; do\n"
               "  systemctl start nats-server || true; done");
    follow(support::script_of_going_back(runbook.text, "B"));
    CHECK(cluster.version(1) == old_version);
    CHECK(cluster.version(0) != old_version);
    CHECK(cluster.on(1, "systemctl is-active nats-server") == "active\n");

    follow(support::script_of_undo(runbook.text));
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.version(i) == old_version);
    cluster.check_consistent(old_version);
  }

  TEST_CASE(
      "an unprivileged user follows the runbook, and a stream stays online without credentials") {
    const lab::Cluster cluster;
    std::vector<std::string> urls;
    for (std::size_t i = 0; i < cluster.size(); ++i) {
      cluster.on(
          i,
          "install -d -o nats /var/lib/streams && cat >>/etc/nats-server.conf <<'END'\n"
          "jetstream { store_dir: /var/lib/streams }\n"
          "accounts { SHOP { jetstream: enabled, users: [ { user: shop, password: shop } ] } }\n"
          "END\n"
          "systemctl restart nats-server");
      urls.push_back("nats://shop:shop@" + cluster.client(i).text());
    }
    e2e::RunbookOperator person(urls, [&](const std::string& script) {
      const auto file = cluster.hosts().dir() / "deploy/runbook.sh";
      REQUIRE(base::write_file(file, script));
      const auto result =
          cluster.end_of(cluster.start_program_as_operator("deploy", {"bash", "-e", file}));
      REQUIRE_MESSAGE(result.exit_code == 0, result.text, server_logs_of(cluster));
    });
    const auto old_version = cluster.version(1);
    auto words = cluster.over_ssh("deploy");
    words.insert(words.begin(), {"runbook", "--sudo", "--binary", cluster.shared_binary()});
    const auto runbook = cluster.end_of(cluster.start_as_operator("deploy", words));
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    person.upgrade(runbook.text);
    cluster.check_upgraded();
    person.go_back(runbook.text, "B");
    CHECK(cluster.version(1) == old_version);
  }
}
