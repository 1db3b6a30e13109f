// SPDX-License-Identifier: Apache-2.0

// Two engines whose containers have the same names and ports. However the operator's surroundings
// turn to the twin, a run changes only the containers with which it began (I41).
#include "base/files.h"
#include "tests/support/at_each_step.h"
#include "tests/system/containers/container_cluster.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// The operator's socket is a symlink, as with Docker Desktop or Colima. The test and natsctl are in the
// network of `own`, which is made last.
struct TwinEngines {
  TwinEngines() {
    for (auto* cluster : {&twin, &own})
      cluster->engine().load(cluster->archive_of(support::new_server()));
    twin_before = state_of(twin);
    std::filesystem::create_symlink(own.engine().socket(), socket);
    own.natsctl.dir().file("docker/config.json", R"({"currentContext": "own"})");
    own.natsctl.dir().file("plan.yaml",
                           fmt::format(R"(apiVersion: natsctl/v1
kind: ClusterPlan
discover: {{ containers: [shop-a, shop-b, shop-c], socket: {0}/docker.sock }}
policy: {{ drain: {{ duration: 30s, grace: 1s }}, gates: {{ stable_for: 200ms, timeout: 90s }} }}
hooks: {{ after_node: ['printenv DOCKER_CONTEXT >>{0}/hooks'] }}
)",
                                       directory.string()));
  }

  static std::string state_of(containers::ContainerCluster& cluster) {
    auto& engine = cluster.engine();
    std::string state = engine.get("/containers/json?all=1").items().size() == 3 ? "" : "more ";
    for (const auto& name : containers::ContainerCluster::kNames) {
      auto container = engine.inspect(containers::ContainerCluster::container_of(name));
      auto mounts = container["Mounts"].items();  // Docker lists them in a random order
      std::ranges::sort(mounts, {}, [](const auto& mount) { return mount["Destination"].text(); });
      container.set("Mounts", mounts);
      state += container.dump() + base::read_or_empty(cluster.natsctl.dir() / (name + ".conf"));
    }
    return state + fmt::format("{}", fmt::join(engine.notes(), " "));
  }

  // Runs natsctl, and turns the socket and the CLI's context to the twin before each step.
  containers::Natsctl::CommandOutput run_while_turning(std::vector<std::string> words,
                                                       const std::string& more = ":") {
    words.insert(words.begin(), {support::in_build("natsctl"), "--state-dir", directory / "state"});
    const auto action =
        fmt::format(R"(cd {}; ln -sfn {} docker.sock; sed -i s/own/twin/ docker/config.json; {})",
                    directory.string(),
                    twin.engine().socket().string(),
                    more);
    words = support::at_each_step(directory, action, words);
    words.insert(words.begin(),
                 {"/usr/bin/env", "DOCKER_CONFIG=" + (directory / "docker").string()});
    return own.natsctl.run_other(words);
  }

  void check_version(const std::string& version) {
    for (const auto& name : containers::ContainerCluster::kNames)
      CHECK(own.version(name) == version);
    CHECK(state_of(twin) == twin_before);
  }

  containers::ContainerCluster twin{"docker", "SIGUSR2"};
  containers::ContainerCluster own{"docker", "SIGUSR2"};
  std::filesystem::path directory = own.natsctl.dir().path();
  std::filesystem::path socket = directory / "docker.sock";
  std::string twin_before;
};

}  // namespace

TEST_SUITE("containers: twin clusters") {
  TEST_CASE_FIXTURE(TwinEngines, "a run stays with its engine if the socket turns to its twin") {
    const auto& version = support::new_server().version;
    const auto image = containers::image_of(support::new_server());
    const auto paused = run_while_turning(
        {"upgrade", own.plan(), "--to", version, "--image", image, "--yes"},
        "[ ! -e hooks ] || " + support::in_build("natsctl") + " --state-dir state pause");
    REQUIRE_MESSAGE(paused.exit_code == 4, paused.text);
    CHECK(support::has_interrupted_steps(paused.text));
    CHECK(paused.has("Docker at " + own.engine().socket().string()));

    const auto resumed = run_while_turning({"resume"});
    CHECK_MESSAGE(resumed.exit_code == 0, resumed.text);
    CHECK(base::read_or_empty(directory / "hooks") == "own\nown\nown\n");
    check_version(version);

    const auto undone = run_while_turning({"rollback", "--yes"});
    CHECK_MESSAGE(undone.exit_code == 0, undone.text);
    check_version(support::old_server().version);
  }
}
