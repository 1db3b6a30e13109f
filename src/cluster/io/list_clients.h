// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace cluster {

using ClientPageFetcher = std::function<base::Result<nats::Connz>(std::int64_t offset)>;

// Joins the pages of /connz, each of up to `page_size` clients. The result has every client that
// stayed connected meanwhile, once. Fails with ErrorCode::protocol if a page contradicts the server's
// total.
//
// A server sorts by connection ID, and applies the offset to the clients that it has at that moment.
// Each disconnect therefore shifts the later pages.
// Source: nats-server server/monitor.go, Connz.
base::Result<std::vector<nats::ConnInfo>> list_clients(const ClientPageFetcher& fetch_page,
                                                       std::int64_t page_size);

// Like list_clients(), but fetches only the clients that are newer than `known`, which are in the
// server's order. Returns nullopt if one of those has left: the last one then has another position.
base::Result<std::optional<std::vector<nats::ConnInfo>>> extend_clients(
    std::vector<nats::ConnInfo> known, const ClientPageFetcher& fetch_page, std::int64_t page_size);

// Returns the clients of a listing that extend_clients() can start from. Omits those that are now
// `closed`, and those that may not have logged in and subscribed at the server's time `listed`.
std::vector<nats::ConnInfo> settled_clients(const std::vector<nats::ConnInfo>& clients,
                                            base::WallTime listed,
                                            const std::vector<nats::ConnInfo>& closed);

}  // namespace cluster
