// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/http_client.h"
#include "platform/discovery.h"
#include "platform/executor.h"

namespace platform {

// An interface that tests implement and inject (see base/injected.h) to simulate hosts and the
// Kubernetes API.
class Hosts {
 public:
  virtual ~Hosts() = default;

  // Creates a simulated executor for `node`. Called by platform::make_executor().
  virtual std::unique_ptr<Executor> make_executor(const plan::Node& node) = 0;
  // Returns the installation details of the simulated server at the given address. Called by
  // platform::inspect_local_server().
  virtual Installation inspect_local_server(const plan::Address& listens) = 0;
  // Handles a request in place of the Kubernetes API server.
  virtual net::HttpResponse kubernetes_request(const net::HttpRequest& request) = 0;
};

}  // namespace platform
