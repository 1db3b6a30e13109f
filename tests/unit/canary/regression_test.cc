// SPDX-License-Identifier: Apache-2.0

#include "canary/analysis.h"
#include "canary/locked_out.h"
#include "tests/support/fake_jetstream.h"
#include "tests/support/make_baseline.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using Names = std::set<std::string>;

// D is the canary. A and B run the old version, and A leads ORDERS.
struct Canary {
  support::FakeCluster cluster{{"A", "B", "D"}};
  support::FakeJetStream jetstream;
  support::FakeStream& orders = jetstream.streams.front();
  cluster::Baseline before = support::make_baseline(cluster.plan(), cluster.snapshot({}));
  base::WallTime time = base::WallTime() + 1h;
  canary::Analysis analysis;

  Canary() {
    upgrade("D");
    observe();
  }

  void upgrade(const std::string& node) {
    cluster.change(node, [](auto& server) { server.restart("2.10.29"); });
  }

  cluster::Snapshot snapshot() {
    jetstream.show(cluster);
    auto now = cluster.snapshot({});
    for (auto& [node, sample] : now.nodes) {
      if (sample.varz) sample.varz->now = time;
    }
    return now;
  }

  void observe() { analysis.observe(snapshot(), before, "2.10.29"); }

  // Each letter is the server that answers a request: upper case succeeds, lower case fails.
  void request(const std::string& servers) {
    for (const char server : servers) {
      analysis.add_call({{"APP", "shop", "STREAM.INFO", "ORDERS"},
                         std::string(1, static_cast<char>(std::toupper(server))),
                         time += 1s,
                         std::islower(server) != 0 ? 10025 : 0});
    }
    observe();
  }

  nats::ConnInfo client(const std::vector<std::string>& subjects) {
    return {.start = time += 1s,
            .subscriptions = std::ssize(subjects),
            .name = "shop",
            .lang = "go",
            .subscriptions_list = subjects};
  }

  void connect(const std::string& node, const nats::ConnInfo& info) {
    analysis.add_connections({{node, info}});
  }

  std::string verdict() const {
    const auto failures = analysis.failures();
    if (failures.empty()) return "healthy";
    return failures.front().is_regression ? "regression" : "suspected";
  }
};

}  // namespace

TEST_SUITE("canary: regressions") {
  TEST_CASE("a request is a regression if it keeps failing, and only on canaries") {
    const std::map<std::string, std::string> verdicts = {{"Addd", "regression"},
                                                         {"dddA", "regression"},
                                                         {"ddd", "suspected"},
                                                         {"Add", "healthy"},
                                                         {"ADddd", "healthy"},
                                                         {"Aaddd", "healthy"},
                                                         {"ADDD", "healthy"}};
    for (const auto& row : verdicts) {
      CAPTURE(row.first);
      Canary run;
      run.request(row.first);
      CHECK(run.verdict() == row.second);
    }
  }

  TEST_CASE_FIXTURE(Canary, "a dismissed failure returns when an old server handles the request") {
    request("ddd");
    analysis.dismiss_unconfirmed();
    CHECK(verdict() == "healthy");
    request("A");
    CHECK(verdict() == "regression");
  }

  TEST_CASE_FIXTURE(Canary, "a request counts once its server's version at that time is known") {
    request("A");
    cluster.change("B", [](auto& b) { b.up = false; });
    request("bbb");
    CHECK(verdict() == "healthy");
    cluster.change("B", [](auto& b) { b.up = true; });
    upgrade("B");
    observe();
    CHECK(verdict() == "regression");
  }

  TEST_CASE_FIXTURE(Canary, "a server that does not respond stays a canary") {
    analysis.observe({}, before, "2.10.29");
    CHECK(analysis.is_canary("D"));
  }

  TEST_CASE_FIXTURE(Canary, "clients cannot make the analysis track unlimited kinds of requests") {
    for (int i = 0; i < 10'000; ++i)
      analysis.add_call({{"APP", "noise", "STREAM.INFO", std::to_string(i)}, "A", time});
    request("AAA");
    CHECK(analysis.untested_requests().empty());
  }

  TEST_CASE_FIXTURE(Canary, "a regular request is untested until a canary has handled it") {
    request("AA");
    CHECK(analysis.untested_requests().empty());
    request("A");
    CHECK(analysis.untested_requests() == Names{"STREAM.INFO by shop"});
    CHECK_FALSE(analysis.expects_requests());
    orders.leader = "D";
    observe();
    CHECK(analysis.expects_requests());
    request("D");
    CHECK(analysis.untested_requests().empty());
  }

  TEST_CASE_FIXTURE(Canary, "an active stream is untested until a canary has led it") {
    CHECK(analysis.untested_streams().empty());
    ++orders.last;
    orders.consumers = {{.leader = "D"}};
    observe();
    CHECK(analysis.untested_streams().size() == 1);
    orders.leader = "D";
    observe();
    CHECK(analysis.untested_streams().empty());
  }

  TEST_CASE_FIXTURE(Canary, "applications and leaf nodes are untested until they reach a canary") {
    auto now = snapshot();
    now.nodes["A"].leafz =
        nats::Leafz{.leafs = {{.name = "edge-1", .is_spoke = false, .account = "APP"},
                              {.name = "hub", .is_spoke = true, .account = "APP"}}};
    now.nodes["D"].logins->accepted = {"billing"};
    analysis.observe(now, before, "2.10.29");
    for (const auto* name : {"shop", "billing", "natsctl requests"})
      connect("A", {.name = name, .lang = "go"});
    CHECK(analysis.untested_clients() == Names{"leaf node APP/edge-*", "shop"});
  }

  TEST_CASE_FIXTURE(Canary, "a lost subscription is a regression if it returns on an old server") {
    connect("A", client({"a", "b"}));
    connect("D", client({"a"}));
    CHECK(verdict() == "suspected");
    connect("A", client({"a", "b"}));
    CHECK(verdict() == "regression");
    connect("D", client({"a"}));
    CHECK(verdict() == "regression");
  }

  TEST_CASE_FIXTURE(Canary, "subscriptions are compared only if they are fixed and fully listed") {
    connect("A", client({"a", "b"}));
    auto moved = client({"a"});
    SUBCASE("the server has not listed them all") {
      moved.subscriptions = 2;
    }
    SUBCASE("they vary on old servers") {
      connect("B", client({"b"}));
    }
    connect("D", moved);
    CHECK(verdict() == "healthy");
  }

  TEST_CASE("a stall is a regression if it begins on a canary and ends on an old server") {
    using enum cluster::Stall::Cause;

    struct Row {
      cluster::Stall::Cause cause;
      std::string flowed_on;
      std::string stalled_on;
      std::string resumed_on;
      std::string verdict;
    };

    const std::vector<Row> rows = {{no_messages, "A", "D", "A", "regression"},
                                   {no_messages, "A", "D", "", "suspected"},
                                   {no_messages, "A", "D", "D", "healthy"},
                                   {no_messages, "A", "B", "A", "healthy"},
                                   {no_messages, "D", "D", "A", "healthy"},
                                   {no_leader, "A", "D", "A", "healthy"}};
    for (const auto& row : rows) {
      INFO("leaders: ", row.flowed_on, row.stalled_on, row.resumed_on);
      Canary run;
      run.orders.leader = row.stalled_on;
      run.observe();
      const auto key = cluster::raft_groups(run.snapshot()).begin()->first;
      run.analysis.add_stalls({{.key = key,
                                .what = {},
                                .step = {},
                                .cause = row.cause,
                                .flowing_leader = row.flowed_on}});
      run.orders.leader = row.resumed_on;
      ++run.orders.last;
      run.observe();
      run.analysis.add_stalls({});
      CHECK(run.verdict() == row.verdict);
    }
  }

  TEST_CASE_FIXTURE(Canary, "rejected clients are a regression only while an old server remains") {
    before["A"].accepted_applications = {"shop-*"};
    cluster.change("D", [](auto& d) {
      d.logins.rejected = {{"shop-1", "shop-*"}, {"shop-2", "shop-*"}};
    });
    observe();
    CHECK(verdict() == "regression");
    upgrade("A");
    upgrade("B");
    observe();
    CHECK(verdict() == "healthy");
  }

  TEST_CASE_FIXTURE(Canary, "one rejected client counts if an old server serves its application") {
    before["A"].accepted_applications = {"shop-*"};
    cluster.change("D", [](auto& d) { d.logins.rejected = {{"shop-1", "shop-*"}}; });
    observe();
    CHECK(verdict() == "healthy");
    cluster.change("A", [](auto& a) { a.clients = {"shop-2"}; });
    observe();
    CHECK(verdict() == "regression");
    CHECK(canary::find_locked_out(before, {}, "D").instances.empty());
  }
}
