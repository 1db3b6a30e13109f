// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"

#include <optional>
#include <vector>

// The TCP ports of a container's server.
namespace platform {

// Returns the ports that the container listens on in its own network, read from /proc. Returns
// nothing if its processes are not visible, because the engine is remote or permissions are
// missing.
std::optional<std::vector<int>> container_listening_ports(const Container& container);

// As above, for a container on the host `host`. Without `sudo` the sockets of processes may be
// hidden; then this returns all listening ports of the container's network, which are more than its
// own with host networking.
std::optional<std::vector<int>> container_listening_ports(const Container& container,
                                                          Executor& host,
                                                          bool sudo);

// Maps ports of the container to those that the plan uses at `host`: the published ports, or the
// container's own if they are not published or if `host` is one of its addresses. Pure.
std::vector<int> to_plan_ports(const Container& container,
                               const std::vector<int>& container_ports,
                               const std::string& host);

}  // namespace platform
