// SPDX-License-Identifier: Apache-2.0

// The engine restarts a server after an upgrade or a reload as it did before (I26).
#include "tests/system/containers/engine_lab.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

void check_engine_still_works(const std::string& type, const std::string& policy) {
  containers::EngineLab engine(type);
  for (const auto& server : {support::old_server(), support::new_server()})
    engine.load(engine.archive_of(server, containers::image_of(server)));
  containers::ContainerHost host(engine, policy, "SIGTERM");
  const auto crash = [](const base::ProcessId& id) {
    REQUIRE(id.pid > 0);
    ::kill(id.pid, SIGKILL);
  };
  const auto restart = [&](const auto&) {
    engine.post("/containers/" + host.node.executor.container + "/restart");
  };
  const auto reboot = [&](const auto&) { engine.reboot(); };
  support::check_owner_still_works(host,
                                   {{"crash", crash}, {"restart", restart}, {"reboot", reboot}});
  CHECK(engine.get("/containers/json?all=1").items().size() == 1);
}

}  // namespace

TEST_SUITE("containers: restart policy") {
  TEST_CASE("Docker brings back the new release after a crash, a restart and a reboot") {
    check_engine_still_works("docker", "unless-stopped");
  }

  TEST_CASE("Podman brings back the new release after a crash, a restart and a reboot") {
    check_engine_still_works("podman", "always");
  }
}
