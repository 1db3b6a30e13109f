// SPDX-License-Identifier: Apache-2.0
#include "checks/preflight.h"

#include "actions/action_table.h"
#include "tests/checks/check_fixture.h"
#include "tests/support/eventually.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_executor.h"
#include "tests/support/fake_jetstream.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using checks::Finding;
using checks::Severity;

struct PreflightFixture : CheckFixture {
  std::vector<Finding> findings() {
    std::vector<Finding> old;
    for (const auto& one : CheckFixture::findings())
      old.push_back(
          {one.subject,
           one.what,
           one.remedy,
           one.severity == findings::Severity::error ? Severity::error : Severity::warning,
           one.id});
    return old;
  }

  bool finds(const std::string& text) { return has(Severity::error, text); }

  bool warns(const std::string& text) { return has(Severity::warning, text); }

  bool has(Severity severity, const std::string& text) {
    for (const auto& finding : findings()) {
      if (finding.severity == severity && finding.sentence().find(text) != std::string::npos)
        return true;
    }
    std::string all;
    for (const auto& finding : findings())
      all += finding.sentence() + "\n";
    MESSAGE(all);
    return false;
  }
};

}  // namespace

TEST_SUITE("actions: preflight") {
  TEST_CASE("a healthy cluster has no findings and is not changed") {
    PreflightFixture before;
    std::string all;
    for (const auto& finding : before.findings()) {
      if (finding.severity != Severity::note) all += finding.sentence() + "\n";
    }
    CHECK(all == "");
    // The running binaries validate their configs (-t).
    const auto program = before.host("A").state.running->binary.string();
    CHECK(std::set<std::string>(before.calls->begin(), before.calls->end()) ==
          std::set<std::string>{"A run " + program, "B run " + program});
  }

  TEST_CASE("a rule finding has its ID and source, and a plan can accept it") {
    PreflightFixture before;
    before.host("B").outcome = {1, "b.conf:1:1: unknown field \"new\"\n"};
    CHECK(before.finds("rollback: 2.9.10 rejects the config: B: b.conf:1:1"));
    CHECK(before.finds("[conf-refused: nats-server -t of that release]"));
    before.plan.policy.accept_rules = {"conf-refused"};
    CHECK_FALSE(checks::any_error(before.findings()));
    before.host("B").fail["run"] = "no such program";
    CHECK(before.warns("cannot test its config with the running release 2.9.10: no such program"));
  }

  TEST_CASE("rules depend on a server's JetStream, and missing data counts as the worst case") {
    PreflightFixture before;
    before.plan.release.version = "2.15.1";
    nats::Jsz jsz;
    jsz.account_details = {{.name = "APP", .stream_detail = {{.name = "COPY"}}}};
    auto& copy = jsz.account_details[0].stream_detail[0].config;
    copy.num_replicas = 3;
    copy.mirror = base::Json::object({{"name", "ORDERS"}});
    for (const auto* node : {"A", "B"})
      before.cluster.change(node, [&](auto& server) { server.jsz = jsz; });
    CHECK(before.finds("create them: APP > COPY (a mirror, R3)"));
    before.cluster.change("B", [&](auto& server) { server.jsz->disabled = true; });
    CHECK(before.finds("create them: unknown: no data from /jsz"));
  }

  TEST_CASE("a playbook without a release change requires the running release") {
    PreflightFixture before;
    const auto errors = [&](playbook::ReleaseChange release) {
      std::string text;
      const auto now = before.cluster.snapshot(before.clock.now());
      for (const auto& finding : checks::check_release_change(release, before.plan, now))
        text += (finding.severity == Severity::error ? "error: " : "") + finding.sentence() + "\n";
      return text;
    };
    using playbook::ReleaseChange;
    CHECK(errors(ReleaseChange::any) == "");
    CHECK(errors(ReleaseChange::none)
              .starts_with("error: A, B: running release 2.9.10, expected 2.10.27"));
    CHECK(errors(ReleaseChange::downgrade).find("supports only downgrades") != std::string::npos);
    before.plan.release.version = "2.9.9";
    CHECK(errors(ReleaseChange::downgrade) == "");
    CHECK(errors(ReleaseChange::any).find("--playbook downgrade") != std::string::npos);
    before.plan.release.version = "2.9.10";
    CHECK(errors(ReleaseChange::none) == "");
  }

  TEST_CASE("on_failure: rollback requires that a rollback is possible") {
    PreflightFixture before;
    for (const auto* node : {"A", "B"})
      before.cluster.change(node, [](auto& server) { server.jsz.emplace(); });
    CHECK(before.warns("rollback: 2.9.10 cannot read the store that 2.10.27 writes"));
    before.plan.policy.on_failure = plan::OnFailure::rollback;
    CHECK(before.finds("rollback: 2.9.10 cannot read the store that 2.10.27 writes"));
  }

  TEST_CASE("a server's last output shows whether it opened its store") {
    const std::string before =
        "[41] 2026/12/21 21:21:36.1 [INF] Initiating JetStream Shutdown...\n"
        "[41] 2026/12/21 21:21:36.2 [INF] Server Exiting..\n";
    const std::string early = "2026/12/21 21:21:43 error opening file: open /logs/nats.log\n";
    const std::string late =
        "[52] 2026/12/21 21:21:43.1 [INF] Starting JetStream\n"
        "[52] 2026/12/21 21:21:43.2 [FTL] Can't start JetStream\n";
    CHECK(checks::exited_before_opening_store(early, 41));
    CHECK(checks::exited_before_opening_store(before + early, 41));
    // Unknown PID: the output may be from another process.
    CHECK_FALSE(checks::exited_before_opening_store(before + early, 0));
    CHECK_FALSE(checks::exited_before_opening_store(before + late, 41));
    CHECK_FALSE(checks::exited_before_opening_store(before, 41));  // missing output proves nothing
    CHECK_FALSE(checks::exited_before_opening_store("", 41));
    CHECK_FALSE(checks::exited_before_opening_store("panic: runtime error\n", 41));
  }

  TEST_CASE("an upgrade prints every warning and keeps it in the report") {
    PreflightFixture before;
    before.cluster.serve();
    before.plan.temp_node->use = plan::TempNode::Use::never;
    before.plan.policy.drain = {.duration = 30s, .grace = 1s};
    cluster::Poller poller(before.clock);
    for (const auto& node : before.plan.nodes)
      poller.add(node);
    support::eventually("both answer", [&] {
      const auto now = poller.poll_now();
      return now.find("A")->varz && now.find("B")->varz;
    });
    const playbook::Step step{.id = "cluster/preflight", .action = "preflight", .node = {}};
    const cluster::Baseline nothing;
    std::string notes;
    actions::Context context{.plan = before.plan,
                             .step = step,
                             .before = nothing,
                             .executors = before.executors,
                             .poller = poller,
                             .clock = before.clock,
                             .stop = {},
                             .run_id = {},
                             .temp_node_expected = false,
                             .report_progress = [](const std::string&) {},
                             .add_note = [&](const auto& sentence) { notes += sentence + "\n"; }};
    const auto done = actions::find_action("preflight")->apply(context);
    CHECK_MESSAGE(done, done.error().what);
    CHECK(notes.find("A: The server's lame duck mode") != std::string::npos);
    CHECK(notes.find("B: The server's lame duck mode") != std::string::npos);
  }

  TEST_CASE("a node that is visible only through the system account is reported once") {
    PreflightFixture before;
    before.plan.nodes[0].monitor = {};
    before.cluster.change("A", [](auto& a) { a.up = false; });
    CHECK(before.finds("A: no monitoring data: "));
  }

  TEST_CASE("a generated cluster name causes a warning") {
    PreflightFixture before;
    CHECK_FALSE(before.warns("cluster.name is not set"));
    for (const auto* node : {"A", "B"})
      before.cluster.change(node, [](auto& server) { server.cluster = "nJ8GUjxW33OFK3ZuuJkVCY"; });
    CHECK(before.warns("cluster.name is not set"));
  }

  TEST_CASE("all findings are reported at once") {
    PreflightFixture before;
    before.cluster.change("A", [](auto& a) { a.up = false; });
    before.cluster.change("B", [](auto& b) { b.cluster = "other"; });
    before.plan.release.version = "2.10.99";
    CHECK(before.finds("A: no response from its monitoring"));
    CHECK(before.finds("B: cluster name is 'other', expected 'demo'"));
    CHECK(support::finds(before.CheckFixture::findings(), "wrong-release"));
  }

  TEST_CASE("JetStream downtime and data loss are reported before any change") {
    PreflightFixture before;
    support::FakeJetStream jetstream;
    jetstream.servers = jetstream.peers = {"A", "B"};
    jetstream.streams = {{.name = "SINGLE", .copies = {"B"}, .leader = "B", .replicas = 1}};
    jetstream.show(before.cluster);
    CHECK(before.finds("B: stream APP > SINGLE has its only replica there"));
    CHECK(before.finds("policy.jetstream.accept_offline: [APP/SINGLE]"));
    before.plan.policy.jetstream.accept_offline = {"SINGLE"};
    before.plan.policy.jetstream.accept_api_offline = true;
    CHECK_FALSE(checks::any_error(before.findings()));
    jetstream.streams[0].leader.clear();
    jetstream.show(before.cluster);
    CHECK(before.finds("stream APP > SINGLE has no leader"));
    jetstream.streams.clear();
    for (int i = 0; i < 40; ++i) {
      const auto name = "KV_" + std::to_string(i);
      jetstream.streams.push_back({.name = name, .copies = {"B"}, .leader = "B", .replicas = 1});
    }
    jetstream.show(before.cluster);
    CHECK(before.finds("B: and 35 more like these (one pattern can accept all: ACCOUNT/*, or *)"));
  }

  TEST_CASE("a server whose JetStream state is unknown is an error") {
    PreflightFixture before;
    support::FakeJetStream jetstream;
    jetstream.servers = jetstream.peers = {"A", "B"};
    jetstream.streams.clear();
    jetstream.show(before.cluster);
    before.plan.policy.jetstream.accept_api_offline = true;
    auto now = before.cluster.snapshot(before.clock.now());
    CHECK_FALSE(checks::any_error(before.findings()));
    now.nodes.at("B").jetstream.reset();
    CHECK(checks::any_error(before.findings()));
  }

  TEST_CASE("conditions that would block a gate are reported before the run") {
    PreflightFixture before;
    support::FakeJetStream jetstream;
    jetstream.servers = jetstream.peers = {"A", "B"};
    jetstream.streams = {{.name = "PAIR", .copies = {"A", "B"}, .replicas = 2}};
    jetstream.show(before.cluster);
    before.plan.policy.jetstream.accept_offline = {"*"};
    CHECK(before.finds("the JetStream meta group has only two servers"));
    before.plan.policy.jetstream.accept_api_offline = true;
    CHECK_FALSE(checks::any_error(before.findings()));

    jetstream.streams[0].ends_at["B"] = 40;
    jetstream.show(before.cluster);
    CHECK(before.warns(
        "B: stream APP > PAIR ends at sequence 40, but its leader A was at 100 before"));

    before.cluster.change("A", [](auto& a) { a.clients = {"one", "two"}; });
    before.cluster.change("B", [](auto& b) { b.max_connections = 1; });
    CHECK(before.warns("A: available connections: B (1)"));
  }

  TEST_CASE("JetStream servers missing from the plan are reported without follow-up findings") {
    PreflightFixture before;
    support::FakeJetStream jetstream;
    jetstream.servers = {"A", "B"};
    jetstream.peers = {"A", "B", "E"};
    jetstream.streams = {{.copies = {"A", "B", "E"}, .leader = "E"}};
    jetstream.show(before.cluster);
    CHECK(before.finds("the JetStream meta group has servers that are not in the plan: E"));
    CHECK_FALSE(before.finds("has no leader"));
    jetstream.meta_leader = "E";
    jetstream.show(before.cluster);
    CHECK(before.finds("the JetStream meta group has servers that are not in the plan: E"));
  }

  TEST_CASE("a server that is down is one finding, not one of each other server's routes too") {
    PreflightFixture before;
    before.cluster.change("A", [](auto& a) { a.up = false; });
    CHECK(before.finds("A: no response from its monitoring"));
    CHECK_FALSE(before.finds("B: routes to"));
  }

  TEST_CASE("an unhealthy cluster yields findings") {
    PreflightFixture before;
    before.cluster.change("B", [](auto& b) { b.cut_off = {"A"}; });
    CHECK(before.finds("B: routes to none, expected routes to A"));
    before.cluster.change("B", [](auto& b) { b.healthy = false; });
    CHECK(before.finds("B: healthz unavailable"));
    CHECK(before.finds("the server is starting or in lame duck mode"));
    before.cluster.change("B", [](auto& b) { b.name = "A"; });
    CHECK(before.finds("B: duplicate server_name 'A', also used by A"));
    before.cluster.change("B", [](auto& b) { b.id = "A-1"; });
    CHECK(before.finds("B: same server as node A"));
    before.cluster.change("A", [](auto& a) { a.advertises = false; });
    CHECK(before.finds("no_advertise"));
  }

  TEST_CASE("the temporary node cannot help if servers do not advertise") {
    PreflightFixture before;
    for (const auto* node : {"A", "B"})
      before.cluster.change(node, [](auto& server) { server.advertises = false; });
    CHECK(before.warns("C is not used, because clients cannot find it"));
    CHECK_FALSE(checks::any_error(before.findings()));
    before.plan.temp_node->use = plan::TempNode::Use::always;
    CHECK(before.finds("A: does not advertise other servers"));
  }
}
