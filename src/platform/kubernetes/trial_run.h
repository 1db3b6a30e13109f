// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/trial_pod.h"

namespace platform {

// Creates a trial Pod, waits until it has terminated, and deletes it. In the result, `errors` is the ID
// of the image as the kubelet reports it. Returns ErrorCode::refused if the Pod cannot be started.
base::Result<base::CommandResult> run_trial(Kubectl& kubectl,
                                            const StatefulSet& set,
                                            const Trial& trial,
                                            base::nanoseconds timeout);

}  // namespace platform
