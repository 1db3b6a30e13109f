// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

// While a FactCacheScope exists, responses to read-only host queries are cached, so that checks,
// probes and actions can request the same facts without running a command each time.
//
// A node's entries are invalidated when natsctl changes the node, and all entries are invalidated
// after every wait. Entries also expire after ten seconds of wall-clock time. Commands that stop or
// adopt a server verify the process identity themselves, so stale facts cannot make them act on the
// wrong process.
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

// These functions store and look up cached responses. They do nothing outside a FactCacheScope, or
// for containers and Pods, whose state changes without any host command.
void cache_response(const plan::ExecutorSpec& node, const HostQuery& query, std::string response);
std::optional<std::string> find_cached_response(const plan::ExecutorSpec& node,
                                                const HostQuery& query);

}  // namespace platform
