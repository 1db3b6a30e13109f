// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "net/tunnel_process.h"

#include <atomic>
#include <string>
#include <vector>

// Shows what kubectl's credential plugin asks of the operator, such as a device code. The plugin writes
// to the stderr of `kubectl proxy`, at the first request and whenever its token expires.
// Source: kubernetes/client-go plugin/pkg/client/auth/exec/exec.go
namespace platform {

// Returns the lines of kubectl's stderr that are not its own log. No I/O.
std::vector<std::string> lines_of_plugin(const std::string& errors);

// Thread-safe.
class LoginPrompts {
 public:
  // Prints the plugin's lines until this object is destroyed. `proxy` must outlive it.
  explicit LoginPrompts(const net::TunnelProcess& proxy);

  // Returns whether the plugin has printed something since note_response() was last called. A
  // request that times out then is probably waiting for the operator.
  bool is_pending() const { return is_pending_; }

  void note_response() { is_pending_ = false; }

 private:
  std::atomic<bool> is_pending_ = false;
  base::Thread relay_;
};

}  // namespace platform
