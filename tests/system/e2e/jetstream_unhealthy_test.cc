// SPDX-License-Identifier: Apache-2.0

// States in which /healthz of real servers returns ok but an upgrade must not continue. Reproduces
// each state and checks the conditions that detect it.
#include "cluster/io/poller.h"
#include "cluster/raft_groups.h"
#include "cluster/snapshot_summary.h"
#include "gates/conditions.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/system/e2e/jetstream_client.h"

#include <doctest/doctest.h>

using e2e::JetStreamClient;
using support::Release;
using support::ServerProcess;

namespace {

using gates::ConditionStatus;

// Real servers with JetStream and natsctl's monitoring poller.
class Servers {
 public:
  // Retries once: if several 2.10 servers start at the same time on a busy host, one of them
  // occasionally never joins the meta group.
  explicit Servers(const std::vector<std::string>& names, const std::string& release = "2.10")
      : release_(Release::real(release)) {
    try {
      begin(names);
    } catch (const std::exception&) {
      for (const auto& name : names)
        poller_.remove(name);
      servers_.clear();
      cluster_ports_.clear();
      plan_.nodes.clear();
      stores_ = std::make_unique<support::TempDir>();
      begin(names);
    }
  }

  // `called` is the server_name; defaults to `name`.
  void start(const std::string& name,
             const std::string& cluster = "demo",
             const std::string& called = "") {
    support::ServerSettings settings;
    settings.release = release_;
    settings.name = called.empty() ? name : called;
    settings.clustered = true;
    settings.cluster_name = cluster;
    settings.cluster_port =
        cluster_ports_.contains(name) ? cluster_ports_.at(name) : support::free_port();
    cluster_ports_[name] = settings.cluster_port;
    for (const auto& [other, port] : cluster_ports_)
      settings.routes.push_back(port);
    settings.monitored = true;
    settings.may_fail = true;
    settings.port = support::free_port();
    settings.monitor_port = support::free_port();
    settings.arguments = {"-js", "-sd", *stores_ / name};
    auto& server = servers_[name];
    server = std::make_unique<ServerProcess>(settings);
    plan::Node node;
    node.name = name;
    node.client = {"127.0.0.1", server->port()};
    node.monitor = {"127.0.0.1", server->monitor_port()};
    plan_.nodes.push_back(node);
    poller_.add(node);
  }

  // Kills a server and removes it from the plan.
  void lose(const std::string& name) {
    servers_.at(name)->kill();
    poller_.remove(name);
    std::erase_if(plan_.nodes, [&](const auto& node) { return node.name == name; });
  }

  ServerProcess& server(const std::string& name) { return *servers_.at(name); }

  cluster::Snapshot poll_now() { return poller_.fetch(); }

  std::vector<gates::ConditionResult> evaluate(const std::string& condition,
                                               const std::string& node = "") {
    seen_ = poll_now();
    const playbook::Step step{
        .id = "test", .action = "check", .node = node, .args = {}, .gate = {}};
    const cluster::Baseline before;
    return gates::evaluate({condition}, {plan_, step, seen_, before, clock_->now(), false});
  }

  // Returns the last evaluated snapshot.
  const cluster::Snapshot& seen() const { return seen_; }

  bool is_met(const std::string& condition, const std::string& node = "") {
    return gates::all_met(evaluate(condition, node));
  }

  bool message(const std::string& condition,
               const std::string& text,
               const std::string& node = "") {
    for (const auto& condition_result : evaluate(condition, node)) {
      if (condition_result.status == ConditionStatus::not_met &&
          condition_result.sentence().find(text) != std::string::npos)
        return true;
    }
    return false;
  }

  std::string meta_leader() {
    for (const auto& [name, node] : cluster::observe(plan_, poll_now()).nodes) {
      if (node.meta_leader) return name;
    }
    return {};
  }

  // Returns the last sequence of ORDERS that a server reported in the second to last sample.
  std::uint64_t reported_before(const std::string& name) {
    auto seen = poll_now();
    auto& sample = seen.nodes.at(name);
    sample.jetstream = sample.jetstream_before;
    const auto groups = cluster::raft_groups(seen);
    const auto at = groups.find("$G/ORDERS");
    const auto* copy = at == groups.end() ? nullptr : at->second.replica_on(name);
    return copy ? copy->stream->state.last_seq : 0;
  }

  std::vector<std::string> urls() const {
    std::vector<std::string> result;
    for (const auto& node : plan_.nodes)
      result.push_back(net::client_url(node.client));
    return result;
  }

  static constexpr auto kLong = std::chrono::seconds(40);

 private:
  void begin(const std::vector<std::string>& names) {
    for (const auto& name : names)
      cluster_ports_[name] = support::free_port();
    for (const auto& name : names)
      start(name);
    std::string error;
    const auto is_whole = [&] {
      error.clear();
      for (const auto& condition_result : evaluate("meta-peers-current")) {
        if (condition_result.status != ConditionStatus::met)
          error += condition_result.sentence() + "\n";
      }
      return error.empty();
    };
    try {
      support::eventually("the meta group is complete", is_whole, kLong);
    } catch (const std::exception& failure) {
      throw std::runtime_error(failure.what() + ("\n" + error));
    }
  }

  Release release_;
  std::unique_ptr<support::TempDir> stores_ = std::make_unique<support::TempDir>();
  std::map<std::string, int> cluster_ports_;
  std::map<std::string, std::unique_ptr<ServerProcess>> servers_;
  plan::Plan plan_;
  base::Clock* const clock_ = &base::current_clock();
  cluster::Snapshot seen_;
  cluster::Poller poller_{*clock_};
};

}  // namespace

TEST_SUITE("e2e: unhealthy although /healthz is ok") {
  TEST_CASE(
      "a temporary node with JetStream enlarges the meta group, which loses its quorum earlier") {
    Servers servers({"A", "B", "D", "C"});
    CHECK(servers.is_met("healthz-ok"));
    CHECK(servers.is_met("meta-quorum-without-node", "A"));
    const auto leader = servers.meta_leader();
    std::vector<std::string> others;
    for (const std::string name : {"A", "B", "C", "D"}) {
      if (name != leader) others.push_back(name);
    }
    servers.lose(others[0]);  // stopped, but still a peer of the meta group
    support::eventually(
        "the removed server is counted",
        [&] { return servers.message("meta-peers-match", "a meta group of 4: A, B, C, D"); },
        Servers::kLong);
    support::eventually(
        "no other can be spared",
        [&] {
          return servers.message("meta-quorum-without-node", "expected 3 current peers", others[1]);
        },
        Servers::kLong);
    servers.lose(others[1]);  // like a member during its restart
    support::eventually(
        "two of four: both report ok, and the missing quorum is detected",
        [&] {
          return servers.message("meta-peers-current", "meta group") &&
                 servers.message("meta-quorum-without-node", "expected 3 current peers", leader) &&
                 servers.is_met("healthz-ok");
        },
        Servers::kLong);
  }

  TEST_CASE("a stream that lost two of its three servers in a cluster of five has no leader") {
    Servers servers({"A", "B", "D", "E", "F"});
    JetStreamClient client(servers.urls());
    client.make_stream("ORDERS", 3);
    REQUIRE(client.publish("ORDERS.1"));
    support::eventually("it is led", [&] { return servers.is_met("raft-groups-have-leader"); });
    const auto info = client.api("STREAM.INFO.ORDERS")["cluster"];
    servers.lose(info["leader"].text());
    servers.lose(info["replicas"].items().at(0)["name"].text());
    support::eventually(
        "the remaining servers report ok, and the missing stream leader is detected",
        [&] {
          return servers.message("raft-groups-have-leader", "stream $G/ORDERS has no leader") &&
                 servers.is_met("healthz-ok");
        },
        Servers::kLong);
  }

  TEST_CASE("a restarted server is not healthy until it has every message") {
    // On a busy host, a restarted 2.10.27 never caught up in 3 of 48 runs.
    Servers servers({"A", "B", "D"}, "newest");
    JetStreamClient client(servers.urls());
    client.make_stream("ORDERS", 3);
    const auto leader = client.leader("ORDERS");
    const std::string away = leader == "A" ? "B" : "A";
    servers.server(away).stop();
    const auto messages = static_cast<std::uint64_t>(client.publish_many("ORDERS.1", 20'000, 500));
    support::eventually(
        "two samples have the leader's sequence",
        [&] { return servers.reported_before(leader) >= messages; },
        Servers::kLong);
    support::eventually(
        "the stream is too old to be excused for a missing replica",
        [&] {
          const auto now = servers.poll_now();
          return !cluster::raft_groups(now).at("$G/ORDERS").is_forming();
        },
        Servers::kLong);
    servers.server(away).start();
    support::eventually(
        "the replica is complete",
        [&] { return servers.is_met("streams-caught-up", away); },
        Servers::kLong);
    REQUIRE(servers.seen().nodes.at(away).jetstream);
    const auto groups = cluster::raft_groups(servers.seen());
    CHECK(groups.at("$G/ORDERS").replica_on(away)->stream->state.last_seq >= messages);
  }

  TEST_CASE("a server with a different cluster name is not part of the mesh") {
    Servers servers({"A", "B", "D"});
    servers.start("E", "other");
    support::eventually("it answers, and has no routes",
                        [&] { return servers.message("full-mesh", "E: routes to none"); });
  }

  // /healthz of the second server depends on whether its routes last long enough to learn the meta
  // leader; the other servers return 200.
  TEST_CASE("routes of two servers with the same name are never stable") {
    Servers servers({"A", "B", "D"});
    support::eventually("routes are stable", [&] { return servers.is_met("routes-stable"); });
    support::eventually("routes are complete",
                        [&] { return servers.is_met("route-pools-complete"); });
    servers.start("twin", "demo", "A");
    support::eventually("routes are re-established, and the others report ok", [&] {
      return servers.message("routes-stable", "a route has just reconnected") &&
             servers.is_met("healthz-ok", "B") && servers.is_met("healthz-ok", "D");
    });
  }
}
