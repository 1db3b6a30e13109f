// SPDX-License-Identifier: Apache-2.0

// What each condition reports when a healthy cluster changes in one way.

#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;
using namespace std::chrono_literals;

namespace {

// A healthy cluster whose samples a test can edit. A is the leader, and the step belongs to D.
struct Scene : JetStreamFixture {
  cluster::Snapshot seen = now();

  cluster::Sample& operator[](const std::string& node) { return seen.nodes.at(node); }

  void poll(const std::function<void(const std::string&, nats::Jsz&)>& edit = nullptr) {
    show_twice(edit);
    seen = now();
  }

  nats::Jsz& jsz(const std::string& node) {
    const auto copy = std::make_shared<cluster::JetStreamSample>(*(*this)[node].jetstream);
    (*this)[node].jetstream = copy;
    return copy->jsz;
  }

  nats::Varz& start_temp() {
    cluster.change("C", [](auto& c) { c.up = true; });
    temp_expected = true;
    poll();
    return *(*this)["C"].varz;
  }

  void stop(const std::string& node) {
    cluster.change(node, [](auto& server) { server.up = false; });
    poll();
  }

  void fail_healthz(const std::string& node, const std::string& error) {
    (*this)[node].healthz = {.status = "unavailable", .error = error};
  }

  void keep_only_d() { plan.nodes = {plan.nodes.back()}; }

  // Adds COPY, a mirror that was current at the baseline and has missed 20 messages since.
  void stall_mirror(const base::Json& config = {}) {
    jetstream.streams.push_back(
        {.name = "COPY", .consumers = {{}}, .settings = {.mirror = config}});
    const auto mirror = [](const auto&, nats::Jsz& reported) {
      reported.account_details[0].stream_detail[1].mirror = {.name = "ORDERS"};
    };
    poll(mirror);
    before = support::make_baseline(plan, seen);
    stream().last += 20;
    poll(mirror);
  }

  std::vector<gates::ConditionResult> results(const std::string& condition) {
    return gates::evaluate({condition}, {plan, step, seen, before, clock.now(), temp_expected});
  }
};

// Lists the results that are not met, or returns "met".
std::string outcome_of(const std::vector<gates::ConditionResult>& results) {
  if (gates::all_met(results)) return results.empty() ? "no result" : "met";
  std::vector<std::string> lines;
  for (const auto& result : results) {
    if (result.status == ConditionStatus::met) continue;
    lines.push_back((result.status == ConditionStatus::unknown ? "unknown: " : "") +
                    (result.node.empty() ? "" : result.node + ": ") + result.actual);
  }
  return base::join(lines, "; ");
}

struct ConditionRow {
  std::string situation;
  void (*arrange)(Scene&);
  std::string outcome;
};

void check_condition(const std::string& condition, const std::vector<ConditionRow>& rows) {
  for (const auto& row : rows) {
    INFO(condition, ": ", row.situation);
    Scene scene;
    row.arrange(scene);
    CHECK(outcome_of(scene.results(condition)) == row.outcome);
  }
}

}  // namespace

TEST_SUITE("gates: what conditions report") {
  TEST_CASE_FIXTURE(Scene, "every condition has a result, even if there is nothing to check") {
    keep_only_d();
    for (const auto& condition : gates::conditions())
      CHECK_MESSAGE(!results(condition.name).empty(), condition.name);
    CHECK(results("full-mesh").at(0).actual == "every cluster has a single server");
    CHECK(results("gateways-connected").at(0).actual == "none are expected");
    CHECK(results("healthz-ok").at(0).actual == "healthz ok");
    CHECK(results("no-new-auth-failures").at(0).actual == "no new authentication failures");
  }

  TEST_CASE_FIXTURE(
      Scene, "a condition about stopping a server is unknown if the step targets no server") {
    step.node.clear();
    for (const std::string condition :
         {"capacity-for-clients", "clients-drained", "meta-quorum-without-node", "loss-accepted"}) {
      CAPTURE(condition);
      CHECK(outcome_of(results(condition)) == "unknown: this step does not target a server");
    }
  }

  TEST_CASE_FIXTURE(Scene, "a condition is unknown if the endpoint that it needs has failed") {
    auto& d = seen.nodes.at("D");
    d = {.node = "D", .taken = d.taken, .error = "timeout", .varz = d.varz};
    d.varz->leaf.set("port", 7422);
    before["D"].is_leaf_of_member = true;
    const std::map<std::string, std::string> missing = {
        {"full-mesh", "no /routez"},
        {"route-pools-complete", "no /routez"},
        {"routes-stable", "no /routez"},
        {"temp-node-removed", "no /routez"},
        {"healthz-ok", "no /healthz"},
        {"leafnodes-connected", "no /leafz"},
        {"replicas-current", "no /jsz"},
        {"meta-peers-match", "no /jsz"},
        {"meta-leader-agreed", "no /jsz"},
        {"no-new-auth-failures", "cannot list closed connections from /connz"}};
    for (const auto& row : missing) {
      CAPTURE(row.first);
      CHECK(outcome_of(results(row.first)) == "unknown: D: " + row.second + ": timeout");
    }
  }

  TEST_CASE("only servers that are known to accept clients count as capacity") {
    check_condition("capacity-for-clients",
                    {{"there is no other server",
                      [](Scene& s) {
                        s["D"].clients->total = 5;
                        s.keep_only_d();
                      },
                      "met"},
                     {"the temporary node accepts no clients",
                      [](Scene& s) {
                        s.start_temp().tags = {cluster::kAccessOnlyTag};
                        s["D"].clients->total = 5;
                        s["A"].varz->max_connections = s["B"].varz->max_connections = 2;
                      },
                      "D: available connections: A (2), B (2)"},
                     {"a server that may have room is down",
                      [](Scene& s) {
                        s.stop("B");
                        s["D"].clients->total = 5;
                        s["A"].varz->max_connections = 2;
                      },
                      "unknown: B: connection refused"}});
  }

  TEST_CASE("members must advertise a temporary node that accepts clients") {
    check_condition("temp-node-advertised",
                    {{"only the members list its address",
                      [](Scene& s) { s.start_temp().connect_urls.clear(); },
                      "met"},
                     {"it accepts no clients",
                      [](Scene& s) {
                        s.start_temp().tags = {cluster::kAccessOnlyTag};
                        s["A"].varz->connect_urls.clear();
                      },
                      "met"},
                     {"it listens on all interfaces",
                      [](Scene& s) {
                        s.start_temp();
                        s.plan.temp_node->node.client.host = "0.0.0.0";
                      },
                      "met"},
                     {"a member lists only itself",
                      [](Scene& s) {
                        s.start_temp().connect_urls.emplace_back("a:1");
                        s["A"].varz->connect_urls = {"a:1"};
                      },
                      "A: connect_urls a:1"}});
  }

  TEST_CASE("the temporary node must be healthy when it joins, and forgotten when it leaves") {
    check_condition("temp-node-joined",
                    {{"it is unhealthy",
                      [](Scene& s) {
                        s.start_temp();
                        s.fail_healthz("C", "no space");
                      },
                      "C: healthz no space"}});
    check_condition("same-auth-config",
                    {{"it accepts no clients",
                      [](Scene& s) { s.start_temp().tags = {cluster::kAccessOnlyTag}; },
                      "met"}});
    check_condition("temp-node-removed",
                    {{"a member still advertises it",
                      [](Scene& s) {
                        s.plan.temp_node->node.client = {"c", 1};
                        s["A"].varz->connect_urls = {"a:1", "c:1"};
                      },
                      "A: still advertises c:1"},
                     {"a member has no address of its own to replace the list with",
                      [](Scene& s) {
                        s.plan.temp_node->node.client = {"c", 1};
                        s["A"].varz->connect_urls = {"c:1"};
                      },
                      "met"}});
  }

  TEST_CASE_FIXTURE(Scene, "the comparison of users is unknown if a config cannot be read") {
    start_temp();
    CHECK(outcome_of(results("same-auth-config")).starts_with("unknown: A: "));
  }

  TEST_CASE("a route to the previous process of a server does not count") {
    check_condition("full-mesh",
                    {{"A has not noticed the restart",
                      [](Scene& s) { s["A"].routez->peers.back().remote_id = "D-0"; },
                      "A: routes to none (and a stale route to D)"}});
  }

  TEST_CASE("a server may stop only if the others can serve its clients") {
    check_condition("other-nodes-healthy",
                    {{"there are none", [](Scene& s) { s.keep_only_d(); }, "no other server"},
                     {"the downtime is accepted",
                      [](Scene& s) {
                        s.keep_only_d();
                        s.plan.policy.accept.add("single-server");
                      },
                      "met"},
                     {"the plan excludes them",
                      [](Scene& s) {
                        s.keep_only_d();
                        s.plan.excluded_servers = {"A", "B"};
                      },
                      "met"},
                     {"they are not connected",
                      [](Scene& s) { s["A"].routez->peers.clear(); },
                      "A: routes to none"},
                     {"their routes are unchanged",
                      [](Scene& s) { s["A"].previous_poll.emplace().newest_route = 9; },
                      "met"},
                     {"their route has reconnected",
                      [](Scene& s) { s["A"].previous_poll.emplace().newest_route = 8; },
                      "A: a new route to B"}});
  }

  TEST_CASE_FIXTURE(Scene, "a server that is recovering its store is named as the cause") {
    fail_healthz("D", "failed to be ready for connections after 1ms: server, route");
    CHECK(outcome_of(results("healthz-ok")) == "D: still recovering its store");
    CHECK(outcome_of(results("replicas-current")) == "unknown: D: still recovering its store");
  }

  TEST_CASE_FIXTURE(
      Scene, "a health error blames the change only if the changed server cannot load an asset") {
    const auto blames = [&](const std::string& node, const std::string& error) {
      fail_healthz(node, error);
      return std::ranges::any_of(results(node == "D" ? "healthz-ok" : "other-nodes-healthy"),
                                 &gates::ConditionResult::blames_change);
    };
    CHECK(blames("D", "JetStream account 'APP' could not be resolved"));
    CHECK_FALSE(blames("B", "JetStream account 'APP' could not be resolved"));
    CHECK_FALSE(blames("D", "JetStream stream 'APP > ORDERS' is not current"));
    CHECK_FALSE(blames("D", "JetStream has not established contact with a meta leader"));
  }

  TEST_CASE("a meta peer may lag only while it is catching up") {
    static const auto lag = [](Scene& s, std::uint64_t earlier, std::uint64_t later) {
      support::meta_peer(s.jsz("A"), "D").lag = earlier;
      s["A"].jetstream_before = s["A"].jetstream;
      support::meta_peer(s.jsz("A"), "D").lag = later;
    };
    check_condition("meta-peers-current",
                    {{"the lag shrinks", [](Scene& s) { lag(s, 9, 4); }, "met"},
                     {"the lag stays",
                      [](Scene& s) { lag(s, 4, 4); },
                      "D: meta group: leader A reports the peer as current, 4 entries behind"},
                     {"the leader has disabled JetStream",
                      [](Scene& s) { s.jsz("A").disabled = true; },
                      "no server in this plan is the meta leader"}});
  }

  TEST_CASE("a replica has caught up only if it can be compared with a leader") {
    check_condition(
        "streams-caught-up",
        {{"the stream has no leader",
          [](Scene& s) {
            s.stream().leader.clear();
            s.poll();
          },
          "D: stream APP/ORDERS has no leader"},
         {"only a consumer has no leader",
          [](Scene& s) {
            s.stream().consumers = {{.leader = "E"}};
            s.poll();
          },
          "met"},
         {"the leader has no earlier sample",
          [](Scene& s) { s["A"].jetstream_before.reset(); },
          "D: stream APP/ORDERS cannot be compared with its leader yet"},
         {"the leader was polled first",
          [](Scene& s) { s["A"].jetstream = std::exchange(s["A"].jetstream_before, nullptr); },
          "met"},
         {"the step's node is the leader",
          [](Scene& s) {
            s["A"].jetstream_before.reset();
            s.step.node = "A";
          },
          "met"}});
  }

  TEST_CASE("a mirror is stalled only if its origin has messages for it") {
    check_condition(
        "sources-followed",
        {{"the origin has newer messages",
          [](Scene& s) { s.stall_mirror(); },
          "A: stream APP/COPY mirrors stream ORDERS: the mirror is at sequence 100, "
          "but APP/ORDERS is at 120"},
         {"the mirror has a filter",
          [](Scene& s) { s.stall_mirror(base::Json::object({{"filter_subject", "rare"}})); },
          "met"},
         {"the origin is empty",
          [](Scene& s) {
            s.stream().messages = 0;
            s.stall_mirror();
          },
          "met"}});
  }

  TEST_CASE("a failed gate offers risks only if accepting them would let it pass") {
    using Entries = std::vector<std::string>;
    const auto result = [](ConditionStatus status, Entries risks, bool is_damage = false) {
      gates::ConditionResult one;
      one.status = status;
      one.risks = std::move(risks);
      one.is_damage = is_damage;
      return one;
    };
    const auto offered = [](const std::vector<gates::ConditionResult>& results) {
      return gates::with_risks({base::ErrorCode::timeout, ""}, results).risks;
    };
    const auto met = result(ConditionStatus::met, {});
    const auto unmet = result(ConditionStatus::not_met, {});
    const auto risky = result(ConditionStatus::not_met, {"stream-offline"});
    const auto damaged = result(ConditionStatus::not_met, {"data-lost"}, true);
    CHECK(offered({met, risky}) == Entries{"stream-offline"});
    CHECK(offered({risky, unmet}).empty());
    CHECK(offered({unmet, damaged}) == Entries{"data-lost"});  // damage cuts the wait short
  }
}
