// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/list_clients.h"

#include <algorithm>
#include <numeric>

#include <doctest/doctest.h>

namespace {

constexpr std::int64_t kClientPageSize = 10;

// A server whose oldest clients disconnect after the first page.
struct PagedClients {
  explicit PagedClients(std::size_t count) : ids(count) { std::iota(ids.begin(), ids.end(), 1); }

  base::Result<std::vector<nats::ConnInfo>> list() {
    const auto fetch = [&](std::int64_t offset) -> base::Result<nats::Connz> {
      nats::Connz page;
      page.total = std::ssize(ids);
      for (auto i = offset; i < std::min(page.total, offset + limit); ++i)
        page.connections.emplace_back().cid = ids[static_cast<std::size_t>(i)];
      ids.erase(ids.begin(), ids.begin() + std::exchange(leaving, 0));
      return page;
    };
    return cluster::list_clients(fetch, kClientPageSize);
  }

  std::vector<std::uint64_t> ids;
  std::int64_t leaving = 0;
  std::int64_t limit = kClientPageSize;
};

}  // namespace

TEST_SUITE("cluster: list of clients") {
  TEST_CASE("each client that stays is listed once, however many others disconnect") {
    for (const std::int64_t count : {0, 9, 10, 11, 19, 35}) {
      for (std::int64_t leaving = 0; leaving <= count; ++leaving) {
        CAPTURE(count);
        CAPTURE(leaving);
        PagedClients server(static_cast<std::size_t>(count));
        server.leaving = leaving;
        const auto clients = server.list();
        REQUIRE(clients);
        for (const auto id : server.ids)
          CHECK(std::ranges::count(*clients, id, &nats::ConnInfo::cid) == 1);
      }
    }
  }

  TEST_CASE("a page that is shorter than the server's total implies is an error") {
    PagedClients server(8);
    server.limit = 5;
    const auto clients = server.list();
    REQUIRE_FALSE(clients);
    CHECK(clients.error().code == base::ErrorCode::protocol);
  }
}
