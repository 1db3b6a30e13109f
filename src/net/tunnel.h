// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "plan/plan.h"

namespace net {

// A tunnel to the ports of a host or Pod that may not be directly reachable. It is opened on first
// use and reopened after a failure. Thread-safe.
class Tunnel {
 public:
  virtual ~Tunnel() = default;

  // Connects to `address` from the remote end of the tunnel and returns a non-blocking socket.
  //
  // Returns ErrorCode::refused if the port is definitely closed, and ErrorCode::invalid if the user
  // is not permitted to use the tunnel. Other errors imply nothing about the server's state.
  virtual base::Result<base::Descriptor> connect(const plan::Address& address) = 0;

  // Returns how many times the tunnel has dropped after being established.
  virtual int interruptions() const = 0;
};

}  // namespace net
