// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/monitoring_client.h"
#include "nats/jetstream.h"

#include <cstdint>

namespace cluster {

// Fetches all accounts, streams and consumers of a server, in no particular order. `timeout` applies
// to each request. `subscriptions` is the server's total, which bounds the size of the response.
//
// Never returns a partial list. Fails with ErrorCode::protocol if the pages do not add up to the
// server's own totals, or if an account is too large for this kind of client.
base::Result<nats::Jsz> fetch_jsz(MonitoringClient& server,
                                  base::nanoseconds timeout,
                                  std::int64_t subscriptions);

}  // namespace cluster
