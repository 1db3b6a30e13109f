// SPDX-License-Identifier: Apache-2.0
#include "parity/test_target.h"

#include "base/files.h"
#include "base/text.h"
#include "findings/acceptances.h"
#include "net/socket.h"
#include "parity/operation.h"
#include "parity/test_stream.h"
#include "platform/host/test_processes.h"
#include "rules/catalog.h"
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>

namespace {

using support::Release;

// Real test servers. A fault is a change to the configs of those that run the target.
class EditedServers final : public platform::TestServers {
 public:
  EditedServers(const Release& running, const Release& target)
      : releases{running.version, target.version},
        servers_(platform::make_test_processes({}, "own", {running.binary}, {target.binary})) {}

  std::string host() const override { return servers_->host(); }

  base::Result<void> start(const std::vector<platform::TestServer>& servers) override {
    before_start(++starts);
    auto edited = servers;
    for (auto& server : edited) {
      if (!(server.runs_target || edits_all) || from.empty()) continue;
      REQUIRE(server.config.contains(from));
      server.config = base::replace_all(server.config, from, to);
    }
    return servers_->start(edited);
  }

  base::Result<base::Descriptor> dial(int port) override {
    last_port = port;
    if (!is_reachable) return base::Error(base::ErrorCode::refused, "forwarding is prohibited");
    return servers_->dial(port);
  }

  base::Result<std::vector<platform::TestServerExit>> stop() override { return servers_->stop(); }

  parity::Report test(const parity::Usage& usage) {
    return parity::test_target(*this, {releases, usage});
  }

  const platform::TestReleases releases;
  std::string from;
  std::string to;
  bool edits_all = false;  // also those that run the other version
  bool is_reachable = true;
  std::function<void(int)> before_start = [](int) {};  // gets the number of the start, from 1
  int starts = 0;
  std::atomic<int> last_port = 0;

 private:
  const std::unique_ptr<platform::TestServers> servers_;
};

std::string findings_text(const parity::Report& report, const platform::TestReleases& releases) {
  std::string text;
  for (const auto& finding : parity::findings_of(report, releases))
    text += to_line(finding) + "\n";
  return text;
}

parity::Usage everything() {
  return {.is_clustered = true,
          .has_jetstream = true,
          .has_websocket = true,
          .has_mqtt = true,
          .kinds = {{parity::json("{'retention':'workqueue','num_replicas':2}"),
                     parity::json("{'ack_policy':'explicit','durable_name':'C'}")}}};
}

}  // namespace

TEST_SUITE("parity: test of the target") {
  TEST_CASE("two builds of nats-broker give the same results, and are gone afterwards") {
    EditedServers servers(Release::broker(), Release::broker_next());
    for (const bool is_clustered : {false, true}) {
      const auto report = servers.test({.is_clustered = is_clustered, .has_websocket = true});
      CHECK(findings_text(report, servers.releases) == "");
      CHECK(report.compared >= 17);
      support::eventually("the ports are closed", [&] { return !servers.dial(servers.last_port); });
    }
  }

  TEST_CASE("a difference is a risk that names the operation and both results") {
    EditedServers servers(Release::broker(), Release::broker_next());
    servers.from = "to.$1.$3.$2";
    servers.to = "to.$1.$2.$3";
    const auto found = parity::findings_of(servers.test({.is_clustered = true}), servers.releases);
    REQUIRE(found.size() == 1);
    CHECK(findings::entry_for(found.front()) == "target-differs:mappings");
    CHECK(found.front().what.contains("on to.b.a"));
    CHECK(found.front().what.contains("on to.a.b"));
  }

  TEST_CASE("a difference counts only if new servers do not refute it") {
    EditedServers servers(Release::broker(), Release::broker_next());
    const auto break_mappings = [&] {
      servers.from = "to.$1.$3.$2";
      servers.to = "to.$1.$2.$3";
    };
    const auto break_permissions = [&] {
      servers.from = R"(deny: "*.open.secret")";
      servers.to = R"(deny: "*.open.other")";
    };
    std::vector<std::string> expected;
    SUBCASE("only the first servers have it") {
      servers.before_start = [&](int start) {
        start == 1 ? break_mappings() : servers.from.clear();
      };
    }
    SUBCASE("later servers have another one") {
      servers.before_start = [&](int start) {
        start == 1 ? break_mappings() : break_permissions();
      };
      expected = {"permissions"};
    }
    SUBCASE("later servers cannot start") {
      servers.before_start = [&](int start) {
        if (start == 1) return break_mappings();
        servers.from = "system_account: SYS";
        servers.to = "include missing.conf";
      };
      expected = {"mappings"};
    }
    SUBCASE("the operator has accepted it") {
      break_mappings();
      CHECK(parity::test_target(servers, {servers.releases, {}, {"mappings"}}).differences.size() ==
            1);
      CHECK(servers.starts == 1);
      return;
    }
    const auto report = servers.test({});
    CHECK(std::ranges::equal(report.differences, expected, {}, &parity::Difference::operation));
    CHECK(servers.starts > 1);
  }

  TEST_CASE("new servers run the operations for which the first ones gave no result") {
    EditedServers servers(Release::broker(), Release::broker_next());
    const auto healthy = servers.test({});
    REQUIRE(std::exchange(servers.starts, 0) == 1);

    servers.edits_all = true;
    servers.to = "user: somebody,";
    SUBCASE("one operation fails") {
      servers.from = "user: limited,";
    }
    SUBCASE("they never become ready") {
      servers.from = "user: device,";
    }
    servers.before_start = [&](int start) {
      if (start > 1) servers.from.clear();
    };
    const auto report = servers.test({});
    CHECK(findings_text(report, servers.releases) == "");
    CHECK(report.compared == healthy.compared);
    CHECK(servers.starts == 2);
  }

  TEST_CASE("the test gives up if new servers do not help") {
    EditedServers servers(Release::broker(), Release::broker_next());
    int expected_starts = 1;
    SUBCASE("they cannot be reached") {
      servers.is_reachable = false;
    }
    SUBCASE("an operation fails on all of them") {
      servers.edits_all = true;
      servers.from = "user: limited,";
      servers.to = "user: somebody,";
      expected_starts = 2;
    }
    const auto found = parity::findings_of(servers.test({}), servers.releases);
    REQUIRE(found.size() == 1);
    CHECK(found.front().id == "not-checked");
    CHECK(servers.starts == expected_starts);
  }

  TEST_CASE("a target that exits is a crash, unless it blames its host") {
    EditedServers servers(Release::broker(), Release::broker_next());
    servers.from = "system_account: SYS";
    SUBCASE("its own fault") {
      servers.to = "no_such_key: 1";
      CHECK(servers.test({}).crash.contains("no_such_key"));
    }
    SUBCASE("a missing file") {
      servers.to = "include missing.conf";
      const auto report = servers.test({});
      CHECK(report.obstacle.contains("missing.conf"));
      CHECK(findings::blocking(parity::findings_of(report, servers.releases), {}).empty());
    }
  }

  TEST_CASE("binaries from images are uploaded to the host") {
    const auto copy_of = [](const Release& release) {
      return platform::TestBinary{.fetch = [release](const std::filesystem::path& to) {
        return base::write_file(to, base::read_or_empty(release.binary));
      }};
    };
    const auto servers = platform::make_test_processes(
        {}, "own", copy_of(Release::broker()), copy_of(Release::broker_next()));
    const platform::TestReleases releases{Release::broker().version,
                                          Release::broker_next().version};
    const auto report = parity::test_target(*servers, {releases, {}});
    CHECK(findings_text(report, releases) == "");
    CHECK(report.compared >= 16);
  }

  TEST_CASE("servers that cannot be started are only a note") {
    EditedServers servers({"2.14.4", "/no/such/binary"}, Release::broker_next());
    const auto found = parity::findings_of(servers.test({}), servers.releases);
    REQUIRE(found.size() == 1);
    CHECK(found.front().id == "not-checked");
    CHECK(found.front().what.contains("/no/such/binary"));
  }

  TEST_CASE("real releases differ only as the catalog says") {
    EditedServers servers(Release::real("2.10"), Release::real("newest"));
    auto usage = everything();
    usage.is_clustered = false;
    usage.kinds[0].stream = parity::json("{'max_msgs_per_subject':100,'allow_direct':true}");
    const auto report = servers.test(usage);
    CHECK(findings_text(report, servers.releases) == "");
    CHECK(base::join(report.unsupported, ", ") == "");
  }

  TEST_CASE("a cluster of real servers supports every operation, and shows a fault in JetStream") {
    EditedServers servers(Release::real("newest"), Release::real("newest"));
    const auto report = servers.test(everything());
    CHECK(findings_text(report, servers.releases) == "");
    CHECK(base::join(report.unsupported, ", ") == "");

    servers.from = "max_file_store";
    servers.to = "limits { max_request_batch: 100 }, max_file_store";
    CHECK(findings_text(servers.test(everything()), servers.releases)
              .contains("409 Exceeded MaxRequestBatch"));
  }

  TEST_CASE("each intended change names an operation") {
    const auto operations = parity::operations_for(everything(), std::numeric_limits<int>::max());
    for (const auto& change : rules::catalog().intended_changes)
      CHECK_MESSAGE(std::ranges::contains(operations, change.operation, &parity::Operation::name),
                    change.operation);
  }
}
