// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <functional>
#include <string>
#include <vector>

namespace support {

// JetStream servers that a test has started without `natsctl up`.
struct StartedServers {
  std::vector<std::string> names;
  std::function<base::Json(const std::string& name)> jsz;
  std::function<void(const std::string& name)> restart;
};

// Waits until all servers are current peers of one meta group, and throws if that fails. In about
// one of sixty starts, nats-server 2.10.27 leaves a server out until it restarts, even if /healthz
// passes. This restarts such a server, as `natsctl up` does.
void form_meta_group(const StartedServers& servers);

}  // namespace support
