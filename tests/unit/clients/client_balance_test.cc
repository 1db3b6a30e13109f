// SPDX-License-Identifier: Apache-2.0
#include "clients/client_balance.h"

#include <algorithm>
#include <vector>

#include <doctest/doctest.h>

using namespace clients;

TEST_SUITE("clients: client balance") {
  TEST_CASE("a handful of clients is not worth moving, unless one server has most of them") {
    CHECK_FALSE(clients::is_worth_balancing({{"A", 5}, {"B", 0}, {"C", 0}}));
    CHECK_FALSE(clients::is_worth_balancing({{"A", 34}, {"B", 37}, {"C", 19}}));
    CHECK(clients::is_worth_balancing({{"A", 8}, {"B", 3}}));
    CHECK(clients::is_worth_balancing({{"A", 45}, {"B", 45}, {"C", 0}}));
  }

  // The system tests with real clients rely on this, since those reconnect at random.
  TEST_CASE("every imbalance is corrected with 19 clients on two servers, or 150 on three") {
    std::vector<Load> loads;
    for (int on_a = 0; on_a <= 19; ++on_a)
      loads.push_back({{"A", on_a}, {"B", 19 - on_a}});
    for (int on_a = 0; on_a <= 150; ++on_a) {
      for (int on_b = 0; on_a + on_b <= 150; ++on_b)
        loads.push_back({{"A", on_a}, {"B", on_b}, {"C", 150 - on_a - on_b}});
    }
    const auto is_left_uneven = [](const Load& load) {
      return !excess(load).empty() && !is_worth_balancing(load);
    };
    CHECK(std::ranges::count_if(loads, is_left_uneven) == 0);
    CHECK(is_left_uneven({{"A", 13}, {"B", 7}}));
    CHECK(is_left_uneven({{"A", 26}, {"B", 23}, {"C", 11}}));
  }

  TEST_CASE("no server keeps more than 1.2 times the mean, rounded up") {
    CHECK(excess({{"A", 61}, {"B", 29}, {"C", 0}}) == Load{{"A", 28}});
    CHECK(excess({{"A", 34}, {"B", 36}, {"C", 20}}).empty());
    CHECK(excess({{"A", 34}, {"B", 37}, {"C", 19}}) == Load{{"A", 1}, {"B", 4}});
    CHECK(excess({{"A", 0}, {"B", 11}}) == Load{{"B", 5}});
    CHECK(excess({{"A", 4}, {"B", 7}}).empty());
    CHECK(excess({{"A", 2}, {"B", 2}, {"C", 0}}).empty());
    CHECK(excess({{"A", 1}, {"B", 0}}).empty());
    CHECK(excess({{"A", 0}, {"B", 0}}).empty());
  }

  TEST_CASE("the client counts per server fit on one line") {
    Load load = {{"A", 5}, {"B", 6}};
    CHECK(describe_load(load) == "A 5, B 6");
    for (const auto* node : {"C", "D", "E", "F", "G", "H"})
      load[node] = 9;
    CHECK(describe_load(load) == "5 to 9 per server");
  }

  TEST_CASE("clients with the least traffic move first") {
    const auto client = [](std::uint64_t cid, int messages, int seconds) {
      nats::ConnInfo info;
      info.cid = cid;
      info.out_msgs = messages;
      info.last_activity = info.start + std::chrono::seconds(seconds);
      return info;
    };
    const auto sorted = clients::quietest_first(
        {client(1, 1000, 10), client(2, 1000, 1000), client(3, 0, 0), client(4, 5, 0)});
    std::vector<std::uint64_t> order;
    for (const auto& info : sorted)
      order.push_back(info.cid);
    CHECK(order == std::vector<std::uint64_t>{3, 2, 4, 1});
  }
}
