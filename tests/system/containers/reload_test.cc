// SPDX-License-Identifier: Apache-2.0

// `natsctl reload --config` for containers that each mount their config as a single file.
#include "base/files.h"
#include "base/text.h"
#include "tests/support/findings.h"
#include "tests/system/containers/container_cluster.h"

#include <doctest/doctest.h>

namespace {

void reload_and_roll_back(const std::string& engine) {
  using containers::ContainerCluster;
  ContainerCluster cluster(engine, "SIGUSR2");
  auto& natsctl = cluster.natsctl;
  const auto config_of = [&](const std::string& name) {
    return *base::read_file(natsctl.dir() / (name + ".conf"));
  };
  const auto original = config_of(ContainerCluster::kNames.front());
  const auto reload_with = [&](const std::string& from, const std::string& to) {
    std::vector<std::string> words = {"reload",
                                      "--yes",
                                      "--config",
                                      natsctl.dir() / "new/{node}.conf",
                                      "--socket",
                                      cluster.engine().socket()};
    if (engine == "podman") words.emplace_back("--podman");
    for (const auto& name : ContainerCluster::kNames) {
      natsctl.dir().file("new/" + name + ".conf", base::replace_all(config_of(name), from, to));
      words.insert(words.end(), {"--container", ContainerCluster::container_of(name)});
    }
    return natsctl.run(words);
  };
  const auto refused = reload_with("no_auth_user", "max_playload: 1\nno_auth_user");
  CHECK_MESSAGE(refused.has("unknown field \"max_playload\""), refused.text);
  const auto applied = reload_with("no_auth_user", "ping_max: 7\nno_auth_user");
  REQUIRE_MESSAGE(applied.exit_code == 0, applied.text);
  // The servers show the key, so they have read the new content through their mounts.
  const auto again = reload_with("ping_max: 7", "ping_max: 7");
  CHECK_MESSAGE(again.has("Nothing to do"), again.text);
  const auto undone = natsctl.run({"--verbose", "rollback", "--yes"});
  CHECK_MESSAGE(undone.exit_code == 0, undone.text);
  CHECK(undone.has("from 7 to 2"));
  CHECK(config_of(ContainerCluster::kNames.front()) == original);
  for (const auto& name : ContainerCluster::kNames)
    CHECK_FALSE(cluster.restarted(name));
}

}  // namespace

TEST_SUITE("containers: reload") {
  TEST_CASE("Docker: a mounted config is validated, replaced and restored") {
    reload_and_roll_back("docker");
  }

  TEST_CASE("Podman: a mounted config is validated, replaced and restored") {
    reload_and_roll_back("podman");
  }
}
