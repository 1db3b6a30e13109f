// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/listeners.h"
#include "platform/container/container.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Determines which TCP ports a containerized server listens on.
namespace platform {

struct ContainerPorts {
  std::vector<net::Listener> listeners;
  // True if the container uses host networking and `listeners` includes those of other processes on
  // the host.
  bool include_others = false;

  std::vector<int> numbers() const;  // sorted, without duplicates
};

// Returns the ports that a local container listens on, read from /proc. Unless natsctl runs as
// root, it cannot tell which process owns a socket, so the result includes every listener in the
// container's network namespace. Returns nullopt if the container is not visible in /proc, for
// example if the container runtime runs in a virtual machine.
std::optional<ContainerPorts> container_listening_ports(const Container& container);

// Returns the listening ports of a container on the remote host of `spec`.
std::optional<ContainerPorts> container_listening_ports(const Container& container,
                                                        const plan::ExecutorSpec& spec);

// Extracts the container's ports from the contents of /proc/PID/net/tcp and tcp6. `sockets` holds
// the container's socket inodes, or is empty if they are not readable.
ContainerPorts select_ports(const Container& container,
                            const std::string& tables,
                            const std::set<std::uint64_t>& sockets);

// Returns the listeners whose port appears in `settings`, which is the text of a container's
// arguments and config. Of several listeners on one port, prefers those whose address appears too.
// The default client port need not appear. It then comes last, because it may be another server's.
std::vector<net::Listener> mentioned_listeners(std::vector<net::Listener> listeners,
                                               const std::string& settings);

// Translates container ports to the port numbers to use when connecting to `host`. Each port is
// replaced by its published port. It stays unchanged if it is not published, or if `host` is one of
// the container's own addresses.
std::vector<int> to_plan_ports(const Container& container,
                               const std::vector<int>& container_ports,
                               const std::string& host);

}  // namespace platform
