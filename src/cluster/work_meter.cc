// SPDX-License-Identifier: Apache-2.0
#include "cluster/work_meter.h"

#include "cluster/pull_state.h"

#include <algorithm>
#include <utility>

namespace cluster {

namespace {

std::uint64_t growth(std::uint64_t before, std::uint64_t now) {
  return now - std::min(before, now);
}

std::vector<const nats::SourceInfo*> sources_of(const nats::StreamDetail& stream) {
  std::vector<const nats::SourceInfo*> sources;
  if (stream.mirror) sources.push_back(&*stream.mirror);
  for (const auto& source : stream.sources)
    sources.push_back(&source);
  return sources;
}

const RaftGroupView* find_origin(const RaftGroupView& stream,
                                 const nats::SourceInfo& source,
                                 const RaftGroups& groups) {
  const auto key = stream.key();
  const auto origin = groups.find(key.substr(0, key.size() - stream.stream.size()) + source.name);
  return origin == groups.end() || !source.external.fields().empty() ? nullptr : &origin->second;
}

// Subject transforms also filter, and only the stream's config shows them.
bool copies_everything(const nats::StreamDetail& stream, const nats::SourceInfo& source) {
  const auto transforms = [&](const base::Json& config) {
    return config["name"].text() == source.name && !config["subject_transforms"].items().empty();
  };
  return source.filter_subject.empty() && !transforms(stream.config.mirror) &&
         std::ranges::none_of(stream.config.reported["sources"].items(), transforms);
}

bool reads_whole_stream(const GroupReplica& replica) {
  const auto& stream = *replica.stream;
  auto filters = replica.consumer->config.filter_subjects;
  if (const auto& filter = replica.consumer->config.filter_subject; !filter.empty())
    filters.push_back(filter);
  const auto is_read = [&](const auto& subject) { return std::ranges::contains(filters, subject); };
  return filters.empty() || std::ranges::contains(filters, ">") ||
         (sources_of(stream).empty() && stream.config.subject_transform.fields().empty() &&
          !stream.config.subjects.empty() && std::ranges::all_of(stream.config.subjects, is_read));
}

// A leader that cannot find its next message also reports none as pending, so the stream is asked too.
bool has_pending(const GroupReplica& leader) {
  const auto& state = leader.stream->state;
  return leader.consumer->num_pending > 0 ||
         (state.messages > 0 && state.last_seq > leader.consumer->delivered.stream_seq + 1 &&
          reads_whole_stream(leader));
}

// `held` messages were already unacked when the consumer last moved. One more may be a lost ack, or a
// message that the application retries later.
Backlog backlog_of(const RaftGroupView& group, std::uint64_t held) {
  const auto& consumer = *group.leader()->consumer;
  const bool may_be_abandoned = group.is_ephemeral() || nats::is_internal(*group.leader()->stream);
  if (consumer.paused || (may_be_abandoned && !has_request(consumer))) return Backlog::none;
  const bool misses_acks = consumer.num_ack_pending > held + 1;
  if (!has_pending(*group.leader())) return misses_acks ? Backlog::unacked : Backlog::none;
  if (is_at_ack_limit(consumer)) return Backlog::unacked;
  if (!has_request(consumer)) return Backlog::unrequested;
  return misses_acks ? Backlog::unacked : Backlog::undelivered;
}

Work::Type type_of(const GroupReplica& leader) {
  if (!leader.consumer) return Work::Type::copy;
  if (nats::is_internal(*leader.stream)) return Work::Type::mqtt_session;
  return leader.consumer->config.deliver_subject.empty() ? Work::Type::pull_consumer
                                                         : Work::Type::push_consumer;
}

}  // namespace

bool has_work(const RaftGroupView& group) {
  const auto& replica = group.replicas.front();
  if (!replica.consumer) return replica.stream->mirror || !replica.stream->sources.empty();
  // Only the consumers that feed a mirror or source have the policy flow_control.
  const auto& policy = replica.consumer->config.ack_policy;
  return policy != "flow_control" && !(group.is_ephemeral() && policy == "none");
}

bool is_at_ack_limit(const nats::ConsumerDetail& consumer) {
  const auto limit = consumer.config.max_ack_pending;
  return limit > 0 && std::cmp_greater_equal(consumer.num_ack_pending, limit);
}

std::vector<const RaftGroupView*> origins_of(const RaftGroupView& stream,
                                             const RaftGroups& groups) {
  std::vector<const RaftGroupView*> origins;
  for (const auto* source : sources_of(*stream.replicas.front().stream)) {
    if (const auto* origin = find_origin(stream, *source, groups)) origins.push_back(origin);
  }
  return origins;
}

void WorkMeter::update(const RaftGroupView& group, const RaftGroups& groups) {
  const auto& leader = *group.leader();
  if (!is_first_ && leader.sample->requested <= work_.progress.seen()) return;
  if (is_first_) work_ = {.key = group.key(), .path = group.path(), .account = group.account_id()};
  work_.type = type_of(leader);
  work_.leader = leader.node;

  Progress::Reading reading{
      leader.sample->requested, leader.node, leader.node + " " + leader.sample->jsz.server_id};
  leader.consumer ? read_consumer(group, reading) : read_copy(group, groups, reading);
  is_first_ = false;
  work_.progress.add(reading);
}

void WorkMeter::read_consumer(const RaftGroupView& group, Progress::Reading& reading) {
  const auto& consumer = *group.leader()->consumer;
  work_.subject = consumer.config.deliver_subject;
  const auto before = std::exchange(delivered_, consumer.delivered);
  const auto unacked_before = std::exchange(unacked_, consumer.num_ack_pending);
  const auto floor_before = std::exchange(position_, consumer.ack_floor.consumer_seq);

  // One unacked message holds the floor back. Later acks then show in the number of unacked messages,
  // which does not grow with the deliveries. Redeliveries do not advance the stream sequence.
  reading.completed = std::max(growth(floor_before, position_), growth(unacked_, unacked_before));
  if (unacked_ <= unacked_before && delivered_.stream_seq > before.stream_seq)
    reading.completed =
        std::max(reading.completed, growth(before.consumer_seq, delivered_.consumer_seq));
  if (reading.completed > 0 || is_first_) held_ = unacked_;
  reading.backlog = backlog_of(group, held_);
}

void WorkMeter::read_copy(const RaftGroupView& group,
                          const RaftGroups& groups,
                          Progress::Reading& reading) {
  const auto& stream = *group.leader()->stream;
  reading.completed =
      growth(std::exchange(position_, stream.state.last_seq), stream.state.last_seq);

  bool lags = false;
  std::uint64_t available = 0;
  for (const auto* source : sources_of(stream)) {
    lags |= source->lag > 0;
    const auto* origin = find_origin(group, *source, groups);
    if (!origin || !copies_everything(stream, *source)) continue;
    std::uint64_t last_seq = 0;
    for (const auto& replica : origin->replicas)
      last_seq = std::max(last_seq, replica.stream->state.last_seq);
    available += last_seq;
  }
  // The origin's sample may be older than the copy's, so its next one may show copied messages as new.
  const bool follows_move = work_.progress.moved_by() == work_.progress.seen();
  if (reading.completed > 0 || follows_move || is_first_) held_ = available;
  reading.backlog = lags || available > held_ ? Backlog::uncopied : Backlog::none;
}

void WorkMeter::remember(const GroupReplica& leader, std::uint64_t ack_floor) {
  const auto& consumer = *leader.consumer;
  if (consumer.ack_floor.stream_seq > ack_floor &&
      (work_.progress.backlog() == Backlog::undelivered ||
       (consumer.num_redelivered > 1 && has_request(consumer))))
    assume_active();
}

}  // namespace cluster
