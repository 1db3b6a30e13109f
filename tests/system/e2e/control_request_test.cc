// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

void check_as_before(const Testbed& testbed, const TestbedOptions& setup) {
  for (const auto& node : setup.members) {
    CAPTURE(node);
    CHECK(testbed.version(node) == setup.from.version);
    CHECK(testbed.varz(node)["routes"].integer() > 0);
    CHECK(testbed.starts(node, setup.to.version) <= 1);
    CHECK_FALSE(std::filesystem::exists(testbed.lease_of(node)));
  }
  CHECK_FALSE(testbed.answers("C"));
  CHECK_FALSE(std::filesystem::exists(testbed.path("state/C")));
}

}  // namespace

TEST_SUITE_BEGIN("e2e: control requests");

TEST_CASE("real servers are rolled back one at a time under traffic after a successful upgrade") {
  TestbedOptions setup;
  setup.from = Release::real("2.9");
  setup.to = Release::real("2.10");
  setup.plan = "probe: { rate: 50, subscribers: 2, max_gap: 30s }\n";
  Testbed testbed(setup);
  testbed.up();
  const auto there = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  REQUIRE_MESSAGE(there.exit_code == 0, there.text);
  const auto result = testbed.natsctl({"rollback", "--yes"});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::rolled_back));
  check_as_before(testbed, setup);
  CHECK(testbed.natsctl({"report"}).has("handover subscribers lost 0"));
  const auto page = testbed.path("report.html");
  const auto junit = testbed.path("report.xml");
  CHECK(testbed.natsctl({"report", "--html", page, "--junit", junit}).exit_code == 0);
  CHECK(std::filesystem::exists(page));
  CHECK(std::filesystem::exists(junit));
  const auto again = testbed.natsctl({"rollback", "--yes"});
  CHECK(again.exit_code == 2);
  CHECK(again.has("no upgraded nodes to roll back"));
}

TEST_SUITE_END();
