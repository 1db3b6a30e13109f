// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "nats/monitoring.h"

#include <functional>
#include <optional>

namespace actions {

// Delays each disconnect of one batch until there is a gap in the client's traffic
// (clients/traffic_pause.h). If the server does not respond, nothing is delayed.
class DisconnectTimer {
 public:
  using FetchConnz = std::function<base::Result<base::Json>(const base::Json& options)>;

  // `patience` limits the total wait for the clients whose messages are far apart.
  DisconnectTimer(const Context& context, FetchConnz fetch_connz, base::nanoseconds patience);

  // Returns when a request that is sent now would reach the server in a gap.
  base::Result<void> wait_for_gap(const nats::ConnInfo& client);

 private:
  std::optional<base::nanoseconds> fetch_idle_time(const nats::ConnInfo& client) const;
  base::Result<void> predict_gap(const nats::ConnInfo& client, base::nanoseconds interval) const;
  base::Result<void> observe_gap(const nats::ConnInfo& client, base::nanoseconds interval);

  const Context& context_;
  const FetchConnz fetch_connz_;
  base::nanoseconds patience_;  // what is left of it
};

}  // namespace actions
