// SPDX-License-Identifier: Apache-2.0
#include "base/json.h"
#include "base/text.h"
#include "tests/support/ended_with.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

// Returns the row of the table that begins with this plan.
std::string row_of_plan(const e2e::CommandOutput& result, const std::string& plan) {
  for (const auto& line : base::split(result.text, '\n')) {
    if (line.starts_with(plan + " ")) return line;
  }
  return {};
}

bool has_cell(const std::string& row, const std::string& text) {
  return row.contains("  " + text);
}

}  // namespace

TEST_SUITE("e2e: fleets") {
  TEST_CASE("status and check print a row for each plan, and exit with the worst code") {
    const e2e::Testbed healthy;
    const e2e::Testbed down;
    healthy.up();
    for (const auto* command : {"status", "check"}) {
      const auto result = healthy.natsctl({command, down.plan(), healthy.plan()});
      CAPTURE(result.text);
      CHECK(result.exit_code == 3);
      CHECK(has_cell(row_of_plan(result, healthy.plan()), healthy.version("A")));
      CHECK(has_cell(row_of_plan(result, healthy.plan()), "healthy"));
      CHECK(has_cell(row_of_plan(result, down.plan()), "A down"));
      CHECK(healthy.natsctl({command, healthy.before(), healthy.plan()}).exit_code == 0);
    }

    const auto result =
        healthy.natsctl({"status", healthy.plan(), "--output", "json", healthy.path("no.yaml")});
    const auto json = base::Json::parse(result.text);
    REQUIRE_MESSAGE(json, result.text);
    CHECK(result.exit_code == 2);
    const auto& clusters = (*json)["clusters"].items();
    REQUIRE(clusters.size() == 2);
    CHECK(clusters[0]["cluster"].text() == healthy.varz("A")["cluster"]["name"].text());
    CHECK(clusters[0]["exit_code"].integer() == 0);
    CHECK(clusters[1]["error"].text().contains("no.yaml"));
  }

  TEST_CASE("runs on two clusters of the same name share a state directory at the same time") {
    e2e::Testbed first;
    const e2e::Testbed second;
    first.up();
    second.up();
    const auto old_version = first.version("A");
    first.kill_at("suspend step_started B/restart-node");
    const auto suspended = first.start_natsctl({"upgrade", "--yes", first.plan()});
    suspended->wait_until_suspended();
    first.kill_at("");

    const auto same = first.natsctl({"upgrade", "--yes", first.plan()});
    CHECK_MESSAGE(support::ended_with(same, run::Reason::locked), same.text);
    const auto other = first.natsctl({"upgrade", "--yes", second.plan()});
    CHECK_MESSAGE(other.exit_code == 0, other.text);
    const auto status = first.natsctl({"status", first.plan(), second.plan()});
    CHECK_MESSAGE(has_cell(row_of_plan(status, first.plan()), "active upgrade"), status.text);
    CHECK_FALSE(has_cell(row_of_plan(status, second.plan()), "active upgrade"));
    // The newest run is that of the other cluster.
    const auto unnamed = first.natsctl({"rollback", "--yes"});
    CHECK_MESSAGE(support::ended_with(unnamed, run::Reason::usage_error), unnamed.text);

    suspended->signal(SIGCONT);
    CHECK(suspended->wait().exit_code == 0);
    for (const auto* node : {"A", "B"}) {
      CHECK(first.version(node) != old_version);
      CHECK(second.version(node) == first.version(node));
    }
  }
}
