// SPDX-License-Identifier: Apache-2.0
#include "cluster/ordered_consumers.h"

#include <cstdlib>

namespace cluster {

namespace {

// Returns the position of the "_" in "PREFIX_3"; npos if the name has another form.
std::size_t find_serial(const std::string& name) {
  const auto at = name.find_last_not_of("0123456789");
  return at != std::string::npos && at > 0 && at + 1 < name.size() && name[at] == '_'
             ? at
             : std::string::npos;
}

std::uint64_t serial_of(const std::string& name) {
  return std::strtoull(name.c_str() + find_serial(name) + 1, nullptr, 10);
}

// Source: ADR-17.
bool is_ordered(const RaftGroupView& group) {
  if (!group.is_ephemeral()) return false;
  const auto& config = group.replicas.front().consumer->config;
  return config.ack_policy == "none" && config.num_replicas == 1 && config.mem_storage &&
         config.deliver_subject.empty() && find_serial(group.consumer) != std::string::npos;
}

bool is_created_by_nats_js(const RaftGroupView& ordered) {
  return ordered.replicas.front().consumer->config.max_deliver == 1;
}

}  // namespace

bool is_recreated_at_once(const RaftGroupView& group) {
  return is_ordered(group) && !is_created_by_nats_js(group);
}

std::string stable_consumer_key(const RaftGroupView& group) {
  if (!is_ordered(group)) return group.key();
  return group.stream_key() + "/" + group.consumer.substr(0, find_serial(group.consumer) + 1);
}

bool is_replaced_by(const RaftGroupView& group, const std::string& current) {
  return is_ordered(group) && serial_of(group.consumer) < serial_of(current);
}

bool may_stop_pulling(const RaftGroupView& group) {
  constexpr std::uint64_t kMessagesUntilNextRequest = 25;
  return is_ordered(group) && is_created_by_nats_js(group) && serial_of(group.consumer) > 1 &&
         group.replicas.front().consumer->delivered.consumer_seq < kMessagesUntilNextRequest;
}

}  // namespace cluster
