// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

// The TCP ports of a container's server.
namespace platform {

struct ContainerPorts {
  std::vector<int> numbers;
  // The container has the network of its host, and these are the ports of all programs there.
  bool include_others = false;
};

// Returns the ports that the container listens on in its own network, read from /proc. Only root may
// see which sockets its processes have. For other users, all listeners of that network count. Returns
// nothing if /proc does not show the container, as with an engine in a virtual machine.
std::optional<ContainerPorts> container_listening_ports(const Container& container);

// As above, for a container on the host `host`.
std::optional<ContainerPorts> container_listening_ports(const Container& container, Executor& host);

// Selects the container's ports from /proc/PID/net/tcp and tcp6. `sockets` has the inodes of its
// sockets, and is empty if they are hidden. Pure.
ContainerPorts select_ports(const Container& container,
                            const std::string& tables,
                            const std::set<std::uint64_t>& sockets);

// Maps ports of the container to those that the plan uses at `host`: the published ports, or the
// container's own if they are not published or if `host` is one of its addresses. Pure.
std::vector<int> to_plan_ports(const Container& container,
                               const std::vector<int>& container_ports,
                               const std::string& host);

}  // namespace platform
