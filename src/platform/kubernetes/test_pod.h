// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/trial_pod.h"
#include "platform/test_servers.h"

namespace platform {

// Builds a trial Pod with a container for each test server. The containers share the Pod's loopback
// interface, and get none of the members' volumes or variables. `running` has the image of the running
// version. No I/O.
base::Json test_pod(const StatefulSet& set,
                    const Trial& running,
                    const std::string& target_image,
                    const std::vector<TestServer>& servers);

// Returns test servers in such a Pod, which natsctl reaches through the API server. It needs no
// permissions beyond those for trial Pods and port forwarding.
std::unique_ptr<TestServers> make_test_pod(const plan::Node& member,
                                           const std::string& running_image,
                                           const std::string& target_image);

}  // namespace platform
