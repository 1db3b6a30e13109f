// SPDX-License-Identifier: Apache-2.0
#include "platform/fact_cache.h"

#include "base/clock.h"
#include "platform/platform.h"

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <tuple>

namespace platform {

namespace {

constexpr auto kMaxAgeOfAnswer = std::chrono::seconds(10);

struct FactCache {
  struct Answer {
    std::string text;
    std::chrono::system_clock::time_point given;  // system_clock advances during suspend
  };

  using Place = std::tuple<std::string, plan::fs::path, bool>;

  static Place place_of(const plan::ExecutorSpec& node) { return {node.host, node.dir, node.sudo}; }

  std::atomic<int> scopes = 0;
  std::mutex mutex;
  std::map<Place, std::map<HostQuery, Answer>> answers;
};

FactCache& fact_cache() {
  static FactCache cache;
  return cache;
}

}  // namespace

FactCacheScope::FactCacheScope() {
  ++fact_cache().scopes;
}

FactCacheScope::~FactCacheScope() {
  --fact_cache().scopes;
}

bool is_caching_facts() {
  return fact_cache().scopes > 0;
}

void invalidate_cached_facts() {
  auto& cache = fact_cache();
  const std::lock_guard lock(cache.mutex);
  cache.answers.clear();
}

void invalidate_cached_facts(const plan::ExecutorSpec& node) {
  auto& cache = fact_cache();
  const std::lock_guard lock(cache.mutex);
  cache.answers.erase(FactCache::place_of(node));
}

void cache_response(const plan::ExecutorSpec& node, const HostQuery& query, std::string response) {
  if (!is_caching_facts() || traits_of(node).uses_images) return;
  auto& cache = fact_cache();
  const std::lock_guard lock(cache.mutex);
  cache.answers[FactCache::place_of(node)][query] = {std::move(response), base::wall_now()};
}

std::optional<std::string> find_cached_response(const plan::ExecutorSpec& node,
                                                const HostQuery& query) {
  if (!is_caching_facts()) return std::nullopt;
  auto& cache = fact_cache();
  const std::lock_guard lock(cache.mutex);
  const auto& answers = cache.answers[FactCache::place_of(node)];
  const auto at = answers.find(query);
  if (at == answers.end() || base::wall_now() - at->second.given > kMaxAgeOfAnswer)
    return std::nullopt;
  return at->second.text;
}

}  // namespace platform
