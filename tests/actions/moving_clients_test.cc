// SPDX-License-Identifier: Apache-2.0
#include "actions/common/reconnects.h"
#include "clients/pacing.h"
#include "playbook/forecast.h"

#include <doctest/doctest.h>

using namespace actions;

namespace {

nats::ConnInfo client(const std::string& name, const std::string& ip = "10.0.0.7") {
  nats::ConnInfo info;
  info.name = name;
  info.ip = ip;
  info.lang = "go";
  info.version = "1.31.0";
  info.kind = "Client";
  return info;
}

nats::ConnInfo subscriber(const std::string& name, int subscriptions = 1) {
  auto info = client(name);
  info.subscriptions = subscriptions;
  return info;
}

cluster::Snapshot servers(double cpu_of_b = 0, int slow_on_b = 0) {
  cluster::Snapshot snapshot;
  for (const auto* name : {"A", "B"}) {
    auto& sample = snapshot.nodes[name];
    sample.varz.emplace();
    sample.varz->cores = 4;
  }
  snapshot.nodes["B"].varz->cpu = cpu_of_b;
  snapshot.nodes["B"].varz->slow_consumers = slow_on_b;
  return snapshot;
}

}  // namespace

TEST_SUITE("actions: pacing") {
  TEST_CASE("batches grow while the other servers keep up, and shrink otherwise") {
    CHECK(clients::first_batch(100) == 10);
    CHECK(clients::first_batch(3) == 1);
    const auto backpressure = [](int sent, int taken_on, const cluster::Snapshot& now = servers()) {
      auto result = clients::measure_backpressure("A", servers(), now);
      result.sent = sent;
      result.accepted = taken_on;
      return result;
    };
    CHECK(clients::next_batch(10, backpressure(10, 10)) == 20);
    CHECK(clients::next_batch(10, backpressure(10, 4)) == 5);  // six have not reconnected
    CHECK(clients::next_batch(10, backpressure(10, 10, servers(390))) == 5);  // of 400 % CPU
    CHECK(clients::next_batch(10, backpressure(10, 10, servers(0, 1))) == 5);
    CHECK(clients::next_batch(1, backpressure(1, 0)) == 1);
    CHECK(clients::next_batch(2, backpressure(2, 1)) == 4);  // one may disconnect for good
    auto slow = backpressure(10, 10);
    slow.has_slow_logins = true;
    CHECK(clients::next_batch(10, slow) == 5);
  }

  TEST_CASE("without backpressure the number of batches matches the forecast") {
    for (const int clients : {1, 7, 60, 1000}) {
      CAPTURE(clients);
      using std::chrono::milliseconds;
      auto expected = milliseconds(1000 + 2 * clients);  // the exit, and requests for each client
      for (int left = clients, batch = clients::first_batch(clients); left > 0;) {
        const auto sent = std::min(batch, left);
        left -= sent;
        expected += std::min(sent * milliseconds(10), milliseconds(500)) + milliseconds(100);
        batch = clients::next_batch(sent, {.sent = sent, .accepted = sent});
      }
      const auto takes = [](double count) {
        const plan::Policy::Drain drain{.duration = std::chrono::minutes(2), .grace = {}};
        return playbook::batched_drain_time(drain, count);
      };
      CHECK(takes(clients) == expected);
    }
  }
}

TEST_SUITE("actions: reconnects") {
  TEST_CASE("clients that did not reconnect are identified by name and host") {
    const auto gone =
        clients::count_clients({client("orders"), client("orders"), client("", "10.0.0.8")});
    auto before = gone;
    before[{"invoices", "10.0.0.7", "go"}].connections = 3;
    const auto now = clients::count_clients({client("orders"), client("orders", "10.0.0.9")});
    CHECK(clients::client_names(clients::missing(gone, before, now)) ==
          "unnamed go client (10.0.0.8), orders (10.0.0.7)");
    CHECK(clients::client_names(clients::missing(gone, before, {})) ==
          "unnamed go client (10.0.0.8), 2 × orders (10.0.0.7)");
    CHECK(clients::missing(gone, before, before).empty());
  }

  TEST_CASE("a client has reconnected when it is authenticated and has its subscriptions") {
    const auto gone =
        clients::count_clients({subscriber("orders"), subscriber("orders"), client("publisher")});
    const auto logging =
        clients::count_clients({subscriber("orders"), client("orders"), client("publisher")});
    CHECK(clients::client_names(clients::missing(gone, gone, logging)) == "orders (10.0.0.7)");
    CHECK(clients::count_pending_logins(gone, logging) == 1);
    CHECK(clients::missing(gone, gone, gone).empty());
    CHECK(clients::count_pending_logins(gone, {}) == 0);  // they have not reconnected
    CHECK(clients::count_unnamed_logins(
              gone, clients::count_clients({client(""), client("publisher")})) == 1);
  }

  TEST_CASE("natsctl's handover connections are not counted as clients") {
    CHECK(clients::count_clients({client("natsctl system"), client("natsctl probe, handover")})
              .empty());
    CHECK(clients::count_clients({client("natsctl probe, plain")}).size() == 1);
  }
}
