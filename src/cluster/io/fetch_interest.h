// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/interest.h"
#include "cluster/io/monitoring_client.h"

namespace cluster {

// Fetches a server's subscription interest from its monitoring endpoints.
base::Result<Interest> fetch_interest(MonitoringClient& server);

}  // namespace cluster
