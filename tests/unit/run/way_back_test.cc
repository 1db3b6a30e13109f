// SPDX-License-Identifier: Apache-2.0
#include "run/way_back.h"

#include "run/known_backups.h"
#include "tests/unit/backup/fixtures.h"

namespace {

// A cluster with a backup of SHOP/ORDERS, which the state directory does not know yet.
struct BackedUpCluster {
  BackedUpCluster() {
    plan.cluster = "prod";
    plan.nodes = {{.name = "n1"}, {.name = "n2"}};
    state.cluster_arguments = {"my plan.yaml"};
  }

  std::vector<std::string> restores_after(std::vector<std::string> risks) const {
    return run::describe_restores(state_dir.path(), plan, state, {.risks = std::move(risks)});
  }

  backup_fixtures::Copy copy{backup_fixtures::kTar};
  support::TempDir state_dir;
  plan::Plan plan;
  run::RunState state;
};

}  // namespace

TEST_SUITE("way back of a run") {
  TEST_CASE_FIXTURE(BackedUpCluster,
                    "each kind of loss gets a command if a backup has the stream") {
    CHECK(restores_after({"data-lost:SHOP/ORDERS"}).empty());
    run::remember_backup(state_dir.path(), plan, copy.root);
    for (const std::string risk : {"data-lost:SHOP/ORDERS",
                                   "data-lost:SHOP/ORDERS/READER",
                                   "messages-missing:SHOP/ORDERS",
                                   "store-not-persistent:SHOP/ORDERS",
                                   "stream-damaged:SHOP/ORDERS"}) {
      CAPTURE(risk);
      const auto lines = restores_after({"data-lost:SHOP/LOGS", risk});
      REQUIRE(lines.size() == 1);
      CHECK(lines[0].contains("`natsctl restore 'my plan.yaml' --from " + copy.root.string() +
                              " --streams=SHOP/ORDERS`"));
      CHECK(lines[0].contains("repair") == risk.starts_with("stream-damaged"));
    }
    CHECK(restores_after({"data-lost:SHOP/LOGS", "stream-offline:SHOP/ORDERS"}).empty());
  }

  TEST_CASE_FIXTURE(BackedUpCluster,
                    "a backup belongs to the cluster that shares a server with it") {
    run::remember_backup(state_dir.path(), plan, copy.root);
    plan.nodes[0].name = "n3";
    CHECK(run::find_known_backups(state_dir.path(), plan).size() == 1);
    plan.nodes[1].executor.host = "staging-2";
    CHECK(run::find_known_backups(state_dir.path(), plan).empty());
  }

  TEST_CASE_FIXTURE(BackedUpCluster, "the plan's directory has the backups of other operators") {
    plan.policy.jetstream.backup = copy.dir.path();
    CHECK(restores_after({"data-lost:SHOP/ORDERS"}).empty());
    plan.cluster = copy.open().manifest->cluster;
    CHECK(restores_after({"data-lost:SHOP/ORDERS"}).size() == 1);
  }
}
