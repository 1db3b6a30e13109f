// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"

#include <memory>

namespace probe {

// Connects a subscriber with the library's defaults, like an ordinary application. It records what
// it receives in the ledger. The ledger and the clock must outlive the connection.
base::Result<std::unique_ptr<net::NatsConnection>> connect_plain_subscriber(
    const ServerList& servers, MessageLedger& ledger, base::Clock& clock);

}  // namespace probe
