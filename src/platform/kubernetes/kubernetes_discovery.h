// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// Discovers Pods before a plan exists.
namespace platform {

// A Pod of a StatefulSet with a running server.
struct DiscoveredPod {
  Pod pod;
  std::string container;             // name of the server's container
  std::string host;                  // host name provided by the headless service
  std::vector<int> ports;            // ports declared by the container
  std::vector<std::string> command;  // binary and arguments, as far as known
};

// Returns the Pods of a StatefulSet in ordinal order. Fails if the server of one of them is not
// running. `container` is the server's container; empty selects the one whose name or image
// contains "nats". Read-only.
base::Result<std::vector<DiscoveredPod>> find_pods(Kubectl& kubectl,
                                                   const std::string& stateful_set,
                                                   const std::string& container);

}  // namespace platform
