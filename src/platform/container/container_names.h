// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "net/dialer.h"
#include "plan/plan.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <optional>
#include <string>

// Resolves container names in plan addresses: "shop-a-1:4222" means port 4222 at the current IP
// address of container shop-a-1. Unless the address is static, it can change on every start.
//
// Thread-safe.
namespace platform {

// These functions return the temporary names used while container NAME is being replaced. They are
// needed because Docker and Podman cannot swap two container names atomically:
//
//   NAME.natsctl-new        the replacement, until it is renamed
//   OLD-ID_NAME             the replacement, if Compose creates it
//   NAME.natsctl-previous   the stopped original, kept for recovery until the run stops
std::string new_container_name(const std::string& name);
std::string previous_container_name(const std::string& name);

// Strips any temporary prefix or suffix from a container name: "NAME.natsctl-new" -> "NAME".
std::string member_name(const std::string& name);

// The name of the label in which a cloned container stores the ID of the original container.
inline constexpr const char* kSourceLabel = "natsctl.made-after";

// Returns the dialer settings for connecting to `host`, which names either the container in `spec`
// or the machine that the container runs on. A container name is resolved to an IP address at
// connection time. No I/O.
net::Route container_route(const plan::ExecutorSpec& spec, const std::string& host);

// Returns the container with exactly this name or ID, or nullopt. Docker and Podman also treat a
// name such as "a" or "db" as an ID prefix, which could match an unrelated container; such matches
// are ignored. The result omits labels inherited from the image.
base::Result<std::optional<Container>> inspect_container(Engine& engine, const std::string& name);

// Returns the server container called `name`, or nullopt. Unlike inspect_container(), this also
// finds a fully created container that has a temporary name because a replacement is in progress.
base::Result<std::optional<Container>> inspect_member(Engine& engine, const std::string& name);

}  // namespace platform
