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
  TEST_CASE("the runbook commands upgrade three hosts, and roll one of them back") {
    lab::Cluster cluster;
    cluster.write_discovered_plan();
    const auto old_version = cluster.version(1);
    const auto runbook = cluster.natsctl({"runbook", cluster.plan()});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    CHECK(std::ranges::count(runbook.text, '\n') <= 150);
    const auto follow = [&](const std::string& script) {
      const auto file = cluster.plan() + ".sh";
      REQUIRE(base::write_file(file, script));
      const auto result = cluster.run({"/bin/bash", "-e", file});
      REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    };
    follow(support::script_of_upgrade(runbook.text));
    cluster.check_upgraded();
    for (std::size_t i = 0; i < cluster.size(); ++i)
      CHECK(cluster.starts(i) == 1);

    follow(support::script_of_going_back(runbook.text, "B"));
    CHECK(cluster.version(1) == old_version);
    CHECK(cluster.version(0) != old_version);
    CHECK(cluster.on(1, "systemctl is-active nats-server") == "active\n");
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
