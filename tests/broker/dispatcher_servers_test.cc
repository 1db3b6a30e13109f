// SPDX-License-Identifier: Apache-2.0

// Message dispatch between servers: routes, leaf nodes and gateways.
#include "broker/dispatch/dispatcher.h"
#include "tests/broker/dispatcher_fixture.h"

#include <doctest/doctest.h>

using namespace broker;
using dispatcher_fixture::DispatcherFixture;
using dispatcher_fixture::RecordingEndpoint;

namespace {

// Gateways to clusters interested in everything. Records what they are sent.
struct Gateways : GatewaySender {
  unsigned send(const GatewayMessage& leaving) override {
    reported.clear();
    for (const auto& name : leaving.served)
      reported += std::string(name) + " ";
    if (leaving.only_named) reported += "of " + std::string(leaving.named);
    ++sent;
    return 1;
  }

  std::string reported;
  int sent = 0;
};

}  // namespace

TEST_SUITE("broker: dispatcher, servers") {
  TEST_CASE("a client's message is sent to every leaf node once, with its queue groups") {
    DispatcherFixture fixture;
    const auto below = fixture.leaf(10, "edge");
    const auto hub = fixture.leaf(11, "core", true);
    fixture.subscribe(*below, "a");
    fixture.subscribe(*below, ">");
    fixture.subscribe(*below, "a", "crew", 3);
    fixture.subscribe(*hub, "a");
    CHECK(fixture.publish("a", {}, "inbox") == 2);
    CHECK(below->take() == "LMSG a + inbox crew 2\r\nhi\r\n");
    CHECK(hub->take() == "LMSG a inbox 2\r\nhi\r\n");
  }

  TEST_CASE("a leaf node's message reaches clients, routes and leaf nodes of other clusters") {
    DispatcherFixture fixture;
    const auto edge = fixture.leaf(10, "edge");
    const auto duplicate = fixture.leaf(11, "edge");
    const auto other = fixture.leaf(12, "far");
    for (RecordingEndpoint* each :
         {&fixture.alice, &fixture.route, edge.get(), duplicate.get(), other.get()})
      fixture.subscribe(*each, "a");
    CHECK(fixture.arrive(*edge) == 3);
    CHECK(fixture.alice.take() == "MSG a 1 2\r\nhi\r\n");
    CHECK(fixture.route.take() == "RMSG $G a 2\r\nhi\r\n");
    CHECK(other->take() == "LMSG a 2\r\nhi\r\n");
    CHECK(edge->take().empty());
    CHECK(duplicate->take().empty());
  }

  TEST_CASE("the origin cluster is sent on routes that support it") {
    DispatcherFixture fixture;
    const auto edge = fixture.leaf(10, "edge");
    fixture.subscribe(fixture.route, "a");
    fixture.route.destination()->supports_origins = true;
    CHECK(fixture.arrive(*edge) == 1);
    CHECK(fixture.route.take() == "LMSG edge $G a 0 2\r\nhi\r\n");
    CHECK(fixture.publish("a") == 1);
    CHECK(fixture.route.take() == "RMSG $G a 2\r\nhi\r\n");
  }

  TEST_CASE("a message from the hub is not forwarded to routes") {
    DispatcherFixture fixture;
    const auto hub = fixture.leaf(10, "core", true);
    const auto below = fixture.leaf(11, "edge");
    for (RecordingEndpoint* each : {&fixture.alice, &fixture.route, below.get()})
      fixture.subscribe(*each, "a");
    CHECK(fixture.arrive(*hub) == 2);
    CHECK(fixture.route.take().empty());
  }

  TEST_CASE("a routed message reaches leaf nodes except those of its origin cluster") {
    DispatcherFixture fixture;
    const auto hub = fixture.leaf(10, "core", true);
    const auto edge = fixture.leaf(11, "edge");
    const auto other = fixture.leaf(12, "far");
    for (RecordingEndpoint* each : {hub.get(), edge.get(), other.get()})
      fixture.subscribe(*each, "a");
    CHECK(fixture.arrive(fixture.route, {}, "edge") == 1);
    CHECK(other->take() == "LMSG a 2\r\nhi\r\n");
    CHECK(fixture.arrive(fixture.route) == 2);
    CHECK(hub->take().empty());
  }

  TEST_CASE("queue members behind leaf nodes are chosen only if none is closer") {
    DispatcherFixture fixture;
    const auto edge = fixture.leaf(10, "edge");
    const auto other = fixture.leaf(11, "far");
    fixture.subscribe(*edge, "a", "crew", 1);
    fixture.subscribe(*other, "a", "crew", 3);
    int first = 0;
    for (int i = 0; i < 4000; ++i) {
      REQUIRE(fixture.publish("a") == 1);
      first += edge->take().empty() ? 0 : 1;
    }
    CHECK(first > 850);  // mean 1000, standard deviation 27
    CHECK(first < 1150);
    CHECK(fixture.arrive(*edge, "crew") == 1);
    CHECK(edge->take().empty());
    fixture.subscribe(fixture.alice, "a", "crew");
    other->take();
    for (int i = 0; i < 20; ++i)
      CHECK(fixture.publish("a") == 1);
    CHECK(edge->take().empty());
    CHECK(other->take().empty());
  }

  TEST_CASE("queue members behind local and remote leaf nodes have the same priority") {
    DispatcherFixture fixture;
    const auto behind = fixture.subscribe(fixture.route, "a", "crew", 5);
    RecordingEndpoint nearer(fixture.worker, ConnectionHandle::Kind::route, 20);
    auto with_leaf = std::make_shared<Subscription>();
    with_leaf->kind = Subscription::Kind::routed;
    with_leaf->subject = "a";
    with_leaf->queue = "crew";
    with_leaf->origin = "edge";
    with_leaf->weight = 100;
    with_leaf->to = nearer.destination();
    fixture.dispatcher.subscribe(fixture.account, with_leaf);
    for (int i = 0; i < 20; ++i)
      CHECK(fixture.publish("a") == 1);
    CHECK(nearer.take().empty());
    fixture.dispatcher.unsubscribe(fixture.account, *behind);
    CHECK(fixture.publish("a") == 1);
    CHECK(nearer.take() == "RMSG $G a | crew 2\r\nhi\r\n");
  }

  TEST_CASE(
      "gateways receive the queue groups that were served, and those that a leaf node allows") {
    DispatcherFixture fixture;
    Gateways gateways;
    fixture.dispatcher.set_gateways(gateways);
    CHECK(fixture.publish("a") == 1);
    CHECK(gateways.reported.empty());
    fixture.subscribe(fixture.alice, "a", "crew");
    fixture.subscribe(fixture.route, "a", "watch");
    CHECK(fixture.publish("a") == 3);
    CHECK(gateways.reported == "crew watch ");
    const auto edge = fixture.leaf(10, "edge");
    CHECK(fixture.arrive(*edge, "crew") == 2);
    CHECK(gateways.reported == "crew of crew");
    gateways.sent = 0;
    CHECK(fixture.arrive(fixture.route) == 0);
    CHECK(gateways.sent == 0);
  }

  TEST_CASE("a message from a gateway reaches clients, routes and leaf nodes") {
    for (const std::string cluster : {"", "edge"}) {
      CAPTURE(cluster);
      DispatcherFixture fixture;
      RecordingEndpoint gateway(fixture.worker, ConnectionHandle::Kind::gateway, 30);
      const auto edge = fixture.leaf(10, cluster);
      for (RecordingEndpoint* each : {&fixture.alice, &fixture.route, edge.get()}) {
        fixture.subscribe(*each, "a");
        fixture.subscribe(*each, "a", "crew");
      }
      CHECK(fixture.arrive(gateway) == 3);
      int served = 0;
      for (int i = 0; i < 3000; ++i) {
        fixture.alice.take();
        edge->take();
        fixture.route.take();
        fixture.arrive(gateway, "crew");
        served += edge->take().find("crew") != std::string::npos ? 1 : 0;
      }
      // Queue groups prefer members that are not behind leaf nodes of another cluster.
      CHECK(served >= (cluster.empty() ? 850 : 0));
      CHECK(served <= (cluster.empty() ? 1150 : 0));
    }
  }
}

TEST_SUITE("broker: interest of leaf nodes") {
  struct InterestRecorder : InterestListener {
    void on_interest(const Interest& interest) override { received.push_back(interest); }

    std::vector<Interest> received;
  };

  struct Changes : ChangeListener {
    void on_change(const InterestChange& change) override {
      received += std::string(change.subject) + (change.change > 0 ? "+" : "") +
                  std::to_string(change.change) + " ";
    }

    std::string received;
  };

  TEST_CASE("routes receive leaf node interest per origin cluster or combined") {
    DispatcherFixture fixture;
    const auto edge = fixture.leaf(10, "edge");
    const auto hub = fixture.leaf(11, "core", true);
    InterestRecorder apart;
    InterestRecorder together;
    auto& registry = fixture.dispatcher.interest();
    registry.add_listener(apart, InterestRegistry::Origins::separate);
    registry.add_listener(together, InterestRegistry::Origins::merged);
    const auto ours = fixture.subscribe(fixture.alice, "a");
    const auto theirs = fixture.subscribe(*edge, "a");
    fixture.subscribe(*hub, "a");
    fixture.dispatcher.unsubscribe(fixture.account, *ours);
    const Account* account = &fixture.account;
    CHECK(apart.received == std::vector<Interest>{{account, "a", "", 1},
                                                  {account, "a", "", 1, "edge"},
                                                  {account, "a", "", 0}});
    CHECK(together.received == std::vector<Interest>{{account, "a", "", 1}});
    CHECK(registry.all() == std::vector<Interest>{{account, "a", "", 1, "edge"}});
    fixture.dispatcher.unsubscribe(fixture.account, *theirs);
    CHECK(apart.received.back() == Interest{account, "a", "", 0, "edge"});
    CHECK(together.received.back() == Interest{account, "a", "", 0});
    CHECK(registry.all().empty());
  }

  // If a peer ends interest without naming a cluster, one entry per subject remains.
  TEST_CASE("interest has an origin only while a single leaf cluster is its source") {
    DispatcherFixture fixture;
    const auto edge = fixture.leaf(10, "edge");
    const auto remote = fixture.leaf(11, "far");
    InterestRecorder reported;
    auto& registry = fixture.dispatcher.interest();
    registry.add_listener(reported, InterestRegistry::Origins::if_unique);
    const auto first = fixture.subscribe(*edge, "a");
    const auto second = fixture.subscribe(*remote, "a");
    const auto ours = fixture.subscribe(fixture.alice, "a");
    fixture.dispatcher.unsubscribe(fixture.account, *first);
    CHECK(registry.all(InterestRegistry::Origins::if_unique).back() ==
          Interest{&fixture.account, "a", "", 2});
    fixture.dispatcher.unsubscribe(fixture.account, *ours);
    CHECK(registry.all(InterestRegistry::Origins::if_unique).back() ==
          Interest{&fixture.account, "a", "", 1, "far"});
    fixture.dispatcher.unsubscribe(fixture.account, *second);
    const Account* account = &fixture.account;
    CHECK(reported.received == std::vector<Interest>{{account, "a", "", 1, "edge"},
                                                     {account, "a", "", 0, "edge"},
                                                     {account, "a", "", 2},
                                                     {account, "a", "", 0},
                                                     {account, "a", "", 1, "far"},
                                                     {account, "a", "", 0, "far"}});
  }

  TEST_CASE(
      "a counting listener receives the existing interest of its account and then every change") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a");
    fixture.subscribe(fixture.bob, "a");
    const auto group = fixture.subscribe(fixture.route, "b", "crew", 2);
    Changes all;
    Changes other;
    fixture.dispatcher.interest().add_listener(all, nullptr);
    fixture.dispatcher.interest().add_listener(other, &fixture.accounts.add("other"));
    CHECK(all.received == "a+2 b+2 ");
    fixture.dispatcher.set_queue_weight(fixture.account, *group, 1);
    fixture.dispatcher.unsubscribe(fixture.account, *group);
    CHECK(all.received == "a+2 b+2 b-1 b-1 ");
    CHECK(other.received.empty());
    fixture.dispatcher.interest().remove_listener(all);
    fixture.subscribe(fixture.alice, "c");
    CHECK(all.received == "a+2 b+2 b-1 b-1 ");
  }
}
