// SPDX-License-Identifier: Apache-2.0
#include "cluster/scaling_budget.h"

#include <algorithm>

namespace cluster {

ScalingBudget::ScalingBudget(const plan::Plan& plan,
                             const RaftGroups& groups,
                             const std::set<std::string>& scaled) {
  // A scaled group takes about five times the memory of an R1 group (measured on 2.12.15).
  constexpr std::uint64_t kReplicasPerScaledGroup = 10;
  constexpr std::uint64_t kMinGroups = 100;
  constexpr std::uint64_t kMinDisk = std::uint64_t{8} << 30U;
  constexpr std::uint64_t kMinMemory = std::uint64_t{2} << 30U;

  Amount carried;
  for (const auto& [key, group] : groups) {
    const bool is_scaled = scaled.contains(key) || scaled.contains(group.stream_key());
    const std::uint64_t replicas = is_scaled ? 1 : group.replicas.size();
    carried.groups += replicas;
    if (group.consumer.empty())
      (group.is_in_memory() ? carried.memory : carried.disk) +=
          replicas * group.replicas.front().stream->state.bytes;
  }

  const auto largest_stream = 2 * plan.policy.jetstream.keep_online_max_size;
  remaining_ = {.groups = std::max(kMinGroups, carried.groups / kReplicasPerScaledGroup),
                .disk = std::max({kMinDisk, largest_stream, carried.disk / 2}),
                .memory = std::max({kMinMemory, largest_stream, carried.memory / 2}),
                .record = kMaxBytesOfRecordedGroups};

  for (const auto& [key, group] : groups) {
    if (scaled.contains(key)) charge(group);
  }
}

ScalingBudget::Amount ScalingBudget::cost_of(const RaftGroupView& group) {
  constexpr std::uint64_t kMaxBytesBesidesNames = 80;  // of actions::scaled_groups_to_json()
  const auto entry =
      group.key().size() + group.replicas.front().node.size() + kMaxBytesBesidesNames;
  Amount cost{.groups = 1, .record = entry};
  if (!group.consumer.empty()) return cost;
  const auto& stream = *group.replicas.front().stream;
  for (const auto& consumer : stream.consumer_detail) {
    if (consumer.config.durable_name.empty()) continue;
    ++cost.groups;
    if (consumer.config.num_replicas > 0) cost.record += entry + consumer.name.size();
  }
  // A stream that is already scaled counts as a former R1 stream.
  (group.is_in_memory() ? cost.memory : cost.disk) =
      stream.state.bytes * (group.expected_replicas() == 2 ? 1U : 2U);
  return cost;
}

bool ScalingBudget::is_charged(const RaftGroupView& group) const {
  return charged_.contains(group.key()) || charged_.contains(group.stream_key());
}

bool ScalingBudget::allows(const RaftGroupView& group) const {
  const auto cost = cost_of(group);
  return is_charged(group) ||
         (cost.groups <= remaining_.groups && cost.disk <= remaining_.disk &&
          cost.memory <= remaining_.memory && cost.record <= remaining_.record);
}

void ScalingBudget::charge(const RaftGroupView& group) {
  if (is_charged(group)) return;
  charged_.insert(group.key());
  const auto cost = cost_of(group);
  remaining_.groups -= std::min(cost.groups, remaining_.groups);
  remaining_.disk -= std::min(cost.disk, remaining_.disk);
  remaining_.memory -= std::min(cost.memory, remaining_.memory);
  remaining_.record -= std::min(cost.record, remaining_.record);
}

}  // namespace cluster
