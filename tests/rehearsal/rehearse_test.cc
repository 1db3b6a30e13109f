// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "exec/process.h"
#include "tests/project_paths.h"
#include "tests/rehearsal/jetstream_client.h"
#include "tests/rehearsal/testbed.h"

#include <doctest/doctest.h>

using rehearsal::JetStreamClient;
using rehearsal::Testbed;
using rehearsal::TestbedOptions;
using support::Release;

namespace {

// Returns the line of a CI file that runs natsctl.
std::string command_in(const std::string& file) {
  const auto text = base::read_file(support::in_project("examples/ci/" + file));
  REQUIRE(text);
  const auto at = text->find("natsctl rehearse nats/");
  REQUIRE(at != std::string::npos);
  return text->substr(at, text->find('\n', at) - at);
}

TestbedOptions three_servers_with_jetstream() {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.from = Release::real("2.10");
  options.to = Release::real("newest");
  options.jetstream = true;
  options.users = rehearsal::two_accounts("jetstream: enabled, ");
  options.gate_timeout = "60s";
  return options;
}

void fill(const Testbed& testbed) {
  JetStreamClient client(base::split(testbed.urls(), ','));
  client.make_stream("ORDERS", 3);
  client.make_stream("WORK", 3, R"({"retention":"workqueue"})");
  client.make_stream("SINGLE", 1);
  client.make_consumer("ORDERS", "READER");
  client.make_consumer("WORK", "WORKER");
  client.publish_many("ORDERS.1", 500, 200);
  client.publish_many("WORK.1", 100, 200);
}

}  // namespace

TEST_SUITE("rehearsal: rehearse") {
  TEST_CASE("the CI examples rehearse a cluster with JetStream without access to it") {
    const auto options = three_servers_with_jetstream();
    const auto dir = [&] {
      const Testbed testbed(options);
      testbed.up();
      fill(testbed);
      testbed.change_plan("policy: {",
                          "policy: { jetstream: { accept_offline: [SINGLE] }, "
                          "accept_rules: [raft-delete-range-possible],");
      testbed.change_plan("use: always", "use: never");
      const auto ids = testbed.server_ids();
      const auto taken =
          testbed.natsctl({"discover", testbed.plan(), "--snapshot", testbed.path("cluster.json")});
      CAPTURE(taken.text);
      REQUIRE(taken.exit_code == 0);
      CHECK(testbed.server_ids() == ids);
      auto kept = std::make_unique<support::TempDir>();
      std::filesystem::create_directories(*kept / "nats");
      std::filesystem::create_directories(*kept / "tmp");
      for (const auto* file : {"plan.yaml", "cluster.json"})
        std::filesystem::copy(testbed.path(file), *kept / "nats" / file);
      return kept;
    }();  // the cluster is gone now

    const auto snapshot = base::read_file(*dir / "nats/cluster.json");
    REQUIRE(snapshot);
    CHECK(snapshot->find("sesame") == std::string::npos);  // a password
    CHECK(command_in("github.yml") == command_in("gitlab.yml"));
    const auto result = exec::run_command(
        {.argv = {"env", "-C", *dir / "", "sh", "-c", command_in("github.yml")},
         .timeout = std::chrono::minutes(2),
         .environment = {{"PATH", support::in_build("") + ":" + ::getenv("PATH")},
                         {"NATS_SERVERS", options.from.binary.parent_path().parent_path()},
                         {"XDG_STATE_HOME", *dir / "state"},
                         {"GITHUB_STEP_SUMMARY", *dir / "summary.md"},
                         {"TMPDIR", *dir / "tmp"}}});
    REQUIRE_MESSAGE(result, (result ? "" : result.error().what));
    CAPTURE(result->output);
    CHECK(result->status == 0);
    CHECK(result->output.find("not checked without access") != std::string::npos);
    CHECK(result->output.find("3 streams and 2 consumers") != std::string::npos);
    CHECK(result->output.find("nothing was lost, changed or repeated") != std::string::npos);
    CHECK(std::filesystem::is_empty(*dir / "tmp"));
    CHECK(std::filesystem::exists(*dir / "rehearsal.xml"));
    CHECK(std::filesystem::exists(*dir / "summary.md"));
  }
}
