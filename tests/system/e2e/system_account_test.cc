// SPDX-License-Identifier: Apache-2.0
#include "tests/support/findings.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

TestbedOptions without_http(const std::string& from, const std::string& to) {
  TestbedOptions options;
  options.from = Release::real(from);
  options.to = Release::real(to);
  options.monitored = false;
  options.users = e2e::two_accounts();
  options.plan =
      "system_auth: { user: sys, password_file: sys.password }\n"
      "probe: { rate: 50, subscribers: 2, max_gap: 30s }\n";
  return options;
}

}  // namespace

TEST_SUITE_BEGIN("e2e: system account");

TEST_CASE("slow: a cluster without any HTTP port is upgraded end to end, without a loss") {
  for (const auto& [from, to] : {std::pair("2.9", "2.10"), std::pair("2.10", "newest")}) {
    CAPTURE(from);
    const auto options = without_http(from, to);
    const Testbed testbed(options);
    testbed.file("sys.password", "sesame\n");
    testbed.up();
    const auto checked = testbed.natsctl({"check", testbed.plan()});
    CAPTURE(checked.text);
    CHECK(checked.exit_code == 0);
    const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    for (const auto& node : options.members) {
      CHECK(testbed.starts(node, options.to.version) == 1);
      CHECK(testbed.starts("C", options.to.version) == 0);  // its directory is removed
    }
    CHECK(testbed.natsctl({"report"}).has("handover subscribers lost 0"));
    CHECK_FALSE(result.has("sesame"));
    CHECK_FALSE(testbed.natsctl({"journal"}).has("sesame"));
  }
}

TEST_SUITE_END();
