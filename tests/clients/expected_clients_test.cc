// SPDX-License-Identifier: Apache-2.0
#include "clients/expected_clients.h"

#include "cluster/client_library.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using ConnectionList = std::vector<nats::ConnInfo>;

constexpr base::WallTime kListed(100s);

nats::ConnInfo go_client(const std::string& name, const std::string& ip = "10.0.0.1") {
  return {.ip = ip, .subscriptions = 1, .name = name, .lang = "go"};
}

nats::ConnInfo closed_at(nats::ConnInfo client, base::WallTime time, const std::string& reason) {
  client.stop = time;
  client.reason = reason;
  return client;
}

clients::ExpectedClients expecting(const ConnectionList& leaving, const ConnectionList& all) {
  clients::ExpectedClients expected;
  expected.add(leaving, all, {{"missing-clients:batch-*"}}, kListed);
  return clients::ExpectedClients::from_json(expected.to_json());
}

std::string missing_from(clients::ExpectedClients expected, const ConnectionList& now) {
  return clients::client_names(expected.update(now));
}

}  // namespace

TEST_SUITE("clients: expected clients") {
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

  TEST_CASE("accepted clients, port checks and natsctl's own clients are not expected") {
    const ConnectionList all{
        go_client("batch-7"), {.ip = "10.0.0.9"}, go_client(std::string(cluster::kProbeName))};
    CHECK(expecting(all, all).empty());
  }
}
