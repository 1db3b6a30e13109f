// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"

// Checks the configuration of a container that runs a NATS server. No I/O.
namespace platform {

// Information about the container's host that audit_container() needs.
struct AuditContext {
  base::Json containers = {};  // all containers, from /containers/json?all=1
  bool has_cli = true;         // the docker or podman CLI is installed on the host
};

findings::Findings audit_container(const Container& container,
                                   const plan::Node& node,
                                   const AuditContext& context);

}  // namespace platform
