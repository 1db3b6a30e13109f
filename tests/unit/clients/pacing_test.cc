// SPDX-License-Identifier: Apache-2.0
#include "clients/pacing.h"

#include <doctest/doctest.h>

namespace {

clients::Connection connection_on(const std::string& node,
                                  std::uint64_t cid,
                                  const std::string& name,
                                  const std::vector<std::string>& subjects = {}) {
  return {node,
          {.cid = cid,
           .subscriptions = std::ssize(subjects),
           .name = name,
           .lang = "go",
           .subscriptions_list = subjects}};
}

std::vector<nats::ConnInfo> clients_of(const clients::Connections& connections) {
  std::vector<nats::ConnInfo> clients;
  for (const auto& connection : connections)
    clients.push_back(connection.client);
  return clients;
}

}  // namespace

TEST_SUITE("clients: batches") {
  TEST_CASE("a batch leaves half of the subscribers of a subject online") {
    const clients::Connections all = {connection_on("A", 1, "blue", {"price", "_INBOX.1"}),
                                      connection_on("A", 2, "green", {"price"}),
                                      connection_on("A", 3, "mailer", {"mail"}),
                                      connection_on("A", 4, "shop")};
    const auto batch = [&](int size) {
      return clients::describe_applications(clients::choose_batch(clients_of(all), all, size));
    };
    CHECK(batch(4) == "blue, mailer, shop");
    CHECK(batch(2) == "blue, mailer");
  }

  TEST_CASE("an auth callout service is disconnected in a batch of its own") {
    const clients::Connections all = {connection_on("A", 1, "callout", {"$SYS.REQ.USER.AUTH"}),
                                      connection_on("A", 2, "shop")};
    auto candidates = clients_of(all);
    CHECK(clients::describe_applications(clients::choose_batch(candidates, all, 2)) == "callout");
    std::swap(candidates[0], candidates[1]);
    CHECK(clients::describe_applications(clients::choose_batch(candidates, all, 2)) == "shop");
  }

  TEST_CASE("a best-effort step skips short-lived clients and the sole subscriber of a subject") {
    const clients::Connections all = {connection_on("A", 1, "pricing", {"price"}),
                                      connection_on("B", 1, "pricing", {"price"}),
                                      connection_on("A", 2, "mailer", {"mail"}),
                                      connection_on("A", 3, "shop", {"_INBOX.1.*"}),
                                      connection_on("A", 4, "cron")};
    const base::WallTime now(std::chrono::seconds(5));
    auto finished = all.back().client;
    finished.stop = now;
    finished.reason = "Client Closed";
    CHECK(clients::describe_applications(
              clients::find_safe_to_disconnect("A", all, {finished}, {}, now)) == "pricing, shop");
  }

  TEST_CASE("a best-effort step does not move a consumer's client twice within a second") {
    const clients::Connections all = {connection_on("A", 1, "worker", {"_INBOX.1"}),
                                      connection_on("A", 2, "shop", {"_INBOX.2.*"})};
    const auto find_after = [&](base::nanoseconds age) {
      return clients::describe_applications(
          clients::find_safe_to_disconnect("A", all, {}, {}, base::WallTime(age)));
    };
    CHECK(find_after(std::chrono::milliseconds(75)) == "shop");
    CHECK(find_after(std::chrono::seconds(1)) == "shop, worker");
  }

  TEST_CASE(
      "a sole subscriber may be moved if it has reconnected before and its traffic has pauses") {
    clients::Connections all = {connection_on("A", 1, "mailer", {"mail"}),
                                connection_on("A", 2, "ticker", {"ticks"}),
                                connection_on("A", 3, "callout", {"$SYS.REQ.USER.AUTH"})};
    all[1].client.out_msgs = 5000;
    all[1].client.last_activity = all[1].client.start + std::chrono::seconds(1);
    clients::ExpectedClients expected;
    expected.add(clients_of(all), clients_of(all), {});
    CHECK(clients::find_safe_to_disconnect("A", all, {}, expected, {}).empty());
    expected.confirm(clients_of(all));
    CHECK(clients::describe_applications(
              clients::find_safe_to_disconnect("A", all, {}, expected, {})) == "mailer");
    all[0].client.type = "mqtt";
    CHECK(clients::find_safe_to_disconnect("A", all, {}, expected, {}).empty());
  }

  TEST_CASE("a client counts as moved once it has authenticated and resubscribed") {
    auto orders = connection_on("A", 1, "orders", {"orders"});
    orders.client.account = "APP";
    const clients::Connections before = {orders, connection_on("B", 1, "orders", {"orders"})};
    const auto arrivals_with = [&](const clients::Connection& added) {
      return clients::find_arrivals("A", {orders.client}, before, {before.back(), added});
    };
    auto next = connection_on("B", 2, "orders");
    CHECK(arrivals_with(next).authenticating.size() == 1);
    next.client.account = "APP";
    CHECK(arrivals_with(next).missing.size() == 1);
    next.client.subscriptions = 1;
    CHECK(arrivals_with(next).moved == 1);
    next.node = "A";
    CHECK(arrivals_with(next).returned == 1);
    CHECK(arrivals_with(orders).missing.size() == 1);  // it is still listed
  }

  TEST_CASE("servers are busy if they lack CPU time or have new slow consumers") {
    const auto servers = [](double cpu, int slow_consumers) {
      cluster::Snapshot snapshot;
      auto& varz = snapshot.nodes["B"].varz.emplace();
      varz.cores = 4;
      varz.cpu = cpu;
      varz.slow_consumers = slow_consumers;
      return snapshot;
    };
    CHECK_FALSE(clients::are_others_busy("A", servers(0, 1), servers(200, 1)));
    CHECK(clients::are_others_busy("A", servers(0, 1), servers(390, 1)));
    CHECK(clients::are_others_busy("A", servers(0, 1), servers(0, 2)));
    CHECK_FALSE(clients::are_others_busy("B", servers(0, 1), servers(390, 2)));
  }
}

TEST_SUITE("clients: departures") {
  TEST_CASE("only notified clients that disconnect or drain prolong the grace period") {
    const nats::ConnInfo plain{.cid = 1, .subscriptions = 3};
    const nats::ConnInfo worker{.cid = 2, .subscriptions = 3};
    const nats::ConnInfo draining_worker{.cid = 2, .subscriptions = 1};
    const nats::ConnInfo newcomer{.cid = 3};
    clients::Departures departures({plain, worker});
    CHECK_FALSE(departures.update({plain, worker, newcomer}));
    CHECK_FALSE(departures.update({plain, worker}));
    CHECK(departures.update({plain, draining_worker}));
    CHECK(departures.update({plain, draining_worker}));
    CHECK(departures.update({plain}));
    CHECK_FALSE(departures.update({plain}));
  }

  TEST_CASE("the usual churn of a large fleet does not prolong the grace period") {
    std::vector<nats::ConnInfo> fleet(5000);
    for (std::size_t i = 0; i < fleet.size(); ++i)
      fleet[i].cid = i;
    clients::Departures departures(fleet);
    fleet.resize(4998);
    CHECK_FALSE(departures.update(fleet));
    fleet.resize(4900);
    CHECK(departures.update(fleet));
  }

  TEST_CASE("a client whose subscriptions come and go is not draining") {
    const nats::ConnInfo reading{.cid = 1, .subscriptions = 2};
    const nats::ConnInfo idle{.cid = 1, .subscriptions = 1};
    clients::Departures departures({reading});
    CHECK(departures.update({idle}));
    CHECK_FALSE(departures.update({reading}));
    CHECK_FALSE(departures.update({idle}));
  }
}
