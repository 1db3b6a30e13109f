// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

// A cache for the responses to read-only host queries, so that callers can check a host's state
// repeatedly without running a command each time. The cache is enabled only while a FactCacheScope
// exists.
//
// A node's entries are invalidated when natsctl changes the node, and all entries are invalidated
// after every wait. Entries also expire after ten seconds of wall-clock time. Commands that stop or
// take over a server verify the process identity themselves, so a stale entry cannot make them act
// on the wrong process.
//
// Thread-safe. The cache is process-wide and shared by all executors of a node.
namespace platform {

class FactCacheScope {
 public:
  FactCacheScope();
  ~FactCacheScope();
  FactCacheScope(const FactCacheScope&) = delete;
  FactCacheScope& operator=(const FactCacheScope&) = delete;
};

bool is_caching_facts();  // true while a FactCacheScope exists

void invalidate_cached_facts();
void invalidate_cached_facts(const plan::ExecutorSpec& node);

using HostQuery = std::vector<std::string>;

// These functions store and look up the cached response to a host query. They do nothing outside a
// FactCacheScope. Responses are never cached for containers and Pods, because their state can
// change without natsctl running a command on the host.
void cache_response(const plan::ExecutorSpec& node, const HostQuery& query, std::string response);
std::optional<std::string> find_cached_response(const plan::ExecutorSpec& node,
                                                const HostQuery& query);

}  // namespace platform
