// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <functional>
#include <string>

// Host names in a plan's addresses that the DNS does not know, such as the names of containers. The
// platform that knows such a name registers a resolver for it, and every connection uses that.
//
// Thread-safe.
namespace net {

struct ResolvedHost {
  std::string host;  // the current address; the given host if it has no resolver
  int pid = 0;       // a process in the network namespace of that address; 0 if it has no resolver
};

// Returns ErrorCode::refused if the name certainly has no address now. Other errors mean that the
// address is unknown.
using Resolver = std::function<base::Result<ResolvedHost>()>;

// Replaces an earlier resolver of the name.
void add_host_name(const std::string& name, Resolver resolver);

// Calls a resolver at most once per second, and uses its last result while the address is unknown.
base::Result<ResolvedHost> resolve_host(const std::string& host);

// Resolves the host of an address. Returns the address unchanged on failure.
plan::Address resolved(const plan::Address& address);

}  // namespace net
