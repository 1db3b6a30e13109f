// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"

#include <memory>

namespace probe {

// Connects a traffic probe subscriber that uses the client library's default settings, like an
// ordinary application. The subscriber reports each received message to `ledger`. `ledger` and
// `clock` must outlive the connection.
base::Result<std::unique_ptr<net::NatsConnection>> connect_plain_subscriber(
    const ServerList& servers, MessageLedger& ledger, base::Clock& clock);

}  // namespace probe
