// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "clients/client_balance.h"
#include "clients/disconnect_rate.h"
#include "clients/pacing.h"

#include <functional>
#include <string>
#include <vector>

namespace actions {

// Disconnects clients at a controlled rate (clients/disconnect_rate.h), and follows them by the
// connection counts in /varz. The number of monitoring requests per second does not depend on the
// number of clients.
class RateMover {
 public:
  using Clients = std::vector<nats::ConnInfo>;
  using Disconnect = std::function<base::Result<void>(const Clients&)>;

  // What move() does once the node has no clients left.
  enum class IfEmptied { wait_for_reconnects, finish };

  // Never disconnects faster than lame duck mode would on a server with a typical number of clients
  // (playbook::estimate_clients_to_drain()). Starts slowly if authentication is costly.
  RateMover(const Context& context, IfEmptied if_emptied);

  // Disconnects `batch` from `node`, and waits until most of it has reconnected. Stops early if
  // clients stay away, or at `deadline`. Only the size of Arrivals::missing is exact. Returns the
  // errors of `disconnect`, and of a server that does not report its connections.
  base::Result<clients::Arrivals> move(const std::string& node,
                                       const Clients& batch,
                                       const Disconnect& disconnect,
                                       base::Time deadline);

 private:
  base::Result<clients::Load> count_connections() const;
  bool has_backlog(const clients::Load& load, const std::string& drained) const;

  const Context& context_;
  const IfEmptied if_emptied_;
  const std::vector<std::string> servers_;
  const bool is_authentication_costly_;
  clients::DisconnectRate rate_;
};

}  // namespace actions
