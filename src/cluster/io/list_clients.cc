// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/list_clients.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/core.h>

namespace cluster {

namespace {

using ClientList = std::vector<nats::ConnInfo>;

// Appends `page`, which begins at `offset`, and the pages that follow it to `all`.
base::Result<ClientList> append_pages(ClientList all,
                                      std::int64_t offset,
                                      nats::Connz page,
                                      const ClientPageFetcher& fetch_page,
                                      std::int64_t page_size) {
  const auto overlap = std::max<std::int64_t>(1, page_size / 100);
  for (;;) {
    auto& clients = page.connections;
    // Only a page that overlaps the list so far proves that no client lies between them.
    if (offset > 0 && (clients.empty() || clients.front().cid > all.back().cid)) {
      offset = std::max<std::int64_t>(0, std::min(offset, page.total) - page_size / 2);
      page = TRY(fetch_page(offset));
      continue;
    }

    const auto end = offset + std::ssize(clients);
    if (std::ssize(clients) < page_size && end < page.total)
      return base::Error(base::ErrorCode::protocol,
                         fmt::format("/connz lists only {} of {} clients", end, page.total));
    if (!all.empty())
      std::erase_if(clients, [&](const auto& client) { return client.cid <= all.back().cid; });
    all.append_range(std::views::as_rvalue(clients));
    if (end >= page.total) return all;
    offset = end - overlap;
    page = TRY(fetch_page(offset));
  }
}

}  // namespace

base::Result<ClientList> list_clients(const ClientPageFetcher& fetch_page, std::int64_t page_size) {
  return append_pages({}, 0, TRY(fetch_page(0)), fetch_page, page_size);
}

base::Result<std::optional<ClientList>> extend_clients(ClientList known,
                                                       const ClientPageFetcher& fetch_page,
                                                       std::int64_t page_size) {
  if (known.empty()) return std::optional<ClientList>();
  const auto offset = std::ssize(known) - 1;
  auto page = TRY(fetch_page(offset));
  // A restarted server uses the same IDs again.
  const auto identity = [](const auto& client) { return std::pair(client.cid, client.start); };
  if (page.connections.empty() || identity(page.connections.front()) != identity(known.back()))
    return std::optional<ClientList>();
  return std::optional(
      TRY(append_pages(std::move(known), offset, std::move(page), fetch_page, page_size)));
}

ClientList settled_clients(const ClientList& clients,
                           base::WallTime listed,
                           const ClientList& closed) {
  constexpr auto kTimeToSettle = std::chrono::seconds(3);  // auth times out after 2 s
  const std::set left(std::from_range, std::views::transform(closed, &nats::ConnInfo::cid));
  const auto is_settled = [&](const auto& client) {
    return listed - client.start >= kTimeToSettle;
  };
  const auto has_stayed = [&](const auto& client) { return !left.contains(client.cid); };
  return {std::from_range,
          clients | std::views::take_while(is_settled) | std::views::filter(has_stayed)};
}

}  // namespace cluster
