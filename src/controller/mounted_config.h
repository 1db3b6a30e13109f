// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "config/server_config.h"
#include "platform/kubernetes/template_sources.h"

#include <vector>

namespace controller {

// Parses the config of a Pod or a Pod template, given its sources. Fails if it is invalid, or has a file
// that is in none of them. A variable that only the kubelet knows, such as the Pod's IP address, is 0.
base::Result<config::ServerConfig> read_mounted_config(
    platform::Kubectl& kubectl,
    const base::Json& pod,
    const std::vector<platform::ServerSource>& sources);

}  // namespace controller
