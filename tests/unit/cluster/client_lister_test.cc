// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/client_lister.h"

#include "tests/support/fake_clock.h"

#include <algorithm>
#include <ranges>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

// Answers /connz as nats-server does, and counts the connections in its responses.
class ListedServer final : public cluster::MonitoringClient {
 public:
  explicit ListedServer(int count) {
    connect(count);
    now += 1min;
  }

  base::Result<base::Json> request(cluster::MonitoringEndpoint,
                                   const base::Json& options,
                                   base::nanoseconds) override {
    const auto& all = options["state"].integer() == cluster::kClosedConnections ? closed : open;
    nats::Connz page;
    page.now = now;
    page.total = std::ssize(all);
    page.connections.append_range(all | std::views::drop(options["offset"].integer()) |
                                  std::views::take(options["limit"].integer()));
    sent += std::ssize(page.connections);
    return page.to_json();
  }

  void connect(int count) {
    for (int i = 0; i < count; ++i)
      open.push_back({.cid = ++last_id, .start = now});
  }

  void close_oldest(int count) {
    closed.insert(closed.begin(), open.begin(), open.begin() + count);
    open.erase(open.begin(), open.begin() + count);
  }

  // Checks that the lister returns exactly the open connections.
  std::vector<nats::ConnInfo> list(cluster::Counters counters = cluster::Counters::recent,
                                   cluster::Subjects subjects = cluster::Subjects::omit) {
    sent = 0;
    const auto listed = lister.list(subjects, counters, std::ssize(open));
    REQUIRE(listed);
    const auto identity = [](const auto& client) { return std::pair(client.cid, client.start); };
    CHECK(std::ranges::equal(*listed, open, {}, identity, identity));
    return *listed;
  }

  base::WallTime now = std::chrono::sys_days(2026y / 1 / 1);
  std::uint64_t last_id = 0;
  std::vector<nats::ConnInfo> open;
  std::vector<nats::ConnInfo> closed;  // the latest first
  std::int64_t sent = 0;
  support::FakeClock clock{support::FakeClock::Waits::jump};
  cluster::ClientLister lister{*this, clock};
};

}  // namespace

TEST_SUITE("cluster: client lister") {
  TEST_CASE("of many clients, only those that have come and gone are fetched again") {
    ListedServer server(1200);
    server.list();
    server.close_oldest(3);
    server.connect(5);
    server.list();
    CHECK(server.sent == 3 + 1 + 5);
  }

  TEST_CASE("the list is exact after any number of departures, and after a restart") {
    ListedServer server(1300);
    server.list();
    server.close_oldest(100);
    server.connect(100);
    server.now += 1min;
    server.list();

    for (auto& client : server.open)
      client.start += 1s;  // the same IDs in a new process
    server.list();
  }

  TEST_CASE("a client that had just connected is fetched again") {
    ListedServer server(1200);
    server.connect(1);
    server.list();
    server.open.back().subscriptions = 2;
    CHECK(server.list().back().subscriptions == 2);
  }

  TEST_CASE("counters are fetched again on request, after ten seconds, and for few clients") {
    ListedServer server(1200);
    const auto count = [&](cluster::Counters counters) {
      ++server.open.front().out_msgs;
      return server.list(counters).front().out_msgs;
    };
    CHECK(count(cluster::Counters::recent) == 1);
    CHECK(count(cluster::Counters::recent) == 1);
    CHECK(count(cluster::Counters::current) == 3);
    server.clock.wait(10s, {});
    CHECK(count(cluster::Counters::recent) == 4);
    server.open.resize(1000);
    CHECK(count(cluster::Counters::recent) == 5);
  }

  TEST_CASE("a listing without subjects does not serve a reader that needs them") {
    ListedServer server(1200);
    server.list();
    server.open.front().subscriptions_list = {"orders"};
    CHECK(server.list(cluster::Counters::recent, cluster::Subjects::list)
              .front()
              .subscriptions_list.size() == 1);
    CHECK(server.list().front().subscriptions_list.empty());
    CHECK(server.sent == 1);
  }
}
