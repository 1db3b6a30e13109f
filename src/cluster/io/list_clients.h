// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/monitoring.h"

#include <cstdint>
#include <functional>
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

}  // namespace cluster
