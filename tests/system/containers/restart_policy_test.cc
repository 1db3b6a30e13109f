// SPDX-License-Identifier: Apache-2.0

// The engine restarts a server after a reload as it did before (I26).
#include "tests/support/eventually.h"
#include "tests/system/containers/engine_lab.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

void crash_after_reload(const std::string& type, const std::string& policy) {
  containers::EngineLab engine(type);
  engine.load(
      engine.archive_of(support::old_server(), containers::image_of(support::old_server())));
  containers::ContainerHost host(engine, policy, "SIGTERM");
  host.start_foreign();
  const auto running_id = [&] {
    return host.facts().running.value_or(platform::RunningServer()).id;
  };
  const auto id = running_id();
  const auto sent = host.executor->signal(platform::Signal::reload, id);
  REQUIRE_MESSAGE(sent, (sent ? "" : sent.error().what));
  support::eventually("the server has the signal", [&] {
    return host.executor->last_output(5).find("reload") != std::string::npos;
  });

  REQUIRE(id.pid != 0);
  ::kill(id.pid, SIGKILL);
  support::eventually("the engine starts the server again", [&] {
    const auto next = running_id();
    return next.pid != 0 && next != id;
  });
}

}  // namespace

TEST_SUITE("containers: restart policy") {
  TEST_CASE("Docker restarts a server that crashes after a reload") {
    crash_after_reload("docker", "unless-stopped");
  }

  TEST_CASE("Podman restarts a server that crashes after a reload") {
    crash_after_reload("podman", "always");
  }
}
