// SPDX-License-Identifier: Apache-2.0
#include "backup/comparison.h"

#include "backup/tar_archive.h"

#include <algorithm>

#include <fmt/core.h>

namespace backup {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<std::uint64_t> compare_messages(const ArchiveContents& archive,
                                       const nats::StreamState& before,
                                       const nats::StreamState& after) {
  if (after.last_seq < before.last_seq)
    return Error(ErrorCode::protocol, "the stream was replaced during the snapshot");
  const auto without_removals = before.messages + (after.last_seq - before.last_seq);
  const auto removed = without_removals - std::min(without_removals, after.messages);
  const auto remaining = before.messages - std::min(before.messages, removed);
  if (archive.messages < remaining) {
    return Error(ErrorCode::protocol,
                 fmt::format("the archive has {} of the {} messages up to sequence {}",
                             archive.messages,
                             remaining,
                             before.last_seq));
  }
  return archive.format == ArchiveFormat::tar ? remaining : archive.messages;
}

bool replaces_messages(const nats::StreamSettings& stream) {
  return stream.max_msgs_per_subject > 0 || stream.allow_rollup_hdrs;
}

void SubjectChecklist::expect(std::string_view subject) {
  hashes_.push_back(std::hash<std::string_view>()(subject));
}

void SubjectChecklist::begin_checking() {
  std::ranges::sort(hashes_);
  hashes_.erase(std::ranges::unique(hashes_).begin(), hashes_.end());
  is_checked_.resize(hashes_.size());
}

std::size_t SubjectChecklist::position_of(std::string_view subject) const {
  const auto hash = std::hash<std::string_view>()(subject);
  const auto at = std::ranges::lower_bound(hashes_, hash);
  return at != hashes_.end() && *at == hash ? static_cast<std::size_t>(at - hashes_.begin())
                                            : hashes_.size();
}

void SubjectChecklist::check_off(std::string_view subject) {
  const auto at = position_of(subject);
  if (at == hashes_.size() || is_checked_[at]) return;
  is_checked_[at] = true;
  ++checked_count_;
}

bool SubjectChecklist::is_open(std::string_view subject) const {
  const auto at = position_of(subject);
  return at < hashes_.size() && !is_checked_[at];
}

// Servers differ in which of the two sequences they move over messages that need no ack.
bool is_behind(const nats::SequencePair& floor, const nats::SequencePair& reference) {
  return floor.stream_seq < reference.stream_seq && floor.consumer_seq < reference.consumer_seq;
}

Result<ConsumerComparison> compare_consumers(ArchiveContents& archive,
                                             const std::string& stream,
                                             const ConsumerList& before) {
  ConsumerComparison result;
  const auto continue_after = [&](const std::string& name, nats::SequencePair floor) {
    floor.stream_seq = std::min(floor.stream_seq, archive.last_seq);
    auto& consumer = archive.consumers[name];
    consumer.ack_floor = consumer.delivered = floor;
    result.added_entries += consumer_state_entry(name, floor);
  };
  const bool is_tar = archive.format == ArchiveFormat::tar;

  for (const auto& info : before.infos) {
    const auto name = info["name"].text();
    if (info["config"]["durable_name"].text().empty() || !is_valid_name(name)) continue;
    const auto floor = parse_sequences(info["ack_floor"]);
    if (const auto saved = archive.consumers.find(name); saved != archive.consumers.end()) {
      if (is_behind(saved->second.ack_floor, floor))
        return Error(ErrorCode::protocol, "the archive has an old ack floor of consumer " + name);
    } else if (!is_tar) {
      return Error(ErrorCode::protocol, "the archive is missing consumer " + name);
    } else if (info["config"]["mem_storage"].boolean()) {
      result.in_memory.push_back(name);
    } else {
      result.added_entries += consumer_config_entries(stream, info);
      archive.consumers[name].is_durable = true;
      const bool has_pending_acks = info["num_ack_pending"].integer() > 0;
      continue_after(name, has_pending_acks ? floor : parse_sequences(info["delivered"]));
    }
  }

  for (const auto& [name, consumer] : archive.consumers) {
    if (is_tar && consumer.delivered.stream_seq > archive.last_seq)
      continue_after(name, consumer.ack_floor);
  }
  for (const auto& name : before.silent) {
    if (!archive.consumers.contains(name)) result.silent.push_back(name);
  }
  return result;
}

}  // namespace backup
