// SPDX-License-Identifier: Apache-2.0
#include "checks/preflight.h"
#include "tests/support/jetstream_fixture.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

using StoreFixture = jetstream_fixture::JetStreamFixture;

// Returns the findings for A if these directories are mounted from volumes.
std::string store_findings(StoreFixture& fixture,
                           std::optional<std::vector<std::string>> persistent_directories,
                           const std::string& config = "jetstream { store_dir: /data }") {
  platform::Facts facts;
  facts.persistent_directories = std::move(persistent_directories);
  std::string text;
  for (const auto& finding : checks::check_store(fixture.plan,
                                                 *fixture.plan.find("A"),
                                                 facts,
                                                 support::server_config(config),
                                                 fixture.now()))
    text += (finding.severity == checks::Severity::error ? "error " : "warning ") + finding.what;
  return text;
}

using Directories = std::vector<std::string>;

}  // namespace

TEST_SUITE("actions: JetStream's store in a container") {
  TEST_CASE("a store outside any volume is reported, as an error if it has the only replica") {
    StoreFixture fixture;
    CHECK(store_findings(fixture, Directories{"/etc/nats"})
              .starts_with("warning its JetStream store /data is not on a volume"));
    fixture.stream().copies = {"A"};
    fixture.stream().replicas = 1;
    fixture.show();
    CHECK(store_findings(fixture, Directories{"/database"})
              .ends_with("stream without another replica: APP/ORDERS"));
    CHECK(store_findings(fixture, Directories{}).starts_with("error"));
    fixture.plan.policy.jetstream.accept_loss = {"APP/ORDERS"};
    CHECK(store_findings(fixture, Directories{}).starts_with("warning"));
  }

  TEST_CASE("no store finding with a volume, without a container or without JetStream") {
    StoreFixture fixture;
    CHECK(store_findings(fixture, Directories{"/data"}) == "");
    CHECK(store_findings(fixture, Directories{"/data"}, "jetstream { store_dir: /data/js }") == "");
    CHECK(store_findings(fixture, std::nullopt) == "");
    CHECK(store_findings(fixture, Directories{}, "port: 4222") == "");
    CHECK(store_findings(fixture, Directories{}, "jetstream: disabled") == "");
    CHECK(
        store_findings(fixture, Directories{}, "jetstream: enabled").find("/tmp/nats/jetstream") !=
        std::string::npos);
  }
}
