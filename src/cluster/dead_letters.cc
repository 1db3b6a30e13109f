// SPDX-License-Identifier: Apache-2.0
#include "cluster/dead_letters.h"

#include <algorithm>

namespace cluster {

const findings::Kind kDeadLetters(
    {.id = "dead-letters",
     .severity = findings::Severity::risk,
     .why = "Any restart, even a manual one, can delete these messages.",
     .explanation =
         "A work queue or interest stream retains messages that have reached a consumer's "
         "max_deliver limit, so that they can be inspected. At startup, the server mistakes them "
         "for acknowledged messages and deletes them.\n\nIf you need these messages, copy them "
         "first, for example with `natsctl backup`. natsctl raises this risk only if the "
         "stream contains such messages, and checks again before restarting each server.",
     .source = "nats-server issue 7817, PR 6575 and PR 7845"});

namespace {

using ConsumerList = std::vector<const nats::ConsumerDetail*>;

// A work queue also keeps the messages for which it has no consumer.
bool has_consumer_for_every_subject(const nats::StreamSettings& stream,
                                    const ConsumerList& consumers) {
  if (stream.retention == "interest" ||
      std::ranges::any_of(consumers, [](const auto* one) { return !has_filter(*one); }))
    return true;
  const auto has_consumer = [&](const std::string& subject) {
    return std::ranges::any_of(consumers, [&](const auto* one) {
      return one->config.filter_subject == subject ||
             std::ranges::count(one->config.filter_subjects, subject) > 0;
    });
  };
  return !stream.subjects.empty() && std::ranges::all_of(stream.subjects, has_consumer);
}

// Returns whether the first message is still stored, although no consumer needed it at the previous
// poll.
bool keeps_finished_message(const RaftGroupView& stream, const RaftGroups& previous) {
  const auto before = previous.find(stream.stream_key());
  if (before == previous.end() || !before->second.leader()) return false;
  const auto first = stream.leader()->stream->state.first_seq;
  const auto consumers = consumer_states(previous, stream);
  return before->second.leader()->stream->state.first_seq == first &&
         first <= common_ack_floor(consumers) &&
         has_consumer_for_every_subject(stream.leader()->stream->config, consumers);
}

}  // namespace

bool has_filter(const nats::ConsumerDetail& consumer) {
  return !consumer.config.filter_subject.empty() || !consumer.config.filter_subjects.empty();
}

ConsumerList consumer_states(const RaftGroups& groups, const RaftGroupView& stream) {
  ConsumerList states;
  for (const auto* consumer : consumers_of(groups, stream)) {
    const auto* leader = consumer->leader();
    states.push_back(leader ? leader->consumer : consumer->replicas.front().consumer);
  }
  return states;
}

std::uint64_t common_ack_floor(const ConsumerList& consumers) {
  std::uint64_t floor = 0;
  for (const auto* consumer : consumers)
    floor = std::max(floor, consumer->ack_floor.stream_seq);
  for (const auto* consumer : consumers) {
    // A consumer's ack floor does not advance while no message matches its filter.
    const bool is_idle = consumer->num_pending + consumer->num_ack_pending == 0;
    if (!is_idle || !has_filter(*consumer)) floor = std::min(floor, consumer->ack_floor.stream_seq);
  }
  return floor;
}

std::uint64_t count_dead_letters(const RaftGroupView& stream,
                                 const RaftGroups& groups,
                                 const RaftGroups& previous) {
  const auto* leader = stream.leader();
  if (!leader || leader->stream->config.retention == "limits") return 0;

  const auto& state = leader->stream->state;
  std::uint64_t count = 0;
  bool has_limit = false;
  for (const auto* consumer : consumer_states(groups, stream)) {
    if (consumer->config.max_deliver <= 0 || consumer->delivered.stream_seq < state.first_seq)
      continue;
    has_limit = true;
    if (consumer->num_redelivered > consumer->num_ack_pending)
      count = std::max(count, consumer->num_redelivered - consumer->num_ack_pending);
  }

  // A new consumer leader forgets dead letters, and since 2.11.4 they are not counted with
  // max_deliver 1.
  if (count == 0 && has_limit && keeps_finished_message(stream, previous)) count = 1;
  return std::min(count, state.messages);
}

}  // namespace cluster
