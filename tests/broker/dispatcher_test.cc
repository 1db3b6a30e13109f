// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/dispatcher.h"

#include "tests/broker/dispatcher_fixture.h"

#include <doctest/doctest.h>

using namespace broker;
using dispatcher_fixture::DispatcherFixture;
using dispatcher_fixture::RecordingEndpoint;

namespace {

struct InterestLog : InterestListener {
  void on_interest(const Interest& interest) override { received.push_back(interest); }

  std::vector<Interest> received;
};

}  // namespace

TEST_SUITE("broker: dispatcher") {
  TEST_CASE("every plain subscription gets the message") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a.*");
    fixture.subscribe(fixture.alice, "a.b");
    fixture.subscribe(fixture.bob, ">");
    CHECK(fixture.publish("a.b", {}, "inbox") == 3);
    CHECK(fixture.alice.take() == "MSG a.b 1 inbox 2\r\nhi\r\nMSG a.b 1 inbox 2\r\nhi\r\n");
    CHECK(fixture.bob.take() == "MSG a.b 1 inbox 2\r\nhi\r\n");
    CHECK(fixture.publish("b") == 1);
  }

  TEST_CASE(
      "a route gets a message once, with its queue groups, even if several subscriptions "
      "match") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.route, "a");
    fixture.subscribe(fixture.route, ">");
    fixture.subscribe(fixture.route, "a", "crew", 2);
    fixture.subscribe(fixture.route, "a", "watch", 1);
    CHECK(fixture.publish("a") == 1);
    CHECK(fixture.route.take() == "RMSG $G a | crew watch 2\r\nhi\r\n");
    CHECK(fixture.publish("b") == 1);
    CHECK(fixture.route.take() == "RMSG $G b 2\r\nhi\r\n");
  }

  TEST_CASE("a route is chosen in proportion to its queue members") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a", "crew");
    fixture.subscribe(fixture.route, "a", "crew", 3);
    int local = 0;
    for (int i = 0; i < 4000; ++i) {
      REQUIRE(fixture.publish("a") == 1);
      local += fixture.alice.take().empty() ? 0 : 1;
    }
    CHECK(local > 850);  // mean 1000, standard deviation 27
    CHECK(local < 1150);
  }

  TEST_CASE("a queue member that cannot receive a message is skipped") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a", "crew");
    fixture.subscribe(fixture.bob, "a", "crew");
    fixture.alice.destination()->open = false;
    for (int i = 0; i < 20; ++i)
      CHECK(fixture.publish("a") == 1);
    CHECK(fixture.alice.take().empty());
    const Publisher quiet{fixture.bob.destination().get(), false};
    CHECK(fixture.publish("a", quiet) == 0);
  }

  TEST_CASE("a routed message reaches only local clients and the named queue groups") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a");
    fixture.subscribe(fixture.bob, "a", "crew");
    fixture.subscribe(fixture.route, "a");
    CHECK(fixture.arrive(fixture.route) == 1);
    CHECK(fixture.bob.take().empty());
    CHECK(fixture.arrive(fixture.route, "watch crew") == 2);
    CHECK(fixture.bob.take() == "MSG a 1 2\r\nhi\r\n");
    CHECK(fixture.route.take().empty());
  }

  TEST_CASE("a subscription with a maximum is removed after that many messages") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a")->max = 2;
    CHECK(fixture.publish("a") == 1);
    CHECK(fixture.publish("a") == 1);
    CHECK(fixture.publish("a") == 0);
    CHECK(fixture.account.subscriptions().size() == 0);
  }

  TEST_CASE("headers are stripped for a route without header support") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.route, "a");
    fixture.route.destination()->headers = false;
    fixture.dispatcher.publish(
        fixture.worker, fixture.account, {"a", "", "NATS/1.0\r\n\r\nhi", 12}, {});
    CHECK(fixture.route.take() == "RMSG $G a 2\r\nhi\r\n");
  }

  TEST_CASE("messages are not staged for a congested connection on another worker") {
    DispatcherFixture fixture;
    RecordingEndpoint remote(fixture.workers.at(1), ConnectionHandle::Kind::client, 4);
    fixture.subscribe(remote, "a");
    unsigned taken = 0;
    for (int i = 0; i < 1000; ++i)
      taken += fixture.publish("a");
    CHECK(taken > 10);
    CHECK(taken * 15 < 2048);
    CHECK(fixture.worker.outbox().take_congestion());
    CHECK_FALSE(fixture.worker.outbox().take_congestion());
  }
}

TEST_SUITE("broker: dispatcher, interest") {
  TEST_CASE("plain interest is reported when it starts and ends, queue interest on every change") {
    DispatcherFixture fixture;
    InterestLog received;
    fixture.dispatcher.interest().add_listener(received);
    const auto first = fixture.subscribe(fixture.alice, "a");
    const auto second = fixture.subscribe(fixture.bob, "a");
    const auto queue = fixture.subscribe(fixture.bob, "a", "crew");
    fixture.subscribe(fixture.alice, "a", "crew");
    fixture.dispatcher.unsubscribe(fixture.account, *first);
    fixture.dispatcher.unsubscribe(fixture.account, *first);
    fixture.dispatcher.unsubscribe(fixture.account, *second);
    fixture.dispatcher.unsubscribe(fixture.account, *queue);
    const Account* account = &fixture.account;
    CHECK(received.received == std::vector<Interest>{{account, "a", "", 1},
                                                     {account, "a", "crew", 1},
                                                     {account, "a", "crew", 2},
                                                     {account, "a", "", 0},
                                                     {account, "a", "crew", 1}});
  }

  TEST_CASE("a listener added later receives the existing interest") {
    DispatcherFixture fixture;
    fixture.subscribe(fixture.alice, "a");
    fixture.subscribe(fixture.alice, "b", "crew");
    fixture.subscribe(fixture.route, "c");
    InterestLog received;
    fixture.dispatcher.interest().add_listener(received);
    CHECK(received.received.size() == 2);
    CHECK(received.received == fixture.dispatcher.interest().all());
    fixture.dispatcher.interest().remove_listener(received);
    fixture.subscribe(fixture.alice, "d");
    CHECK(received.received.size() == 2);
  }
}

TEST_SUITE("broker: closed connections") {
  TEST_CASE("removing many subscriptions yields to other tasks") {
    Workers workers{1};
    workers.start();
    bool served = false;
    std::promise<bool> served_at_end;
    workers.at(0).post([&](Worker& worker) {
      worker.post([&](Worker&) { served = true; });
      worker.run_in_slices([&, done = 0]() mutable {
        if (++done < 10'000) return true;
        served_at_end.set_value(served);
        return false;
      });
    });
    CHECK(served_at_end.get_future().get());
  }

  TEST_CASE("no queue member behind a closed route is chosen") {
    DispatcherFixture fixture;
    RecordingEndpoint other(fixture.worker, ConnectionHandle::Kind::route, 20);
    fixture.subscribe(fixture.route, "a", "crew", 100);
    fixture.subscribe(other, "a", "crew");
    fixture.route.destination()->open = false;
    for (int i = 0; i < 50; ++i)
      CHECK(fixture.publish("a") == 1);
  }
}
