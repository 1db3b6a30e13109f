// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>

namespace controller {

// Requests an endpoint such as "/varz" from the Pod's monitoring port, with a three-second timeout.
base::Result<base::Json> fetch_endpoint(const platform::Pod& pod,
                                        const std::string& path,
                                        std::size_t max_bytes = 1024 * 1024);

}  // namespace controller
