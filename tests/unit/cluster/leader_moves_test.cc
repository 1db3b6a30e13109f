// SPDX-License-Identifier: Apache-2.0
#include "cluster/leader_moves.h"

#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

using cluster::LeaderMoves;

// A leads the stream ORDERS and its consumers 0, 1, ... Consumer 0 has a pull request, and 3 a message.
struct LedByA {
  cluster::Snapshot now;
  cluster::RaftGroups groups;

  LedByA(const std::string& version, int consumers) {
    support::FakeCluster servers({"A", "B", "D"});
    support::FakeJetStream jetstream;
    for (int i = 0; i < consumers; ++i)
      jetstream.streams[0].consumers.push_back({.name = std::to_string(i)});
    jetstream.show(servers, [](const std::string&, nats::Jsz& jsz) {
      for (auto& consumer : jsz.account_details[0].stream_detail[0].consumer_detail) {
        consumer.num_waiting = consumer.name == "0" ? 1 : 0;
        consumer.num_pending = consumer.name == "3" ? 1 : 0;
      }
    });
    servers.change("A", [&](auto& a) { a.version = version; });
    now = servers.snapshot(base::Time());
    groups = cluster::raft_groups(now);
  }

  // Returns the next leaders in the order of the groups.
  std::string next_leaders(const std::vector<std::string>& later) const {
    std::string names;
    for (const auto& [key, node] : cluster::moves_before_stop(now, groups, "A", later))
      names += node;
    return names;
  }

  LeaderMoves balance_consumers() const {
    std::vector<const cluster::RaftGroupView*> consumers;
    for (const auto& [key, group] : groups) {
      if (!group.consumer.empty()) consumers.push_back(&group);
    }
    return cluster::moves_to_balance(now, consumers);
  }
};

}  // namespace

TEST_SUITE("cluster: leader moves") {
  TEST_CASE("leaders move to servers with no pending restart, or else to the last to restart") {
    const LedByA leaders("2.11.0", 3);
    CHECK(leaders.next_leaders({"B", "D"}) == "DDDD");
    CHECK(leaders.next_leaders({"D", "B"}) == "BBBB");
    CHECK(leaders.next_leaders({"D"}) == "BBBB");
    CHECK(leaders.next_leaders({}) == "BDBD");
    CHECK(cluster::moves_before_stop(leaders.now, leaders.groups, "B", {"D"}).empty());
  }

  TEST_CASE("before 2.11 a few streams and idle consumers are left to lame duck mode") {
    const LedByA leaders("2.10.27", 4);
    CHECK(cluster::moves_before_stop(leaders.now, leaders.groups, "A", {"B", "D"}) ==
          LeaderMoves{{"APP/ORDERS/0", ""}, {"APP/ORDERS/3", ""}});
  }

  TEST_CASE("before 2.11 streams step down if their server leads a hundred groups") {
    const LedByA leaders("2.10.27", 100);
    CHECK(cluster::moves_before_stop(leaders.now, leaders.groups, "A", {"B", "D"}) ==
          LeaderMoves{{"APP/ORDERS", ""}, {"APP/ORDERS/0", ""}, {"APP/ORDERS/3", ""}});
  }

  TEST_CASE("a rebalance moves only the leaders above 1.2 times the mean, and idle ones first") {
    const auto moves = LedByA("2.11.0", 30).balance_consumers();
    CHECK(moves.size() == 18);
    CHECK(std::ranges::count(moves, "B", &LeaderMoves::value_type::second) == 9);
    CHECK_FALSE(moves.contains("APP/ORDERS/0"));
    CHECK(LedByA("2.11.0", 1).balance_consumers().empty());
    CHECK(LedByA("2.10.27", 2).balance_consumers() == LeaderMoves{{"APP/ORDERS/1", ""}});
  }
}
