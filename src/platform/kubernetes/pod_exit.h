// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/server_exit.h"

#include <functional>
#include <optional>
#include <string>

namespace platform {

// Returns why the server `id` has exited, given the Pod that has its name now. Without a PID,
// describes the last exit in this Pod. `read_log` returns the log of the server's container.
//
// Kubernetes keeps only the last exit of each container, and nothing of a deleted Pod.
ServerExit find_pod_exit(const std::optional<Pod>& pod,
                         const std::string& container,
                         const base::ProcessId& id,
                         const std::function<std::string(Kubectl::Instance)>& read_log);

}  // namespace platform
