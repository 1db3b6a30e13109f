// SPDX-License-Identifier: Apache-2.0
#include "backup/restored_state.h"

#include "backup/comparison.h"
#include "backup/restore_checks.h"

#include <algorithm>

#include <fmt/core.h>

namespace backup {

namespace {

using base::Result;

base::Error difference(std::string what) {
  return {base::ErrorCode::protocol, std::move(what)};
}

Result<void> check_group_size(const cluster::RaftGroupView& group) {
  if (group.leader() == nullptr) return difference(group.name() + " has no leader");
  const auto wanted = group.expected_replicas();
  if (std::ssize(group.replicas) >= wanted) return {};
  return difference(
      fmt::format("{} has {} of {} replicas", group.name(), group.replicas.size(), wanted));
}

}  // namespace

Result<void> check_uploaded_state(const OpenedStream& source,
                                  const nats::StreamState& state,
                                  base::WallTime now) {
  const auto& saved = source.saved;
  if (state.last_seq < saved.state.last_seq)
    return difference(fmt::format(
        "the stream ends at sequence {} instead of {}", state.last_seq, saved.state.last_seq));
  if (state.messages < saved.messages && !may_remove_messages(source, now))
    return difference(
        fmt::format("the stream has {} of {} messages", state.messages, saved.messages));
  return {};
}

Result<void> check_ack_floors(const OpenedStream& source,
                              const std::string& consumer,
                              const std::vector<nats::SequencePair>& floors) {
  const auto& archived = source.contents.consumers.at(consumer);
  if (floors.empty() && !archived.expires)
    return difference("consumer " + consumer + " is missing");
  auto wanted = archived.ack_floor;
  wanted.stream_seq = std::min(wanted.stream_seq, source.contents.last_seq);
  for (const auto& floor : floors) {
    if (is_behind(floor, wanted))
      return difference(fmt::format("consumer {} has ack floor {} instead of {}",
                                    consumer,
                                    floor.stream_seq,
                                    wanted.stream_seq));
  }
  return {};
}

Result<void> check_replicas(const OpenedStream& source,
                            const cluster::RaftGroups& groups,
                            const cluster::RaftGroupView& stream) {
  TRY(check_group_size(stream));
  const auto& leading = stream.leader()->stream->state;
  // Without a new message, nothing explains a lower count.
  if (leading.last_seq <= source.contents.last_seq && source.config["retention"].text() == "limits")
    TRY(check_uploaded_state(source, leading, base::wall_now()));
  for (const auto& replica : stream.replicas) {
    const auto& state = replica.stream->state;
    if (state.last_seq < source.saved.state.last_seq ||
        (state.last_seq == leading.last_seq && state.messages < leading.messages))
      return difference(fmt::format("the replica on {} has {} messages up to sequence {}",
                                    replica.node,
                                    state.messages,
                                    state.last_seq));
  }

  std::map<std::string, std::vector<nats::SequencePair>> floors;
  for (const auto* consumer : cluster::consumers_of(groups, stream)) {
    if (!source.saved.ack_floors.contains(consumer->consumer)) continue;
    TRY(check_group_size(*consumer));
    for (const auto& replica : consumer->replicas)
      floors[consumer->consumer].push_back(replica.consumer->ack_floor);
  }
  for (const auto& [name, floor] : source.saved.ack_floors)
    TRY(check_ack_floors(source, name, floors[name]));
  return {};
}

}  // namespace backup
