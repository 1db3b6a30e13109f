// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/transport.h"
#include "broker/websocket/client_handshake.h"

#include <memory>

namespace broker {

// The negotiated options of a WebSocket connection.
struct WebsocketMode {
  bool masked = true;           // the peer masks its frames
  bool compression = false;     // permessage-deflate, without context takeover
  bool small_frames = false;    // limits the size of sent frames, which is faster in browsers
  bool whole_messages = false;  // ... but sends each compressed message in one frame
  bool masks = false;           // this side masks its frames, as the client
};

// Creates a WebSocket transport that replaces the handler of `below`. Received messages are read as
// one byte stream; the output of each iteration is sent as one message. Pings are answered; a close
// frame ends the stream. Without compression, frames are read in place, and idle connections hold
// no buffers.
std::unique_ptr<Transport> websocket_transport(EventLoop& loop,
                                               std::unique_ptr<Transport> below,
                                               TransportHandler& handler,
                                               const WebsocketMode& mode);

// Like websocket_transport(), but for outgoing connections: performs the client handshake first. A
// failed handshake surfaces as a read error, and on_failure_reason() reports the cause. Do not
// write before the first successful read.
std::unique_ptr<Transport> websocket_client_transport(EventLoop& loop,
                                                      std::unique_ptr<Transport> below,
                                                      TransportHandler& handler,
                                                      const WebsocketRequest& request);

}  // namespace broker
