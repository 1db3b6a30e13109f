// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"
#include "plan/plan.h"

namespace net {

// A way to the ports of a host or Pod that this host need not reach itself. It opens itself when it
// is first used, and again after it broke. Thread-safe.
class Tunnel {
 public:
  virtual ~Tunnel() = default;

  // Returns a non-blocking socket that is connected to the address, as seen from the far end.
  //
  // Errors: ErrorCode::refused if certainly nothing listens there, and ErrorCode::invalid if this
  // user may not use the tunnel. All other errors say nothing about the server.
  virtual base::Result<base::Descriptor> connect(const plan::Address& address) = 0;

  // Returns how often the tunnel has ended after it was open.
  virtual int interruptions() const = 0;
};

}  // namespace net
