// SPDX-License-Identifier: Apache-2.0
#include "checks/next_start.h"

#include "platform/host/unit_binary.h"
#include "tests/support/fake_executor.h"

#include <doctest/doctest.h>

namespace {

// One server that has been upgraded to 2.14.5.
struct UpgradedServer {
  UpgradedServer() {
    plan.release = {.version = "2.14.5", .image = "nats:2.14.5"};
    plan.nodes = {{.name = "A"}};
    auto owned =
        std::make_unique<support::FakeExecutor>("A", std::make_shared<std::vector<std::string>>());
    executor = owned.get();
    executors["A"] = std::move(owned);
  }

  std::string find_problem() {
    const auto verified = checks::verify_next_start(plan, executors);
    return verified ? "" : verified.error().what;
  }

  plan::Plan plan;
  platform::Executors executors;
  support::FakeExecutor* executor = nullptr;
};

}  // namespace

TEST_SUITE("checks: the next start") {
  TEST_CASE_FIXTURE(UpgradedServer, "a unit whose old binary was put back fails the verification") {
    platform::UnitBinary binary{.path = "/usr/bin/nats-server", .running_version = "2.14.5"};
    SUBCASE("its own binary") {}
    SUBCASE("a shared binary") {
      binary.other_units = {"other.service"};
    }
    const auto install = [&](const std::string& version) {
      binary.installed_version = version;
      executor->release_findings = audit_unit_binary(binary, plan.nodes[0], plan.release);
    };
    install("2.14.5");
    CHECK(find_problem() == std::string());
    install("2.12.15");
    CHECK(find_problem().contains("replaced with 2.12.15"));
  }

  TEST_CASE_FIXTURE(UpgradedServer, "a Pod template that was reverted fails the verification") {
    plan.nodes[0].executor.type = "kubernetes";
    plan.nodes[0].executor.pod = "nats-0";
    executor->state.running.emplace().image = "mirror.example/nats:2.14.5";  // by a webhook
    executor->state.next_image = "nats:2.14.5";
    CHECK(find_problem() == std::string());
    executor->state.next_image = "nats:2.12.15";
    CHECK(find_problem().contains("nats:2.12.15"));
  }
}
