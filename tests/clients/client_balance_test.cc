// SPDX-License-Identifier: Apache-2.0
#include "clients/client_balance.h"

#include <doctest/doctest.h>

using namespace clients;

TEST_SUITE("clients: client balance") {
  TEST_CASE("clients above the mean are surplus, rounded to whole clients") {
    const clients::Load load = {{"A", 61}, {"B", 29}, {"C", 0}};
    CHECK(clients::summarize_load(load).max_over_mean() == doctest::Approx(61.0 / 30));
    CHECK(clients::excess(load, 1) == clients::Load{{"A", 31}});
    CHECK(clients::excess(load, 1.2) == clients::Load{{"A", 28}});
    CHECK(clients::imbalance_reason(load, 1.2).empty());
    CHECK(clients::imbalance_reason({{"A", 4}, {"B", 0}, {"C", 0}}, 1.2).empty());
    CHECK(clients::imbalance_reason({{"A", 2}, {"B", 2}, {"C", 0}}, 1.2) ==
          "4 clients on 3 servers cannot be balanced better than 1.50 times the mean");
    CHECK(clients::summarize_load({{"A", 0}, {"B", 0}}).max_over_mean() == doctest::Approx(1));
    CHECK(clients::excess({{"A", 34}, {"B", 35}, {"C", 21}}, 1) ==
          clients::Load{{"A", 4}, {"B", 5}});
    CHECK(clients::excess({{"A", 34}, {"B", 37}, {"C", 19}}, 1.2) ==
          clients::Load{{"A", 1}, {"B", 4}});
    CHECK(clients::excess({{"A", 3}, {"B", 2}, {"C", 1}}, 1.2) == clients::Load{{"A", 1}});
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
