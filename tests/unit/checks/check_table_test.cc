// SPDX-License-Identifier: Apache-2.0
#include "checks/check_table.h"

#include "tests/support/eventually.h"
#include "tests/unit/checks/check_fixture.h"

#include <set>
#include <string>

#include <doctest/doctest.h>

TEST_SUITE("checks: table") {
  TEST_CASE("a healthy cluster has only notes, and is not changed") {
    CheckFixture before;
    before.cluster.serve();
    for (const auto& node : before.plan.nodes) {
      const auto config = CheckFixture::config_of(node);  // these servers report no JetStream
      before.dir.file(node.name + ".conf", config.substr(0, config.find("jetstream")));
      before.poller.add(node);
    }
    support::eventually("both answer", [&] {
      const auto now = before.poller.fetch();
      return now.find("A")->varz && now.find("B")->varz;
    });
    for (const auto& finding : before.findings())
      CHECK_MESSAGE(finding.severity == findings::Severity::note, findings::to_line(finding));
    // The running binary and the new one validate each config (-t).
    const auto running = before.host("A").state.running->binary.string();
    const auto next = before.plan.release.binary.string();
    CHECK(std::set<std::string>(before.calls->begin(), before.calls->end()) ==
          std::set<std::string>{
              "A run " + running, "B run " + running, "A run " + next, "B run " + next});
  }

  TEST_CASE("all findings are reported at once") {
    CheckFixture before;
    before.cluster.change("A", [](auto& a) { a.up = false; });
    before.cluster.change("B", [](auto& b) { b.cluster = "other"; });
    before.plan.release.version = "2.10.99";
    const auto found = before.findings();
    CHECK(support::finds(found, "server-unreachable", "A"));
    CHECK(support::finds(found, "wrong-server", "B"));
    CHECK(support::finds(found, "wrong-release"));
  }
}
