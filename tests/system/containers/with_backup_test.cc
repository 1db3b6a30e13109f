// SPDX-License-Identifier: Apache-2.0
#include "tests/system/backup/round_trip.h"
#include "tests/system/containers/compose_project.h"

#include <fmt/core.h>

TEST_SUITE("containers: backup") {
  TEST_CASE("an ordinary user backs up and restores a Compose project") {
    if (!containers::has_compose()) return;
    std::string file = "services:\n";
    for (const auto* name : {"a", "b", "c"})
      file += fmt::format("  {}:\n    image: {}\n    configs: [nats]\n{}",
                          name,
                          containers::image_of(support::new_server()),
                          containers::ComposeProject::server(name, "-js -sd /data -c /nats"));
    containers::ComposeProject project(
        {{"compose.yaml", file + "configs: { nats: { file: nats.conf } }\n"},
         {"nats.conf", backup_test::kShopAccount}});
    backup_test::check_round_trip("nats://127.0.0.1:14222", [&](std::vector<std::string> words) {
      words.insert(words.end(), {"--compose", "shop"});
      return project.natsctl.run(words);
    });
    CHECK(project.images().size() == 3);  // the temporary node is gone
  }
}
