// SPDX-License-Identifier: Apache-2.0
#include "base/digest.h"
#include "platform/platform.h"
#include "tests/system/containers/engine_lab.h"

#include <atomic>
#include <csignal>
#include <thread>

#include <doctest/doctest.h>

namespace {

using containers::EngineAccess;

// All contract tests share one engine, since starting it takes longer than most of them.
void check_contract(const std::string& type, EngineAccess access = EngineAccess::socket) {
  containers::EngineLab engine(type, access);
  for (const auto& server : {support::old_server(), support::new_server()})
    engine.load(engine.archive_of(server, containers::image_of(server)));
  for (const auto& test : support::executor_contract()) {
    INFO(std::string(test.sentence));
    containers::ContainerHost host(engine);
    test.holds(host);
  }
}

// Containers keep running during the restart: Docker's with live-restore, Podman's always.
void a_restart_is_waited_for(const std::string& type, EngineAccess access = EngineAccess::socket) {
  containers::EngineLab engine(type, access);
  engine.load(
      engine.archive_of(support::old_server(), containers::image_of(support::old_server())));
  containers::ContainerHost host(engine);
  host.start_foreign();
  const auto found = host.facts().running;
  REQUIRE(found);
  std::atomic<bool> over = false;
  std::string error;
  std::thread restart([&] {
    try {
      engine.restart();
    } catch (const std::exception& failed) {
      error = failed.what();
    }
    over = true;
  });
  int polls = 0;
  while (!over) {
    const auto facts = host.executor->facts();
    if (!facts && facts.error().code == base::ErrorCode::timeout)
      continue;  // interrupted during a response
    CHECK_MESSAGE((facts && facts->running && facts->running->id == found->id),
                  (facts ? "it is another server" : facts.error().what));
    ++polls;
  }
  restart.join();
  REQUIRE(error == "");
  CHECK(polls > 0);
  CHECK(host.facts().running->id == found->id);
}

// The engine gives a copied file the date from the archive, here 1970.
void a_copied_file_has_no_known_time(const std::string& type) {
  containers::EngineLab engine(type);
  engine.load(
      engine.archive_of(support::old_server(), containers::image_of(support::old_server())));
  containers::ContainerHost host(engine);
  host.start_foreign();
  CHECK(host.executor->change_time("/bin/nats-server"));
  CHECK(host.executor->change_time("/users.conf").error().code == base::ErrorCode::not_found);
  engine.put_file(host.node.executor.container, "/users.conf", "authorization { token: new }\n");
  const auto time = host.executor->change_time("/users.conf");
  REQUIRE_FALSE(time);
  CHECK(time.error().code != base::ErrorCode::not_found);
}

void check_exits(const std::string& type) {
  containers::EngineLab engine(type);
  engine.load(
      engine.archive_of(support::old_server(), containers::image_of(support::old_server())));
  containers::ContainerHost host(engine, "always", "SIGTERM");
  host.start_foreign();
  const auto path = "/containers/" + host.node.executor.container;
  std::vector<std::pair<base::ProcessId, std::string>> exits;
  const auto expect = [&](const std::string& request, int signal, const std::string& expected) {
    INFO(request, signal);
    host.until_listening();
    const auto id = host.facts().running->id;
    if (request.empty()) {
      ::kill(id.pid, signal);
    } else {
      engine.post(path + request);
    }
    host.until_gone(id);
    CHECK(describe(*host.executor->find_exit(id)) == expected);
    exits.emplace_back(id, expected);
  };
  const std::string stopped = "was shut down";
  expect("/restart", 0, stopped);
  expect("", SIGKILL, "crashed (SIGKILL)");
  expect("", SIGTERM, stopped);
  // Podman 4.3 may append the first line of a trace to the previous line.
  if (type == "docker") expect("", SIGSEGV, "crashed (SIGSEGV)");
  expect("/stop?t=10", 0, stopped);
  CHECK(describe(*host.executor->find_exit({})) == stopped);
  host.again();
  for (const auto& [id, expected] : exits)
    CHECK(describe(*host.executor->find_exit(id)) == expected);
}

}  // namespace

TEST_SUITE("exec: containers") {
  TEST_CASE("a Docker container meets the executor contract") {
    check_contract("docker");
  }

  TEST_CASE("a Podman container meets the executor contract") {
    check_contract("podman");
  }

  TEST_CASE("a Docker container behind ssh meets the executor contract") {
    check_contract("docker", EngineAccess::ssh);
  }

  TEST_CASE("a file that was copied into a container is not assumed to be unchanged") {
    a_copied_file_has_no_known_time("docker");
    a_copied_file_has_no_known_time("podman");
  }

  TEST_CASE("a binary that was replaced inside a container is not copied to the local host") {
    const auto& server = support::old_server();
    for (const auto* type : {"docker", "podman"}) {
      containers::EngineLab engine(type);
      engine.load(engine.archive_of(server, containers::image_of(server)));
      containers::ContainerHost host(engine);
      host.start_foreign();
      engine.put_file(host.node.executor.container, "/bin/nats-server", "\177ELF, but forged");
      const auto copy = host.temp_dir / "copy";
      REQUIRE(platform::copy_server_binary(*host.executor, host.node, copy));
      CHECK(*base::sha256_of_file(copy) == *base::sha256_of_file(server.binary));
    }
  }

  TEST_CASE("the executor waits for a restart of Docker behind ssh") {
    a_restart_is_waited_for("docker", EngineAccess::ssh);
  }

  TEST_CASE("the executor waits for a restart of Docker") {
    a_restart_is_waited_for("docker");
  }

  TEST_CASE("the executor waits for a restart of Podman") {
    a_restart_is_waited_for("podman");
  }

  TEST_CASE("the Docker executor distinguishes a crash from a restart") {
    check_exits("docker");
  }

  TEST_CASE("the Podman executor distinguishes a crash from a restart") {
    check_exits("podman");
  }
}
