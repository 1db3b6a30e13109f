// SPDX-License-Identifier: Apache-2.0
#include "tests/system/backup/round_trip.h"
#include "tests/system/lab/cluster.h"

#include <fmt/core.h>

TEST_SUITE("lab: backup") {
  TEST_CASE("an ordinary user backs up and restores a cluster over ssh") {
    const lab::Cluster cluster;
    for (std::size_t at = 0; at < cluster.size(); ++at)
      cluster.on(at,
                 fmt::format("install -d -o nats /var/lib/streams\n"
                             "cat >>/etc/nats-server.conf <<'END'\n"
                             "jetstream {{ store_dir: /var/lib/streams }}\n{}END\n"
                             "systemctl restart nats-server",
                             backup_test::kShopAccount));
    support::eventually("the first server runs", [&] { return !cluster.version(0).empty(); });
    backup_test::check_round_trip(
        "nats://" + cluster.client(0).text(), [&](std::vector<std::string> words) {
          words.append_range(cluster.over_ssh("deploy"));
          words.emplace_back("--sudo");
          return cluster.end_of(cluster.start_as_operator("deploy", words));
        });
  }
}
