// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/list_clients.h"

#include <algorithm>

#include <fmt/core.h>

namespace cluster {

base::Result<std::vector<nats::ConnInfo>> list_clients(const ClientPageFetcher& fetch_page,
                                                       std::int64_t page_size) {
  const auto overlap = std::max<std::int64_t>(1, page_size / 100);
  std::vector<nats::ConnInfo> all;
  for (std::int64_t offset = 0;;) {
    auto page = TRY(fetch_page(offset));
    auto& clients = page.connections;
    // Only a page that overlaps the list so far proves that no client lies between them.
    if (offset > 0 && (clients.empty() || clients.front().cid > all.back().cid)) {
      offset = std::max<std::int64_t>(0, std::min(offset, page.total) - page_size / 2);
      continue;
    }

    const auto end = offset + std::ssize(clients);
    if (std::ssize(clients) < page_size && end < page.total)
      return base::Error(base::ErrorCode::protocol,
                         fmt::format("/connz lists only {} of {} clients", end, page.total));
    if (!all.empty())
      std::erase_if(clients, [&](const auto& client) { return client.cid <= all.back().cid; });
    std::ranges::move(clients, std::back_inserter(all));
    if (end >= page.total) return all;
    offset = end - overlap;
  }
}

}  // namespace cluster
