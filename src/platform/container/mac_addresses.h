// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <map>
#include <string>

namespace platform {

// Returns the MAC addresses that a copy of `container` must request, keyed by network name.
//
// The engines do not tell a fixed address from a generated one, except that Docker before 29 has
// Config.MacAddress for the first network. Podman and Docker from 28 on generate random addresses, so a
// copy can keep all of them. Earlier Dockers derive them from the IP address, which may move to another
// container, so the result is empty for those.
// Source: moby daemon/server/router/container/inspect.go, libnetwork/drivers/bridge; podman
// pkg/api/handlers/compat/containers.go.
base::Result<std::map<std::string, std::string>> fetch_mac_addresses(Engine& engine,
                                                                     const plan::ExecutorSpec& spec,
                                                                     const Container& container);

}  // namespace platform
