// SPDX-License-Identifier: Apache-2.0
#include "broker/cluster/route_pool.h"

#include <doctest/doctest.h>

using broker::pool_index;
using broker::RouteAccounts;
using broker::RoutePool;

TEST_SUITE("broker: route pool") {
  // The hashes are the published test vectors of FNV-1a.
  TEST_CASE("an account's pool slot is the hash of its name") {
    CHECK(pool_index("a", 1000) == 0xe40c292c % 1000);
    CHECK(pool_index("foobar", 1000) == 0xbf9cf968 % 1000);
    CHECK(pool_index("foobar", 1) == 0);
    CHECK(pool_index("foobar", -1) == 0);
  }

  TEST_CASE("each account is carried by one connection") {
    const auto pool = std::make_shared<const RoutePool>(RoutePool{.size = 3, .accounts = {"BIG"}});
    for (const char* account : {"$G", "RED", "BIG", "PINK"}) {
      CAPTURE(account);
      int carriers = RouteAccounts(pool, {.account = "BIG"}).carries(account) ? 1 : 0;
      for (int index = 0; index < 3; ++index)
        carriers += RouteAccounts(pool, {.index = index}).carries(account) ? 1 : 0;
      CHECK(carriers == 1);
      CHECK(RouteAccounts().carries(account));
    }
    CHECK_FALSE(RouteAccounts(pool, {.account = "BIG"}).names_accounts());
    CHECK(RouteAccounts(pool, {.index = 1}).names_accounts());
  }
}
