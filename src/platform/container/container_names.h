// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <optional>
#include <string>

// Resolves container names in plan addresses: "shop-a-1:4222" is that port of the container
// shop-a-1 at its current address. The address can change at each start unless a fixed one was
// requested.
//
// Thread-safe.
namespace platform {

// Registers the container that `spec` names, so that its name resolves to its address. Idempotent.
void add_container_name(const plan::ExecutorSpec& spec);

struct ResolvedHost {
  std::string host;  // the container's address, or the given host
  // first process of the container on the engine's host; 0 if the host is not a container name
  int pid = 0;
};

// Resolves a host. Queries the engine at most once per second and name, and uses the last result
// while the engine does not respond. Returns ErrorCode::refused if the container is not running.
base::Result<ResolvedHost> resolve_host(const std::string& host);

// Resolves the host of an address. Returns the address unchanged on failure.
plan::Address resolved(const plan::Address& address);

// Returns the container with exactly this name or ID; nothing if there is none. Engines also accept
// a prefix of an ID, so while "a" or "db" is being replaced they may respond with any other container.
base::Result<std::optional<Container>> inspect_container(Engine& engine, const std::string& name);

}  // namespace platform
