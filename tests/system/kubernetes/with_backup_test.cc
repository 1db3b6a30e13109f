// SPDX-License-Identifier: Apache-2.0
#include "tests/system/backup/round_trip.h"
#include "tests/system/kubernetes/helm_release.h"

TEST_SUITE("kubernetes: backup") {
  TEST_CASE("a release is backed up and restored through the API server") {
    kubernetes::HelmRelease release(
        {.from = support::Release::real("newest"),
         .values = "config: { merge: { accounts: { SHOP: { jetstream: enabled, "
                   "users: [ { user: shop, password: pw } ] } } } }"});
    release.allow("rbac.yml");
    release.allow("rbac-temp-node.yml");
    backup_test::check_round_trip(release.lab.service_url(), [&](kubernetes::Words words) {
      words.insert(words.end(), {"--statefulset", "nats"});
      return release.natsctl(words);
    });
  }
}
