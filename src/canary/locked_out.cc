// SPDX-License-Identifier: Apache-2.0
#include "canary/locked_out.h"

#include "cluster/client_library.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>

namespace canary {

namespace {

// Tolerate 10% of clients being rejected for unrelated reasons, such as expired credentials.
constexpr int kToleratedDivisor = 10;

bool serves_application(const cluster::Sample& sample, const std::string& application) {
  if (sample.clients && sample.clients->applications.contains(application)) return true;
  return sample.leafz && std::ranges::any_of(sample.leafz->leafs, [&](const nats::LeafInfo& leaf) {
           return !leaf.name.empty() &&
                  cluster::application_name({.name = leaf.name}) == application;
         });
}

}  // namespace

LockedOut find_locked_out(const cluster::Baseline& before,
                          const cluster::Snapshot& now,
                          const std::string& node) {
  LockedOut locked_out;
  if (const auto own = before.find(node); own != before.end())
    locked_out.tolerated =
        static_cast<std::size_t>(std::max(1, own->second.clients / kToleratedDivisor));

  const auto* sample = now.find(node);
  if (!sample || !sample->varz || !sample->auth_results) return locked_out;
  const auto on_old_server = [&](const auto& predicate) {
    return std::ranges::any_of(now.nodes, [&](const auto& entry) {
      const auto& [name, other] = entry;
      if (name == node || !other.varz) return false;
      const bool is_unchanged =
          before.contains(name) && before.at(name).config_loaded == other.varz->config_load_time;
      return (is_unchanged || other.varz->version != sample->varz->version) && predicate(other);
    });
  };

  const auto accepted_now = cluster::accepted_applications(*sample);
  for (const auto& rejected : sample->auth_results->rejected) {
    const auto& instance = rejected.first;
    const auto& application = rejected.second;
    const bool was_accepted = std::ranges::any_of(before, [&](const auto& one) {
      return one.second.accepted_applications.contains(application);
    });
    const bool was_rejected = std::ranges::any_of(
        before, [&](const auto& one) { return one.second.rejected_instances.contains(instance); });
    const auto rejects = [&](const cluster::Sample& other) {
      return other.auth_results && other.auth_results->rejected.contains(instance);
    };
    // A server that has just started rejects clients until it reaches the auth callout service.
    if (!was_accepted || was_rejected || on_old_server(rejects) ||
        accepted_now.contains(application))
      continue;

    locked_out.instances.push_back(instance);
    // Skip unnamed clients, because all of those on one host share an application name.
    if (!application.starts_with("unnamed@") &&
        on_old_server([&](const auto& other) { return serves_application(other, application); }))
      locked_out.is_served_by_old_server = true;
  }
  return locked_out;
}

}  // namespace canary
