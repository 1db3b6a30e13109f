// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/http_client.h"
#include "net/listeners.h"
#include "net/nats_connection.h"

namespace net {

// Interface for replacing the real network in tests (base/injected.h). Each method has the same
// contract as the function that it replaces.
class Network {
 public:
  virtual ~Network() = default;

  // Opens a connection to `address`. Replaces net::dial() in tests.
  virtual base::Result<base::Descriptor> dial(const plan::Address& address,
                                              base::nanoseconds timeout) = 0;
  // Sends an HTTP request to `server`. Replaces HttpClient::request() in tests.
  virtual HttpResponse request(const plan::Address& server, const HttpRequest& request) = 0;
  // Opens a NATS client connection. Replaces NatsConnection::open() in tests.
  virtual base::Result<std::unique_ptr<NatsConnection>> connect(
      const ConnectSettings& settings) = 0;
  // Returns this host's listening TCP sockets. Replaces net::all_listeners() in tests.
  virtual std::vector<Listener> listeners() = 0;
};

}  // namespace net
