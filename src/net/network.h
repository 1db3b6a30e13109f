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

  // net::dial()
  virtual base::Result<base::Descriptor> dial(const plan::Address& address,
                                              base::nanoseconds timeout) = 0;
  // HttpClient::request()
  virtual HttpResponse request(const plan::Address& server, const HttpRequest& request) = 0;
  // NatsConnection::open()
  virtual base::Result<std::unique_ptr<NatsConnection>> connect(
      const ConnectSettings& settings) = 0;
  // net::all_listeners()
  virtual std::vector<Listener> listeners() = 0;
};

}  // namespace net
