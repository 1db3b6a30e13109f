// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "net/ssh_socket.h"
#include "plan/plan.h"

#include <future>
#include <memory>
#include <string>

// Determines how to reach a server's monitoring port. Connects to the plan's address directly, with
// two exceptions:
//   - a container name is resolved to its current address (host_names.h);
//   - loopback addresses and containers of a remote host are reached through the user's ssh.
//
// Not thread-safe.
namespace net {

// The current address to connect to.
struct Endpoint {
  std::string host;  // host name or socket path
  int port = 0;      // 0 for a socket

  bool operator==(const Endpoint&) const = default;
};

class MonitoringRoute {
 public:
  MonitoringRoute(plan::Address address, plan::ExecutorSpec executor);

  // Returns the current endpoint. Waits for a connection that is being established, the first time
  // for as long as ssh takes. Returns ErrorCode::refused if the server's container is not running.
  // Other errors do not indicate the state of the server.
  base::Result<Endpoint> open();

  // Call after a failed request: returns whether the port certainly has no listener. `was_closed`
  // means that the connection was closed immediately, which is how ssh reports a failed forwarding.
  bool is_refused(bool was_closed);

 private:
  base::Result<void> open_ssh(const std::string& destination);

  plan::Address address_;
  plan::ExecutorSpec executor_;
  std::shared_ptr<SshSocket> ssh_;
  std::string destination_;  // destination of ssh_
  int pid_ = 0;              // process of the container that has the port; 0 for the host
  std::future<base::Result<void>> pending_open_;  // pending connection of ssh_
  bool was_connected_ = false;
};

}  // namespace net
