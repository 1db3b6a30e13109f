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

// Engines cannot swap two container names atomically, so these names also exist while container
// NAME is being replaced:
//
//   NAME.natsctl-new        the replacement, until it is renamed
//   OLD-ID_NAME             the replacement, if Compose creates it
//   NAME.natsctl-previous   the stopped original, kept for recovery until the run stops
std::string new_container_name(const std::string& name);
std::string previous_container_name(const std::string& name);

// Strips any temporary prefix or suffix from a container name: "NAME.natsctl-new" -> "NAME".
std::string member_name(const std::string& name);

// The label on a cloned container that holds the ID of the original.
inline constexpr const char* kSourceLabel = "natsctl.made-after";

// Returns the dialer's route to `host`, which is either the name of the container in `spec` or the
// engine's host. No I/O.
net::Route container_route(const plan::ExecutorSpec& spec, const std::string& host);

// Returns the container with exactly this name or ID, or nullopt. Ignores matches on an ID prefix,
// which engines may return for names such as "a" or "db" while the container is being replaced.
// Labels inherited from the image are omitted.
base::Result<std::optional<Container>> inspect_container(Engine& engine, const std::string& name);

// Like inspect_container(), but also finds a fully created container under its temporary name
// during a swap.
base::Result<std::optional<Container>> inspect_member(Engine& engine, const std::string& name);

}  // namespace platform
