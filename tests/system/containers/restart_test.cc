// SPDX-License-Identifier: Apache-2.0

// Restarts of a container in which the engine, the server or the script does not play along.
#include "platform/platform.h"
#include "tests/system/containers/engine_lab.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

// A server that the engine always restarts, with the new release activated.
struct ActivatedContainer {
  explicit ActivatedContainer(containers::EngineLab& engine) : host(engine, "always", "SIGTERM") {
    host.start_foreign();
    old = host.facts().running->id;
    REQUIRE(host.executor->adopt(support::old_server().version));
    REQUIRE(host.executor->stage(host.to_stage(support::new_server())));
    REQUIRE(host.executor->activate(support::new_server().version));
  }

  void restart(base::nanoseconds stop_timeout) {
    const auto taken = host.executor->restart({.server = old, .stop_timeout = stop_timeout});
    REQUIRE_MESSAGE(taken, (taken ? "" : taken.error().what));
  }

  void check_runs_only(const support::Release& release) {
    host.until_listening();
    CHECK(host.facts().running->image.ends_with(release.version));
    CHECK(host.engine.get("/containers/json").items().size() == 1);
    CHECK(host.engine.inspect("nats-a")["HostConfig"]["RestartPolicy"]["Name"].text() == "always");
  }

  containers::ContainerHost host;
  base::ProcessId old;
};

void with_each_engine(void (*test)(ActivatedContainer&)) {
  for (const std::string type : {"docker", "podman"}) {
    CAPTURE(type);
    containers::EngineLab engine(type);
    for (const auto& server : {support::old_server(), support::new_server()})
      engine.load(engine.archive_of(server, containers::image_of(server)));
    ActivatedContainer container(engine);
    test(container);
  }
}

}  // namespace

TEST_SUITE("exec: restart of a container") {
  TEST_CASE("the restart policy does not keep the old release running") {
    with_each_engine([](ActivatedContainer& container) {
      container.restart(std::chrono::minutes(1));
      CHECK(container.host.executor->start({}));
      container.check_runs_only(support::new_server());
    });
  }

  TEST_CASE("the new container joins both networks of the old one") {
    with_each_engine([](ActivatedContainer& container) {
      using base::Json;
      auto& engine = container.host.engine;
      for (const auto* network : {"front", "back"})
        engine.post("/networks/create", Json::object({{"Name", network}}));
      engine.post("/containers/create?name=two",
                  Json::object({{"Image", containers::image_of(support::old_server())},
                                {"HostConfig", Json::object({{"NetworkMode", "front"}})}}));
      auto node = container.host.node;
      node.executor = engine.container("two", container.host.temp_dir / "two");
      REQUIRE(platform::make_engine(node.executor)
                  ->request({.method = "POST",
                             .path = "/networks/back/connect",
                             .body = R"({"Container":"two"})"}));
      engine.post("/containers/two/start");
      const auto executor = platform::make_executor(node);
      const auto old = executor->facts()->running;
      REQUIRE(old);
      REQUIRE(executor->adopt(support::old_server().version));
      REQUIRE(executor->stage(container.host.to_stage(support::new_server())));
      REQUIRE(executor->activate(support::new_server().version));
      const auto taken =
          executor->restart({old->id, platform::Signal::interrupt, std::chrono::minutes(1)});
      REQUIRE_MESSAGE(taken, (taken ? "" : taken.error().what));
      CHECK(executor->start({}));
      CHECK(executor->facts()->running->image.ends_with(support::new_server().version));
      CHECK(engine.inspect("two")["NetworkSettings"]["Networks"].fields().size() == 2);
    });
  }

  TEST_CASE("a server that does not exit in time is killed") {
    with_each_engine([](ActivatedContainer& container) {
      ::kill(container.old.pid, SIGSTOP);
      container.restart(std::chrono::seconds(1));
      CHECK(container.host.executor->start({}));
      container.check_runs_only(support::new_server());
    });
  }

  TEST_CASE("the old container is restarted if the new one was pruned during the drain") {
    with_each_engine([](ActivatedContainer& container) {
      ::kill(container.old.pid, SIGSTOP);
      container.restart(std::chrono::minutes(1));
      CHECK(container.host.facts().is_restarting);
      container.host.engine.remove("nats-a.natsctl-new");
      ::kill(container.old.pid, SIGCONT);
      CHECK_FALSE(container.host.executor->start({}));
      container.check_runs_only(support::old_server());
    });
  }

  TEST_CASE("another operator completes a container swap that was interrupted between renames") {
    with_each_engine([](ActivatedContainer& container) {
      auto& host = container.host;
      host.stop_foreign();
      host.engine.post("/containers/nats-a/rename?name=nats-a.natsctl-previous");
      host.node.executor.dir += "-of-another-operator";
      host.again();
      CHECK_FALSE(host.facts().running);
      CHECK(host.executor->start({}));
      container.check_runs_only(support::new_server());
      host.executor->end_change();
      CHECK(host.engine.get("/containers/json?all=1").items().size() == 1);
      CHECK(host.engine.notes().empty());
    });
  }
}
