// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_table.h"

#include <doctest/doctest.h>

using broker::ConnectionHandle;
using broker::Peer;
using broker::PoolSlot;
using broker::RoutePool;
using broker::RouteTable;

namespace {

std::shared_ptr<ConnectionHandle> connection(std::uint64_t rid) {
  return std::make_shared<ConnectionHandle>(ConnectionHandle::Kind::route, 0, rid, "", 1);
}

RouteTable::Outcome add(RouteTable& table,
                        const std::string& server_id,
                        std::shared_ptr<ConnectionHandle> to,
                        std::vector<nats::Url> configured = {}) {
  Peer peer;
  peer.info.server_id = server_id;
  peer.to = std::move(to);
  peer.configured = std::move(configured);
  return table.add(peer, 1);
}

// Adds a pool connection. Returns its slot; nothing if there is none left.
std::optional<PoolSlot> add_to_pool(RouteTable& table,
                                    const std::string& server_id,
                                    const std::shared_ptr<ConnectionHandle>& to,
                                    std::optional<PoolSlot> place) {
  Peer peer{.to = to, .dialed_here = !place, .has_pool = true};
  peer.info.server_id = server_id;
  if (place) peer.slot = *place;
  if (table.add(peer, 3) == RouteTable::Outcome::already_connected) return std::nullopt;
  return peer.slot;
}

nats::Url url(int port) {
  nats::Url url;
  url.host = "127.0.0.1";
  url.port = port;
  return url;
}

}  // namespace

TEST_SUITE("broker: route table") {
  TEST_CASE("the first connection to a server is kept") {
    RouteTable table;
    const auto first = connection(1);
    const auto second = connection(2);
    CHECK(add(table, "N1", first) == RouteTable::Outcome::first);
    CHECK(add(table, "N1", second) == RouteTable::Outcome::already_connected);
    CHECK(table.size() == 1);
    CHECK(table.find(*first));
    CHECK_FALSE(table.find(*second));
  }

  TEST_CASE("the kept connection inherits the configured routes of its duplicate") {
    RouteTable table;
    const auto first = connection(1);
    add(table, "N1", first);
    add(table, "N1", connection(2), {url(6222)});
    const auto gone = table.remove(*first);
    REQUIRE(gone);
    CHECK(gone->peer.configured == std::vector{url(6222)});
  }

  TEST_CASE("closing a duplicate does not affect the kept route") {
    RouteTable table;
    const auto second = connection(2);
    add(table, "N1", connection(1));
    add(table, "N1", second);
    CHECK_FALSE(table.remove(*second));
    CHECK(table.has("N1"));
  }

  TEST_CASE("a removed server can reconnect") {
    RouteTable table;
    const auto first = connection(1);
    add(table, "N1", first);
    table.remove(*first);
    CHECK_FALSE(table.has("N1"));
    CHECK(table.ever_had_peer());
    CHECK(add(table, "N1", connection(2)) == RouteTable::Outcome::first);
  }

  TEST_CASE("a server is marked as a lame duck only once") {
    RouteTable table;
    const auto first = connection(1);
    add(table, "N1", first);
    CHECK(table.mark_lame_duck(*first));
    CHECK_FALSE(table.mark_lame_duck(*first));
    CHECK(table.all().front().lame_duck);
  }

  TEST_CASE("each pool slot has one connection, and a server is removed with its last one") {
    RouteTable table("N5");
    const auto first = connection(1);
    const auto second = connection(2);
    const auto own = connection(3);
    CHECK(add_to_pool(table, "N1", first, PoolSlot{.index = 1}));
    CHECK_FALSE(add_to_pool(table, "N1", connection(9), PoolSlot{.index = 1}));
    CHECK(add_to_pool(table, "N1", own, PoolSlot{.account = "BIG"}));
    CHECK_FALSE(add_to_pool(table, "N1", connection(9), PoolSlot{.account = "BIG"}));
    CHECK(add_to_pool(table, "N1", second, PoolSlot{.index = 0}));
    CHECK(table.size() == 1);
    CHECK(table.connections().size() == 3);
    CHECK_FALSE(table.remove(*first)->server_left);
    CHECK(table.remove(*second)->server_left);
    CHECK_FALSE(table.has("N1"));
    CHECK_FALSE(table.remove(*own)->server_left);
  }

  TEST_CASE("two servers that dial each other fill a pool from its two ends") {
    RouteTable lower("N1");
    RouteTable upper("N2");
    CHECK(add_to_pool(lower, "N2", connection(1), {})->index == 0);
    CHECK(add_to_pool(lower, "N2", connection(2), {})->index == 1);
    CHECK(add_to_pool(upper, "N1", connection(3), {})->index == 2);
    CHECK(add_to_pool(upper, "N1", connection(4), {})->index == 1);
  }

  TEST_CASE("missing pool slots are reported") {
    RouteTable table;
    const RoutePool pool{.size = 2, .accounts = {"BIG"}};
    CHECK(table.missing("N1", pool).empty());
    add_to_pool(table, "N1", connection(1), PoolSlot{});
    CHECK(table.missing("N1", pool) == std::vector<PoolSlot>{{.index = 1}, {.account = "BIG"}});
    add(table, "N2", connection(2));
    CHECK(table.missing("N2", pool).empty());  // no route pool
  }
}
