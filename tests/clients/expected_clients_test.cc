// SPDX-License-Identifier: Apache-2.0
#include "clients/expected_clients.h"

#include "probe/probe_connection.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using ConnectionList = std::vector<nats::ConnInfo>;

constexpr base::WallTime kListed(100s);

nats::ConnInfo go_client(const std::string& name, const std::string& ip = "10.0.0.1") {
  return {.ip = ip, .subscriptions = 1, .name = name, .lang = "go"};
}

nats::ConnInfo subscriber(const std::vector<std::string>& subjects, int port = 1000) {
  auto client = go_client("shop");
  client.port = port;
  for (const auto& subject : subjects)
    client.subscriptions_list_detail.push_back({.subject = subject});
  return client;
}

nats::ConnInfo closed_at(nats::ConnInfo client, base::WallTime time, const std::string& reason) {
  client.stop = time;
  client.reason = reason;
  return client;
}

clients::ExpectedClients expecting(const ConnectionList& leaving, const ConnectionList& all) {
  clients::ExpectedClients expected;
  expected.add(leaving, all, {"batch-*"}, kListed);
  return clients::ExpectedClients::from_json(expected.to_json());
}

std::string missing_from(clients::ExpectedClients expected, const ConnectionList& now) {
  return expected.update(now).text();
}

}  // namespace

TEST_SUITE("actions: expected clients") {
  TEST_CASE("a client is back when it has its subscriptions, from any address") {
    const auto orders = go_client("orders");
    const auto expected = expecting({orders}, {orders, go_client("not-disconnected")});
    auto unsubscribed = orders;
    unsubscribed.subscriptions = 0;
    CHECK(missing_from(expected, {go_client("another")}) == "orders (10.0.0.1)");
    CHECK(missing_from(expected, {unsubscribed}) == "orders (10.0.0.1)");
    CHECK(missing_from(expected, {orders}) == "");
    CHECK(missing_from(expected, {go_client("orders", "127.0.0.1")}) == "");
  }

  TEST_CASE("a client of the same name on another server does not replace a missing one") {
    const auto leaving = go_client("", "10.0.0.1");
    const auto staying = go_client("", "10.0.0.2");
    auto expected = expecting({leaving}, {leaving, staying});
    CHECK(missing_from(expected, {staying}) == "unnamed go client (10.0.0.1)");
    expected.give_up();
    CHECK_FALSE(expected.is_waiting());
    expected.add({staying}, {staying}, {}, kListed + 1min);  // the next node
    CHECK(expected.is_waiting());
    CHECK(missing_from(expected, {staying}) == "unnamed go client (10.0.0.1)");
  }

  TEST_CASE("only a connection that the client has ended itself since explains its absence") {
    const auto job = go_client("job");
    const auto expected = expecting({job}, {job});
    CHECK(missing_from(expected, {closed_at(job, kListed + 1s, "Client Closed")}) == "");
    CHECK(missing_from(expected, {closed_at(job, kListed - 1s, "Client Closed")}) != "");
    CHECK(missing_from(expected, {closed_at(job, kListed + 1s, "Kicked")}) != "");
    CHECK(missing_from(expected, {closed_at(job, kListed + 1s, "Authentication Failure")}) != "");
  }

  TEST_CASE(
      "connections that come and go do not stand in for a long-lived client or a subscriber") {
    auto service = go_client("");
    auto recent = service;
    recent.start = kListed - 1s;
    auto passing = closed_at(service, kListed + 3s, "Client Closed");
    passing.start = kListed + 2s;
    CHECK(missing_from(expecting({service}, {service}), {passing}) != "");
    CHECK(missing_from(expecting({recent}, {recent}), {passing}) != "");
    service.subscriptions = recent.subscriptions = 0;
    CHECK(missing_from(expecting({service}, {service}), {passing}) != "");
    CHECK(missing_from(expecting({recent}, {recent}), {passing}) == "");
  }

  TEST_CASE("a job may finish on the draining server, but a service must come back") {
    const auto service = go_client("service");
    auto job = go_client("job");
    job.subscriptions = 0;
    auto expected = expecting({service, job}, {service, job});
    expected.remove_finished({closed_at(service, kListed + 1s, "Client Closed"),
                              closed_at(job, kListed + 1s, "Client Closed")});
    CHECK(missing_from(expected, {}) == "service (10.0.0.1)");
  }

  TEST_CASE("a client is not back without one of its subjects or queue groups") {
    const auto before = subscriber({"orders", "refunds", "session.1"}, 1);
    const auto expected = expecting({before}, {before});
    CHECK(missing_from(expected, {subscriber({"orders", "session.1"})}) ==
          "shop (10.0.0.1) without its subscription to refunds");
    CHECK(missing_from(expected, {subscriber({"orders", "session.2"})}) != "");
    CHECK(missing_from(expected, {subscriber({"orders", "refunds", "session.2"})}) == "");
    auto worker = subscriber({"jobs"}, 1);
    worker.subscriptions_list_detail.front().qgroup = "q";
    CHECK(missing_from(expecting({worker}, {worker}), {subscriber({"jobs"})}) != "");
    const auto tenant = subscriber({"a", "tenant.Xk3vR8uQmZ1pLw0aB7cD9e.orders"}, 1);
    CHECK(missing_from(expecting({tenant}, {tenant}), {subscriber({"a"})}) != "");
  }

  TEST_CASE("a client that stays connected may change its subscriptions, and replaces none") {
    const auto leaving = subscriber({"orders", "payments"}, 1);
    const auto expected = expecting({leaving}, {leaving, subscriber({"orders", "job.42"}, 2)});
    CHECK(missing_from(expected,
                       {subscriber({"orders", "payments"}, 3), subscriber({"orders"}, 2)}) == "");
    CHECK(missing_from(expected,
                       {subscriber({"orders"}, 3), subscriber({"orders", "job.43"}, 2)}) != "");
  }

  TEST_CASE("the new subject of one client does not replace the lost one of another") {
    const ConnectionList all{subscriber({"u", "payments"}, 1), subscriber({"v"}, 2)};
    const auto expected = expecting(all, all);
    CHECK(missing_from(expected, {subscriber({"u"}, 3), subscriber({"v", "new"}, 4)}) != "");
    CHECK(missing_from(expected, {subscriber({"u", "new"}, 3), subscriber({"v"}, 4)}) == "");
  }

  TEST_CASE("another subscriber of the same name does not replace a missing subscription") {
    const auto leaving = subscriber({"orders", "refunds"}, 1);
    const auto staying = subscriber({"orders", "refunds"}, 2);
    auto expected = expecting({leaving}, {leaving, staying});
    const auto returned = subscriber({"orders"}, 3);
    CHECK(missing_from(expected, {returned, staying}) != "");
    const auto more = subscriber({"orders"}, 4);
    expected.add({more}, {returned, staying, more}, {}, kListed + 1min);  // the next node
    CHECK(missing_from(expected, {returned, staying, more}) != "");
  }

  TEST_CASE("inboxes, and subscriptions that a client has ended, are not expected") {
    const auto before =
        subscriber({"orders", "_INBOX.a.*", "reply.Xk3vR8uQmZ1pLw0aB7cD9e", "job.7"});
    const auto after = subscriber({"orders"}, 2000);
    auto expected = expecting({before}, {before});
    CHECK(missing_from(expected, {after}) == "shop (10.0.0.1) without its subscription to job.7");
    expected.remove_finished({closed_at(subscriber({"orders"}), kListed + 1s, "Kicked")});
    CHECK(missing_from(expected, {after}) == "");
  }

  TEST_CASE("accepted clients, port checks and natsctl's own clients are not expected") {
    const ConnectionList all{
        go_client("batch-7"), {.ip = "10.0.0.9"}, go_client(std::string(probe::kProbeName))};
    CHECK(expecting(all, all).empty());
  }
}
