// SPDX-License-Identifier: Apache-2.0

// Problems of the next server start must be detected while the servers still run: config files that
// changed since they were loaded, and hosts that lack required resources.
#include "base/process.h"
#include "net/nats_connection.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"
#include "tests/system/faults/small_disk/small_disk.h"

#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/resource.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

TestbedOptions three_with_jetstream() {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.jetstream = true;
  options.accepted = {"no-rollback"};
  return options;
}

std::vector<std::string> urls_of(const Testbed& testbed) {
  std::vector<std::string> urls;
  for (const auto* node : {"A", "B", "D"})
    urls.push_back(fmt::format("nats://127.0.0.1:{}", testbed.client_port(node)));
  return urls;
}

// Returns the IDs and subjects of the problems that the command prints: "disruptive-config-change:listen".
// Checks that it is refused before any server is changed.
support::Ids refusals_of(const Testbed& testbed, const std::vector<std::string>& words) {
  const auto ids = testbed.server_ids();
  const auto result = testbed.natsctl(words);
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(testbed.server_ids() == ids);
  support::Ids found;
  for (const auto& finding : support::printed_findings(result.text)) {
    if (finding.severity != findings::Severity::note)
      found.insert(finding.id + ":" + finding.subject);
  }
  return found;
}

// Starts the servers with a stream that reserves 50 MB, and waits until `check` passes: the
// replicas of a new stream take a moment to become current.
void start_with_stream(const Testbed& testbed) {
  testbed.up();
  JetStreamClient client(urls_of(testbed));
  client.make_stream("ORDERS", 3, R"({"max_bytes":50000000})");
  REQUIRE(client.publish("ORDERS.1"));
  testbed.accept({"duplicate-messages"});
  support::eventually(
      "check passes",
      [&] { return testbed.natsctl({"check", testbed.plan()}).exit_code == 0; },
      std::chrono::seconds(60));
}

}  // namespace

TEST_SUITE("e2e: next start") {
  TEST_CASE("a relative store_dir is resolved in the server's working directory and is no change") {
    const Testbed testbed;
    const auto store = std::filesystem::relative(testbed.path("store"));
    support::ServerSettings settings{
        .release = Release::real("2.10"),
        .name = "A",
        .config = fmt::format("jetstream {{ store_dir: \"{}\" }}\n", store.string())};
    settings.monitored = true;
    const support::ServerProcess server(settings);
    const std::string plan = testbed.path("found.yaml");
    REQUIRE(
        testbed
            .natsctl(
                {"discover", fmt::format("http://127.0.0.1:{}", server.monitor_port()), "-o", plan})
            .exit_code == 0);
    const auto result = testbed.natsctl({"check", plan});
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK_FALSE(support::finds(result.text, "harmless-config-change", "jetstream.store_dir"));
  }

  TEST_CASE("a store on a nearly full disk is refused") {
    const Testbed testbed(three_with_jetstream());
    const auto disk = faults::SmallDisk::mount(testbed.path("jetstream/D"), 160UL * 1024 * 1024);
    if (!disk) return support::skip(disk.error().what);
    start_with_stream(testbed);
    // On a completely full disk, the server would disable JetStream at its next write.
    const auto filled =
        base::run_command({{"fallocate", "-l", "150M", testbed.path("jetstream/D/filler")}});
    REQUIRE((filled && filled->ok()));
    const auto found = refusals_of(testbed, {"upgrade", "--yes", testbed.plan()});
    CHECK(found.contains("disk-full:D"));
    CHECK(found.contains("storage-limit:D"));
  }
}
