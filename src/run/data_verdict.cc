// SPDX-License-Identifier: Apache-2.0
#include "run/data_verdict.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/cluster_diagnosis.h"
#include "cluster/data_loss.h"
#include "cluster/dead_letters.h"
#include "cluster/flow_tracker.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/restart_risks.h"
#include "playbook/playbook.h"
#include "playbook/turn.h"
#include "run/next_steps.h"
#include "run/status.h"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

struct Comparison {
  std::size_t streams = 0;
  std::size_t remaining_streams = 0;
  std::size_t complete_streams = 0;
  std::size_t consumers = 0;
  std::size_t remaining_consumers = 0;
  std::uint64_t messages_before = 0;
  std::uint64_t messages_after = 0;
  bool has_smaller_stream = false;
  std::vector<std::string> differences = {};  // "stream APP/ORDERS no longer exists"; streams first
  std::vector<std::string> unchecked = {};    // not in the counts
  std::vector<std::string> doubts = {};       // about acks that an exit may have erased
  std::set<std::string> lost = {};
};

// Returns whether a stream or consumer that no server has reported may still exist.
bool may_be_offline(const RunState& state, const std::string& key) {
  return state.ending.is_jetstream_partial &&
         !std::ranges::contains(state.ending.risks,
                                cluster::kDataLost.id + ":" + cluster::path_of(key));
}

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

// Some releases renew the time of creation when an application declares its stream again. A message from
// before the run shows that it is still the same. Source: seen with 2.10.29.
bool is_recreated(const cluster::StreamBaseline& now, const cluster::JetStreamBaseline& start) {
  const auto is_earlier = [&](base::WallTime time) {
    return time != base::WallTime() && time <= start.taken;
  };
  return now.created > start.taken && !is_earlier(now.first_time) && !is_earlier(now.last_time);
}

// Describes what the stream has lost, as text to append to its name. Empty if nothing is missing.
std::string find_stream_loss(const std::string& key,
                             const cluster::JetStreamBaseline& start,
                             const cluster::JetStreamBaseline& end) {
  const auto at = end.streams.find(key);
  if (at == end.streams.end()) return " no longer exists";
  const auto& before = start.streams.at(key);
  const auto& now = at->second;
  if (is_recreated(now, start)) return " was recreated";
  if (now.last_seq < before.last_seq)
    return fmt::format(": last sequence was {}, now {}", before.last_seq, now.last_seq);
  if (now.removed > 0)
    return fmt::format(": {} deleted or lost", base::count_of(now.removed, "message"));
  return {};
}

// Describes why a stream without a loss does not count as complete. Empty if it does.
std::string find_stream_doubt(const findings::Acceptances& accepted,
                              const std::string& key,
                              const cluster::StreamBaseline& before,
                              const cluster::StreamBaseline& now) {
  const auto* risk = find_accepted_loss(
      accepted, key, before.storage, before.may_have_dead_letters || now.may_have_dead_letters);
  return !risk && now.is_in_doubt ? " shows no damage, but could not be fully verified because "
                                    "messages were being removed"
                                  : describe_acceptance(risk);
}

// Returns whether the run has a finding of this kind about one of the stream's consumers.
bool has_consumer_with(const findings::Kind& kind, const RunState& state, const std::string& key) {
  return std::ranges::any_of(state.findings, [&](const findings::Finding& finding) {
    return finding.id == kind.id && finding.subject.starts_with(cluster::path_of(key) + "/");
  });
}

// Returns whether an earlier run has restarted the server with the stream's only copy, and its run
// record had no room for the stream.
bool is_unknown_before_takeover(const RunState& state,
                                const std::string& key,
                                const cluster::StreamBaseline& stream) {
  const auto& earlier = state.predecessor;
  return earlier && earlier->at_stop && !earlier->at_stop->streams.contains(key) &&
         stream.storage == cluster::Storage::one_disk &&
         stream.leader == earlier->node_in_progress && stream.created <= earlier->at_stop->taken;
}

// A consumer with one replica in memory starts over when its server exits, and can pass its former
// ack floor again within seconds. Returns the exit that may have caused that, or an empty string.
// The baseline names the consumer's server only through a stream with one replica.
std::string find_erasing_exit(const RunState& state,
                              const cluster::JetStreamBaseline& start,
                              const std::string& key) {
  if (start.consumers.at(key).storage != cluster::Storage::one_memory) return {};
  const auto stream = start.streams.find(key.substr(0, key.rfind('/')));
  const bool is_host_known =
      stream != start.streams.end() && stream->second.storage != cluster::Storage::replicated;
  for (const auto& [node, exited] : state.exits) {
    if (!is_host_known || node == stream->second.leader) return node + " " + describe(exited.exit);
  }
  return {};
}

void compare_consumers(Comparison& verdict,
                       const RunState& state,
                       const cluster::JetStreamBaseline& start,
                       const cluster::JetStreamBaseline& end) {
  for (const auto& [key, before] : start.consumers) {
    const auto at = end.consumers.find(key);
    if (before.expires || (at == end.consumers.end() && may_be_offline(state, key))) continue;
    ++verdict.consumers;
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
              : describe_acceptance(find_accepted_loss(state.accepted, key, before.storage, false));
      if (const auto exit = find_erasing_exit(state, start, key); !exit.empty()) {
        difference = fmt::format(" {} lost its acks, which it keeps in memory, when {}",
                                 at->second.ack_floor < before.ack_floor ? "has" : "may have",
                                 exit);
        verdict.doubts.push_back(fmt::format("Consumer {}{}", key, difference));
      }
    }
    if (!difference.empty())
      verdict.differences.push_back(fmt::format("consumer {}{}", key, difference));
  }
}

bool has_verified_data(const RunState& state) {
  if (state.succeeded()) return state.find_action(std::string(playbook::kVerify)) != nullptr;
  // A rollback compares the data after each server.
  return state.reason && is_rolled_back(*state.reason) &&
         std::ranges::any_of(playbook::members_of(state.steps), [&](const std::string& node) {
           return std::ranges::any_of(
               playbook::turn_of(state.steps, node).after_rollback,
               [&](const auto& step) { return step.gate && state.done.contains(step.id); });
         });
}

// The baseline has neither the streams that existed only on a removed peer, nor those without a leader.
void add_streams_of_removed_peers(Comparison& verdict,
                                  const RunState& state,
                                  const cluster::JetStreamBaseline& start,
                                  const cluster::JetStreamBaseline& end) {
  std::set<std::string> lost;
  for (const auto& finding : findings::with_id(state.findings, cluster::kStreamLost.id))
    lost.insert(finding.subject);
  std::vector<std::string> unverified;
  for (const auto& [key, now] : end.streams) {
    if (start.streams.contains(key)) continue;
    ++verdict.streams;
    const auto path = cluster::path_of(key);
    if (lost.erase(path) == 0 && now.last_seq > 0 &&
        state.accepted.covers(cluster::kStreamUnhealthy.id, path)) {
      unverified.push_back("stream " + key + describe_acceptance(&cluster::kStreamUnhealthy));
      continue;
    }
    verdict.differences.push_back(fmt::format("stream {} was recreated empty, or is new", key));
    verdict.lost.insert(path);
  }
  for (const auto& path : lost) {
    ++verdict.streams;
    // The summary shows only the first difference.
    verdict.differences.insert(verdict.differences.begin(),
                               "stream " + path + " was lost with its server");
    verdict.lost.insert(path);
  }
  verdict.differences.append_range(unverified);
}

Comparison compare_data(const RunState& state,
                        const cluster::JetStreamBaseline& start,
                        const cluster::JetStreamBaseline& end) {
  Comparison verdict;
  for (const auto& [key, before] : start.streams) {
    if (!end.streams.contains(key) && may_be_offline(state, key)) {
      verdict.unchecked.push_back(cluster::path_of(key));
      continue;
    }
    ++verdict.streams;
    verdict.messages_before += before.messages;
    if (const auto now = end.streams.find(key); now != end.streams.end()) {
      verdict.messages_after += now->second.messages;
      if (now->second.messages < before.messages) verdict.has_smaller_stream = true;
      if (!is_recreated(now->second, start)) ++verdict.remaining_streams;
    }
    auto difference = find_stream_loss(key, start, end);
    if (!difference.empty()) verdict.lost.insert(cluster::path_of(key));
    if (difference.empty())
      difference = find_stream_doubt(state.accepted, key, before, end.streams.at(key));
    if (difference.empty() && has_consumer_with(cluster::kMessagesSkipped, state, key))
      difference = " may have dropped messages while a consumer was stalled";
    if (difference.empty() && has_consumer_with(cluster::kConsumerAhead, state, key))
      difference = describe_acceptance(&cluster::kConsumerAhead);
    if (difference.empty() && is_unknown_before_takeover(state, key, before))
      difference = " was not compared with its state before the takeover";
    if (difference.empty()) {
      ++verdict.complete_streams;
    } else {
      verdict.differences.push_back(fmt::format("stream {}{}", key, difference));
    }
  }

  if (playbook::has_effect(state.steps, playbook::Effect::removes_peers))
    add_streams_of_removed_peers(verdict, state, start, end);
  compare_consumers(verdict, state, start, end);
  if (!verdict.unchecked.empty())
    verdict.differences.push_back("offline or out of reach, and not checked: " +
                                  base::first_few(verdict.unchecked, 3));
  return verdict;
}

std::string describe_briefly(const Comparison& data) {
  const auto streams = data.streams + data.unchecked.size();
  if (streams == 0) return {};
  auto text = fmt::format("{} of {} ", data.complete_streams, base::count_of(streams, "stream"));
  if (data.complete_streams < streams) {
    text += "verified: " + data.differences.front();
  } else {
    text += streams == 1 ? "is complete" : "are complete";
  }
  if (data.remaining_consumers == data.consumers) return text;
  return fmt::format("{}; {} of {} left",
                     text,
                     data.remaining_consumers,
                     base::count_of(data.consumers, "consumer"));
}

// Only a meta leader lists the peers.
std::string describe_peers(const cluster::JetStreamBaseline& start,
                           const cluster::JetStreamBaseline& end) {
  std::set<std::string> names;
  for (const auto& [id, name] : end.peers)
    names.insert(name);
  if (names.empty()) return {};
  return fmt::format(
      "peers {} {}; ", fmt::join(names, ", "), end.peers == start.peers ? "unchanged" : "changed");
}

}  // namespace

DataVerdict compare_jetstream_data(const RunState& state) {
  const auto first = state.before.find(cluster::kWholeCluster);
  const auto last = state.ending.jetstream.find(cluster::kWholeCluster);
  if (first == state.before.end() || !first->second.jetstream ||
      last == state.ending.jetstream.end() || !last->second.jetstream)
    return {};
  const auto data = compare_data(state, *first->second.jetstream, *last->second.jetstream);
  const bool is_verified = has_verified_data(state);
  const auto conclusion = !data.differences.empty() ? base::join(data.differences, "; ")
                          : !is_verified            ? "the run did not verify the data"
                          : data.has_smaller_stream
                              ? "all removed messages are accounted for by limits or acks"
                              : "no data lost";
  return {is_verified ? describe_briefly(data) : "",
          fmt::format("{}{} of {} and {} of {} remain, {} messages before and {} after; {}",
                      describe_peers(*first->second.jetstream, *last->second.jetstream),
                      data.remaining_streams,
                      base::count_of(data.streams, "stream"),
                      data.remaining_consumers,
                      base::count_of(data.consumers, "consumer"),
                      data.messages_before,
                      data.messages_after,
                      conclusion),
          base::first_few(data.doubts, 2),
          data.lost};
}

}  // namespace run
