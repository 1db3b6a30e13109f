// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "tests/support/findings.h"
#include "tests/unit/checks/check_fixture.h"

#include <doctest/doctest.h>

TEST_CASE_FIXTURE(CheckFixture, "servers that share a store are refused") {
  const auto use_store = [&](const std::string& node, const std::string& directory) {
    dir.file(node + ".conf", config_of(*plan.find(node)) + "store_dir: " + directory + "\n");
    cluster.change(node, [&](auto& server) {
      server.jsz = nats::Jsz{.config = {.store_dir = directory + "/jetstream"}};
    });
  };
  const auto problems = [&] { return support::problem_ids(findings(checks::check_shared_stores)); };
  use_store("A", "/data");
  use_store("B", "/data");
  CHECK(problems().empty());

  host("A").disk = host("B").disk = "shared";
  CHECK(problems() == support::Ids{"store-shared"});

  use_store("B", "/data/b");
  CHECK(problems().empty());

  // An edit that takes effect with the restart.
  dir.file("B.conf", config_of(*plan.find("B")) + "store_dir: /data\n");
  CHECK(problems() == support::Ids{"store-shared"});
}
