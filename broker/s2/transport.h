// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/connection.h"
#include "broker/net/transport.h"
#include "broker/s2/stream.h"

#include <memory>
#include <string_view>

namespace broker {

// Returns a transport that compresses both directions of `below` and becomes its handler.
// `initial_input` contains data already received from the peer.
std::unique_ptr<Transport> s2_transport(EventLoop& loop,
                                        std::unique_ptr<Transport> below,
                                        TransportHandler& handler,
                                        S2Level level,
                                        std::string_view initial_input);

// Like s2_transport(), but adds compression to an existing connection. See
// Connection::change_transport().
Connection::Layer s2_layer(EventLoop& loop, S2Level level);

}  // namespace broker
