// SPDX-License-Identifier: Apache-2.0
#include "actions/action_table.h"
#include "actions/common/server.h"
#include "base/proc.h"
#include "cluster/snapshot_summary.h"
#include "gates/gate_waiter.h"
#include "net/listeners.h"
#include "platform/platform.h"
#include "probe/traffic_probe.h"
#include "rehearsal/local_cluster.h"
#include "release/complete_releases.h"
#include "tests/support/eventually.h"
#include "tests/support/fake_run.h"
#include "tests/support/make_baseline.h"
#include "tests/support/ports.h"
#include "tests/support/release_server.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <csignal>

#include <doctest/doctest.h>
#include <fmt/core.h>

using namespace std::chrono_literals;

namespace {

using actions::ActionStatus;

// A local cluster of real 2.9 servers, A and B, and a plan for 2.10 with a temporary node C.
struct UpgradeFixture {
  support::TempDir dir;
  plan::Plan plan;
  base::Clock* const clock = &base::current_clock();
  cluster::Poller poller{*clock};
  platform::Executors executors;
  cluster::Baseline before;
  std::stop_source stop;
  bool temp_expected = false;
  bool is_recovery = false;
  bool is_dispensable = true;  // whether the cluster can do without the step's server

  explicit UpgradeFixture(const support::Release& running = support::Release::real("2.9")) {
    plan.cluster = "demo";
    plan.policy.drain.duration = 30s;
    release(running);
    for (const auto* name : {"A", "B"})
      plan.nodes.push_back(node(name));
    plan.temp_node = plan::TempNode{};
    plan.temp_node->node = node("C");
    plan.temp_node->copy_from = "A";
    std::string routes;
    for (const auto& member : plan.nodes)
      routes += "\"nats://" + member.route.text() + "\", ";
    for (auto& member : plan.nodes) {
      member.config = dir.file(
          member.name + ".conf",
          fmt::format("server_name: {}\nlisten: \"{}\"\nhttp: \"{}\"\nlame_duck_duration: \"30s\"\n"
                      "lame_duck_grace_period: \"1s\"\ncluster {{ name: demo, listen: \"{}\", "
                      "routes: [ {} ] }}\n",
                      member.name,
                      member.client.text(),
                      member.monitor.text(),
                      member.route.text(),
                      routes));
    }
    for (const auto& member : plan.nodes)
      watch_and_reach(member);
    watch_and_reach(plan.temp_node->node);
  }

  ~UpgradeFixture() {
    for (auto& [name, executor] : executors) {
      const auto facts = executor->facts();
      if (facts && facts->running) ::kill(facts->running->id.pid, SIGKILL);
    }
  }

  plan::Node node(const std::string& name) const {
    plan::Node node;
    node.name = name;
    node.client = {"127.0.0.1", support::free_port()};
    node.route = {"127.0.0.1", support::free_port()};
    node.monitor = {"127.0.0.1", support::free_port()};
    node.executor.dir = dir / ("state/" + name);
    return node;
  }

  void watch_and_reach(const plan::Node& node) {
    poller.add(node);
    executors[node.name] = platform::make_executor(node);
  }

  void release(const support::Release& expected) {
    plan.release = {expected.version, expected.binary, ""};
  }

  rehearsal::LocalCluster local() {
    return {plan, executors, poller, *clock, stop.get_token(), [](const std::string&) {}};
  }

  base::Result<void> step(const std::string& action,
                          const std::string& name,
                          ActionStatus first = ActionStatus::no) {
    const playbook::Step step{.id = (is_recovery ? "recover/" : "") + name + "/" + action,
                              .action = action,
                              .node = name,
                              .args = {},
                              .gate = {}};
    support::FakeRun run{plan, step};
    actions::Context context{.plan = plan,
                             .step = step,
                             .before = before,
                             .executors = executors,
                             .poller = poller,
                             .clock = *clock,
                             .run = run,
                             .stop = stop.get_token(),
                             .run_id = "run-1",
                             .temp_node_expected = temp_expected,
                             .has_node_failed = is_recovery};
    if (!is_dispensable) run.safe_to_stop = base::Error(base::ErrorCode::timeout, "B is down");
    const auto* row = actions::find_action(action);
    const auto applied = TRY(row->probe(context));
    CAPTURE(step.id);
    CHECK(applied == first);
    TRY(support::error_of(row->apply(context)));
    if (step.type().changes() && action != "move-clients")
      CHECK(TRY(row->probe(context)) == ActionStatus::yes);
    return {};
  }

  bool gate(const std::vector<std::string>& conditions, const std::string& name) {
    playbook::Step step{.id = name, .action = {}, .node = name, .args = {}, .gate = {}};
    step.gate = playbook::Gate{"gate", conditions, 200ms, 20s};
    gates::GateWaiter waiter(*clock,
                             [this](const auto& freshness) { return poller.fetch(freshness); });
    const auto waited = waiter.wait({plan, step, before, temp_expected});
    INFO(waited.sentence(*step.gate));
    CHECK(waited.end == gates::GateResult::End::passed);
    return waited.end == gates::GateResult::End::passed;
  }
};

std::string reason(const base::Result<void>& result) {
  return result ? "" : result.error().what;
}

// Executes the complete upgrade step by step, with traffic that must not lose messages.
void check_upgrade(const support::Release& from, const support::Release& to) {
  UpgradeFixture site(from);
  auto local = site.local();
  CHECK(reason(rehearsal::up(local)) == "");
  auto settings = probe::probe_settings(site.plan, site.plan.clusters().front());
  settings.subscribers = 2;
  auto probe = probe::TrafficProbe::start(settings, *site.clock);
  REQUIRE(probe);
  site.release(to);
  site.before = support::make_baseline(site.plan, site.poller.fetch());
  CHECK(reason(site.step("preflight", "")) == "");
  CHECK(reason(site.step("stage-release", "")) == "");
  CHECK(reason(site.step("add-temp-node", "C")) == "");
  site.temp_expected = true;
  site.gate(
      {"temp-node-joined", "temp-node-advertised", "same-auth-config", "full-mesh", "healthz-ok"},
      "C");
  for (const auto* name : {"A", "B"}) {
    site.gate({"other-nodes-healthy", "full-mesh"}, name);
    site.before[name] = cluster::node_baseline(name, site.poller.fetch());
    CHECK(reason(site.step("move-clients", name)) == "");
    CHECK(reason(site.step("activate-release", name)) == "");
    CHECK(reason(site.step("restart-node", name)) == "");
    site.gate({"new-server-id", "on-target-version", "full-mesh", "healthz-ok"}, name);
  }
  site.temp_expected = false;
  CHECK(reason(site.step("remove-temp-node", "C")) == "");
  site.gate({"temp-node-removed", "on-target-version", "full-mesh", "healthz-ok"}, "C");
  CHECK(reason(site.step("verify", "")) == "");
  const auto result = (*probe)->finish();
  CAPTURE(result.to_json().dump());
  CHECK(result.handover.lost == 0);
  CHECK_FALSE(std::filesystem::exists(site.plan.temp_node->config_file()));
  probe->reset();
  CHECK(reason(rehearsal::down(local)) == "");
  CHECK_FALSE(net::listener_on(site.plan.nodes[0].client));
  CHECK_FALSE(std::filesystem::exists(site.plan.nodes[0].executor.dir));
}

}  // namespace

TEST_SUITE("actions: an upgrade of servers") {
  TEST_CASE("system: the actions upgrade a real cluster under traffic") {
    check_upgrade(support::Release::real("2.9"), support::Release::real("2.10"));
  }

  TEST_CASE("system: the actions upgrade a cluster of bundled brokers under traffic") {
    check_upgrade(support::Release::broker(), support::Release::broker_next());
  }

  TEST_CASE("a release that exits immediately is reported with its last output and reverted") {
    UpgradeFixture site;
    auto local = site.local();
    REQUIRE(reason(rehearsal::up(local)) == "");
    site.before = support::make_baseline(site.plan, site.poller.fetch());
    const auto broken = site.dir.file(
        "broken-server", "#!/bin/sh\n[ $1 = -t ] && exit\necho cannot do this >&2\nexit 3\n");
    std::filesystem::permissions(broken, std::filesystem::perms::owner_all);
    site.plan.release = {"9.9.9", broken, ""};
    CHECK(reason(site.step("stage-release", "")) == "");
    CHECK(reason(site.step("activate-release", "A")) == "");
    CHECK(reason(site.step("restart-node", "A")).find("cannot do this") != std::string::npos);
    site.is_recovery = true;
    CHECK(reason(site.step("revert-release", "A")) == "");
    CHECK(reason(site.step("restart-node", "A")) == "");
    site.gate({"new-server-id", "on-previous-version", "full-mesh", "healthz-ok"}, "A");
  }

  TEST_CASE("another binary of the same version does not count as staged") {
    UpgradeFixture site;
    // While the server's user is unknown, root leaves the comparison to the user nobody.
    std::filesystem::permissions(site.dir.path(), std::filesystem::perms(0755));
    auto& executor = *site.executors["A"];
    const auto& release = site.plan.release;
    REQUIRE(executor.stage({release.version, site.dir.file("faulty", "#!/bin/sh\n"), ""}));
    CHECK(reason(site.step("stage-release", "A", ActionStatus::no)) == "");
    CHECK(std::filesystem::file_size(*executor.binary_path(release.version)) ==
          std::filesystem::file_size(release.binary));
  }

  TEST_CASE("a manually started server is adopted, upgraded to a downloaded release and reverted") {
    const auto previous = support::Release::real("2.9");
    const auto next = support::Release::real("2.10");
    UpgradeFixture site(previous);
    support::ReleaseServer downloads;
    const auto& a = site.plan.nodes[0];
    support::ServerProcess theirs({.release = previous,
                                   .name = "A",
                                   .config = *site.executors["A"]->read_file(a.config),
                                   .port = a.client.port});
    support::eventually("A answers",
                        [&] { return site.poller.fetch().nodes["A"].varz.has_value(); });
    site.before = support::make_baseline(site.plan, site.poller.fetch());
    downloads.publish(next.version, release::this_platform().text(), next.binary);
    site.plan.release = {.version = next.version, .binary = {}, .sha256 = {}};
    site.plan.release.mirror = downloads.url();
    CHECK(release::complete_releases(site.plan, site.poller.fetch(), site.executors).empty());
    CHECK(reason(site.step("stage-release", "A")) == "");
    CHECK(site.executors["A"]->facts()->active_release == site.before["A"].version);
    CHECK(reason(site.step("move-clients", "A")) == "");
    CHECK(reason(site.step("activate-release", "A")) == "");
    CHECK(reason(site.step("restart-node", "A")) == "");
    site.gate({"new-server-id", "on-target-version"}, "A");
    site.is_recovery = true;
    CHECK(reason(site.step("revert-release", "A")) == "");
    CHECK(reason(site.step("restart-node", "A")) == "");
    site.gate({"on-previous-version"}, "A");
  }

  TEST_CASE("no signal is sent to a process that is not the node's server") {
    UpgradeFixture site;
    auto local = site.local();
    REQUIRE(reason(rehearsal::up(local)) == "");
    site.before = support::make_baseline(site.plan, site.poller.fetch());
    site.plan.nodes[0].name = "Z";  // the server still reports the name A
    site.watch_and_reach(site.plan.nodes[0]);
    CHECK(reason(site.step("move-clients", "Z")).find("responds as server 'A'") !=
          std::string::npos);
    site.plan.nodes[0].name = "A";
    site.plan.cluster = "other";
    CHECK(reason(site.step("restart-node", "A")).find("cluster name is 'demo'") !=
          std::string::npos);
    CHECK(site.poller.fetch().nodes["A"].varz);
  }

  TEST_CASE("a server is not stopped if the cluster needs it at that moment") {
    UpgradeFixture site;
    auto local = site.local();
    REQUIRE(reason(rehearsal::up(local)) == "");
    site.before = support::make_baseline(site.plan, site.poller.fetch());
    site.is_dispensable = false;
    CHECK(reason(site.step("restart-node", "A")) == "B is down");
    CHECK(site.executors["A"]->facts()->running->listens.size() == 3);
  }
}
