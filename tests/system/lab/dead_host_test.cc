// SPDX-License-Identifier: Apache-2.0
#include "base/clock.h"
#include "base/files.h"
#include "base/text.h"
#include "tests/support/eventually.h"
#include "tests/system/lab/cluster.h"

#include <filesystem>
#include <string>

#include <doctest/doctest.h>

namespace {

constexpr const char* kAllPorts = "22-32767";

// One ssh timeout of 10 s is unavoidable, but a second one is not.
constexpr double kTwoSshTimeouts = 20;

double seconds_taken_by(const auto& work) {
  const auto started = base::current_clock().now();
  work();
  return std::chrono::duration<double>(base::current_clock().now() - started).count();
}

bool has_logged_decision(const lab::Cluster& cluster) {
  const auto runs = std::filesystem::path(cluster.plan()).parent_path() / "state/runs";
  const auto log = std::filesystem::directory_iterator(runs)->path() / "natsctl.log";
  return base::read_or_empty(log).find("decision:") != std::string::npos;
}

}  // namespace

TEST_SUITE("exec: host failures") {
  TEST_CASE("a host that drops all packets costs each command only one timeout") {
    lab::Cluster cluster;
    cluster.write_plan(lab::Cluster::Traffic::of_the_test);
    const auto upgrade = cluster.start_natsctl({"upgrade", cluster.plan(), "--yes"});
    const auto host = "h" + std::to_string(cluster.wait_for_step("restart-node", 0, upgrade) + 1);
    cluster.hosts().block(host, kAllPorts);

    support::eventually(
        "the step fails", [&] { return has_logged_decision(cluster); }, std::chrono::minutes(5));
    lab::CommandOutput output;
    const auto summary = seconds_taken_by([&] { output = cluster.end_of(upgrade); });
    MESSAGE("summary: ", summary, " s");
    CHECK_MESSAGE(summary < kTwoSshTimeouts, output.text);
    CHECK(output.exit_code != 0);

    const auto ssh_config = (cluster.hosts().dir() / "ssh_config").string();
    for (const std::vector<std::string>& words :
         {std::vector<std::string>{"status", cluster.plan()},
          {"status", "--ssh", "h1,h2,h3", "--sudo", "--ssh-config", ssh_config}}) {
      const auto status = seconds_taken_by([&] { output = cluster.natsctl(words); });
      MESSAGE(base::join(words, " "), ": ", status, " s");
      CHECK_MESSAGE(status < kTwoSshTimeouts, output.text);
      CHECK_MESSAGE(output.exit_code == 3, output.text);
    }

    // It accesses the host at least three times.
    const auto abort = seconds_taken_by([&] { output = cluster.natsctl({"abort"}); });
    MESSAGE("abort: ", abort, " s");
    CHECK_MESSAGE(abort < kTwoSshTimeouts + 10, output.text);

    cluster.hosts().unblock(host, kAllPorts);
    output = cluster.natsctl({"resume"});
    CHECK_MESSAGE(output.has("aborted"), output.text);
    CHECK_FALSE_MESSAGE(output.has("cannot be reached"), output.text);
    for (std::size_t at = 0; at < cluster.size(); ++at)
      CHECK(cluster.version(at) != "");
  }
}
