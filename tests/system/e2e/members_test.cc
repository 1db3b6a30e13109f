// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <regex>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using support::Release;

namespace {

// Removes the node from the plan.
void forget(const Testbed& testbed, const std::string& node) {
  std::string text;
  for (const auto& line : base::split(*base::read_file(testbed.plan()), '\n')) {
    if (!line.starts_with("  - { name: " + node + ",")) text += line + "\n";
  }
  testbed.file("plan.yaml", text);
}

std::string url_of(int monitor_port) {
  return fmt::format("http://127.0.0.1:{}", monitor_port);
}

}  // namespace

TEST_SUITE_BEGIN("e2e: members");

TEST_CASE("a server may have a colon in its name, and a URL may not have a password") {
  const Testbed testbed(e2e::quick());
  const std::regex name("(name|copy_from): ([AB])\\b");
  for (const auto* file : {"A.conf", "B.conf", "before.yaml"})
    testbed.file(file,
                 std::regex_replace(*base::read_file(testbed.path(file)), name, "$1: 'eu:$2'"));
  REQUIRE(testbed.natsctl({"up", testbed.before()}).exit_code == 0);
  const auto restarted = testbed.natsctl({"restart", "--yes", url_of(testbed.monitor_port("A"))});
  CHECK_MESSAGE((restarted.exit_code == 0 && restarted.has("eu:B")), restarted.text);

  const auto refused = testbed.natsctl(
      {"check", fmt::format("nats://u:sesame@127.0.0.1:{}", testbed.client_port("A"))});
  CHECK_MESSAGE((refused.exit_code == 2 && refused.has("NATS_PASSWORD")), refused.text);
  CHECK_FALSE(refused.has("sesame"));
}

TEST_CASE("a cluster behind gateways must be in the plan, or excluded as a whole") {
  auto options = e2e::quick();
  options.members = {"A", "B", "D"};
  options.clusters = {{"A", "east"}, {"B", "east"}, {"D", "west"}};
  options.users = e2e::two_accounts();
  const Testbed testbed(options);
  testbed.up();
  forget(testbed, "D");
  const auto checked = testbed.natsctl({"check", testbed.plan()});
  CAPTURE(checked.text);
  CHECK(checked.exit_code == 3);
  const auto at = checked.text.find("excluded_servers: [");
  REQUIRE(at != std::string::npos);
  const auto line = checked.text.substr(at, checked.text.find(']', at) + 1 - at);
  testbed.file("plan.yaml", *base::read_file(testbed.plan()) + line + "\n");
  const auto excluded = testbed.natsctl({"check", testbed.plan()});
  CHECK_MESSAGE(excluded.exit_code == 0, excluded.text);
}

TEST_CASE("discover finds servers without monitoring, and check reports them as not monitored") {
  support::ServerSettings settings{
      .release = Release::real("2.9"), .name = "n1", .clustered = true};
  settings.cluster_name = "demo";
  settings.monitored = true;
  const support::ServerProcess first(settings);
  settings.name = "n2";
  settings.monitored = false;
  settings.routes = {first.cluster_port()};
  const support::ServerProcess second(settings);
  first.wait_for_log("Route connection created");

  const Testbed testbed;
  const std::string plan = testbed.path("found.yaml");
  const auto found = testbed.natsctl({"discover", url_of(first.monitor_port()), "-o", plan});
  CAPTURE(found.text);
  CHECK(found.exit_code == 0);
  CHECK(base::read_file(plan)->find(fmt::format("client: 127.0.0.1:{}", second.port())) !=
        std::string::npos);
  const auto checked = testbed.natsctl({"check", plan});
  CAPTURE(checked.text);
  CHECK(checked.exit_code == 0);
  CHECK(support::finds(checked.text, "not-monitored"));
  CHECK_FALSE(checked.has("no credentials specified"));
}

TEST_SUITE_END();
