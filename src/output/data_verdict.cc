// SPDX-License-Identifier: Apache-2.0
#include "output/data_verdict.h"

#include "base/text.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/data_loss.h"
#include "cluster/dead_letters.h"
#include "cluster/flow_watch.h"
#include "cluster/restart_risks.h"
#include "playbook/playbook.h"
#include "run/next_steps.h"
#include "run/status.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace output {

namespace {

// Returns the accepted risk that made the gates tolerate data loss, or nullptr.
const findings::Kind* find_accepted_loss(const findings::Acceptances& accepted,
                                         const std::string& key,
                                         cluster::Storage storage,
                                         bool may_have_dead_letters) {
  const std::array<std::pair<const findings::Kind*, bool>, 7> risks = {
      {{&cluster::kDataLost, true},
       {&cluster::kMemoryOnlyData, storage == cluster::Storage::one_memory},
       {&cluster::kStoreNotPersistent, storage == cluster::Storage::one_disk},
       {&cluster::kDeadLetters, may_have_dead_letters},
       {&cluster::kStreamUnhealthy, true},
       {&cluster::kStreamDamaged, true},
       {&cluster::kAckedMessagesRetained, true}}};
  for (const auto& [risk, applies] : risks) {
    if (applies && accepted.covers(risk->id, cluster::path_of(key))) return risk;
  }
  return nullptr;
}

std::string describe_acceptance(const findings::Kind* risk) {
  return risk ? " was not verified because " + risk->id + " was accepted" : "";
}

// Describes how the stream changed, as text to append to its name. Empty if the stream is intact.
std::string find_stream_difference(const findings::Acceptances& accepted,
                                   const std::string& key,
                                   const cluster::JetStreamBaseline& start,
                                   const cluster::JetStreamBaseline& end) {
  const auto at = end.streams.find(key);
  if (at == end.streams.end()) return " no longer exists";
  const auto& before = start.streams.at(key);
  const auto& now = at->second;
  if (now.created > start.taken) return " was recreated";
  if (now.last_seq < before.last_seq)
    return fmt::format(": last sequence was {}, now {}", before.last_seq, now.last_seq);
  if (now.removed > 0)
    return fmt::format(": {} deleted or lost", base::count_of(now.removed, "message"));
  const auto* risk = find_accepted_loss(
      accepted, key, before.storage, before.may_have_dead_letters || now.may_have_dead_letters);
  return !risk && now.is_in_doubt ? " shows no damage, but could not be fully verified because "
                                    "messages were being removed"
                                  : describe_acceptance(risk);
}

// Returns whether the run has a finding of this kind about one of the stream's consumers.
bool has_consumer_with(const findings::Kind& kind,
                       const run::RunState& state,
                       const std::string& key) {
  return std::ranges::any_of(state.findings, [&](const findings::Finding& finding) {
    return finding.id == kind.id && finding.subject.starts_with(cluster::path_of(key) + "/");
  });
}

void compare_consumers(DataVerdict& verdict,
                       const findings::Acceptances& accepted,
                       const cluster::JetStreamBaseline& start,
                       const cluster::JetStreamBaseline& end) {
  for (const auto& [key, before] : start.consumers) {
    if (before.expires) continue;
    ++verdict.consumers;
    const auto at = end.consumers.find(key);
    std::string difference;
    if (at == end.consumers.end()) {
      difference = " no longer exists";
    } else if (at->second.created > start.taken) {
      difference = " was recreated";
    } else {
      ++verdict.remaining_consumers;
      difference =
          at->second.ack_floor < before.ack_floor
              ? " has a lower ack floor"
              : describe_acceptance(find_accepted_loss(accepted, key, before.storage, false));
    }
    if (!difference.empty())
      verdict.differences.push_back(fmt::format("consumer {}{}", key, difference));
  }
}

bool has_verified_data(const run::RunState& state) {
  if (state.succeeded()) return state.find_action(std::string(playbook::kVerify)) != nullptr;
  // A rollback compares the data after each server.
  return state.reason && run::is_rolled_back(*state.reason) &&
         std::ranges::any_of(playbook::members_of(state.steps), [&](const std::string& node) {
           return std::ranges::any_of(run::verifying_steps(state, node), [&](const auto& step) {
             return step.gate && state.done.contains(step.id);
           });
         });
}

}  // namespace

std::optional<DataVerdict> compare_jetstream_data(const run::RunState& state,
                                                  const cluster::JetStreamBaseline& end) {
  const auto recorded = state.before.find(cluster::kWholeCluster);
  if (recorded == state.before.end() || !recorded->second.jetstream) return std::nullopt;
  const auto& start = *recorded->second.jetstream;

  DataVerdict verdict{.streams = start.streams.size()};
  for (const auto& [key, before] : start.streams) {
    verdict.messages_before += before.messages;
    if (const auto now = end.streams.find(key); now != end.streams.end()) {
      verdict.messages_after += now->second.messages;
      if (now->second.messages < before.messages) verdict.has_smaller_stream = true;
      if (now->second.created <= start.taken) ++verdict.remaining_streams;
    }
    auto difference = find_stream_difference(state.accepted, key, start, end);
    if (difference.empty() && has_consumer_with(cluster::kMessagesSkipped, state, key))
      difference = " may have dropped messages while a consumer was stalled";
    if (difference.empty() && has_consumer_with(cluster::kConsumerAhead, state, key))
      difference = describe_acceptance(&cluster::kConsumerAhead);
    if (difference.empty()) {
      ++verdict.complete_streams;
    } else {
      verdict.differences.push_back(fmt::format("stream {}{}", key, difference));
    }
  }

  // Streams that existed only on a removed peer are missing from the baseline.
  for (const auto& [key, now] : end.streams) {
    if (start.streams.contains(key) ||
        !playbook::has_effect(state.steps, playbook::Effect::removes_peers))
      continue;
    ++verdict.streams;
    verdict.differences.push_back(fmt::format("stream {} was recreated empty, or is new", key));
  }

  compare_consumers(verdict, state.accepted, start, end);
  verdict.is_verified = has_verified_data(state);
  return verdict;
}

}  // namespace output
