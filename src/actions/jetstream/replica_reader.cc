// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replica_reader.h"

#include "actions/jetstream/read_schedule.h"
#include "actions/jetstream/replicas.h"
#include "base/digest.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace actions {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

namespace {

// Shared by all streams. From 10,000 pending API requests on, a server drops those of the applications
// too. Source: nats-server server/jetstream_api.go, JSDefaultRequestQueueLimit.
constexpr std::size_t kMaxPendingReads = 1024;

std::string text_to_digest(const Json& message) {
  std::string text;
  for (const auto* field : {"subject", "time", "hdrs", "data"})
    text.append(message[field].text()).push_back('\n');
  return text;
}

Result<void> check_leader(const Json& info, const std::string& node) {
  if (info["cluster"]["leader"].text() == node) return {};
  return Error(ErrorCode::timeout, node + " lost leadership while its replica was being read");
}

Result<ReplicaReading> parse_sequences(const std::string& node, const Json& state) {
  ReplicaReading reading{.node = node,
                         .first = state["first_seq"].unsigned_integer(),
                         .last = state["last_seq"].unsigned_integer(),
                         .first_time = cluster::time_of_message(state["first_ts"].text())};
  for (const auto& sequence : state["deleted"].items())
    reading.deleted.push_back(sequence.unsigned_integer());
  std::ranges::sort(reading.deleted);
  std::erase_if(reading.deleted, [&](auto sequence) { return sequence < reading.first; });
  // Treat a replica without messages as an empty range, regardless of the sequences it reports.
  const auto messages = state["messages"].unsigned_integer();
  if (messages == 0) reading.first = reading.last + 1;

  const auto listed = reading.last + 1 - reading.first - reading.deleted.size();
  if (listed == messages || reading.first > reading.last) return reading;
  return Error(
      ErrorCode::protocol,
      fmt::format("{} reports {} messages but lists {} sequence numbers", node, messages, listed));
}

}  // namespace

std::vector<std::string> ReplicaReader::leader_first(const cluster::RaftGroupView& stream,
                                                     const std::string& leader) {
  std::vector<std::string> nodes;
  for (const auto& replica : stream.replicas)
    nodes.insert(replica.node == leader ? nodes.begin() : nodes.end(), replica.node);
  return nodes;
}

// Repeats `read` until it has succeeded with `node` as the leader before and after it.
Result<void> ReplicaReader::while_leading(const cluster::RaftGroupView& stream,
                                          const std::string& node,
                                          const std::function<Result<void>()>& read) {
  const auto check_leads = [&]() -> Result<void> {
    if (stream.expected_replicas() == 1) return {};
    return check_leader(TRY(access_.info(stream)), node);
  };
  const auto attempt = [&]() -> Result<void> {
    if (!check_leads()) {
      TRY(require_success(transfer_leaders(context_, {{stream.key(), node}}, timeout_)));
      TRY(check_leads());
    }
    TRY(read());
    return check_leads();
  };
  TRY(access_.check(stream));
  // A deleted stream must not be retried until the timeout.
  auto attempted = attempt();
  return attempted || is_deleted(context_, stream) ? attempted : retry(context_, timeout_, attempt);
}

Result<ReplicaReading> ReplicaReader::read_sequences(const cluster::RaftGroupView& stream,
                                                     const std::string& node,
                                                     std::uint64_t& anchor) {
  ReplicaReading reading;
  TRY(while_leading(stream, node, [&]() -> Result<void> {
    auto* api = TRY(access_.api(stream));
    if (anchor == 0) anchor = TRY(access_.info(stream))["state"]["last_seq"].unsigned_integer();
    const auto message = api->request(stream, "MSG.GET", Json::object({{"seq", anchor}}));
    if (!message && message.error().code == ErrorCode::timeout) return message.error();
    const auto info = TRY(api->request(stream, "INFO", Json::object({{"deleted_details", true}})));
    TRY(check_leader(info, node));
    reading = TRY(parse_sequences(node, info["state"]));
    if (message)
      reading.anchor_time = cluster::time_of_message((*message)["message"]["time"].text());

    const auto now = context_.poller.fetch(cluster::Freshness::health(node));
    const auto* sample = now.find(node);
    if (!sample || !sample->varz) return Error(ErrorCode::timeout, node + " is not responding");
    reading.clock = sample->varz->now;
    return {};
  }));
  return reading;
}

Result<void> ReplicaReader::compare_messages(std::vector<Comparison> all,
                                             const Comparer& comparer) {
  for (int round = 1; !all.empty(); ++round) {
    Groups streams;
    cluster::LeaderMoves moves;
    std::map<const cluster::RaftGroupView*, Comparison*> by_stream;
    for (auto& one : all) {
      streams.push_back(one.stream);
      by_stream[one.stream] = &one;
      if (!one.nodes.empty()) moves[one.stream->key()] = one.nodes.at(one.round);
    }
    const auto unmoved = TRY(transfer_leaders(context_, moves, timeout_));

    const auto compare_next = [&](Comparison& one) -> Result<void> {
      if (const auto at = unmoved.find(one.stream->key()); at != unmoved.end())
        return Error(ErrorCode::timeout, at->second);
      return comparer.compare(one, TRY(read_next_replica(one)));
    };
    const auto advance = [&](const cluster::RaftGroupView& stream) -> Result<void> {
      auto& one = *by_stream.at(&stream);
      auto done = compare_next(one);
      if (done && ++one.round < one.nodes.size()) return {};
      const auto ended = std::exchange(one, {});  // frees its messages
      if (done || done.error().code == ErrorCode::canceled) return done;
      return is_deleted(context_, stream) ? Result<void>()
                                          : comparer.on_failure(ended, done.error());
    };
    const auto activity = fmt::format("{}, round {}", comparer.activity, round);
    TRY(for_each_group(context_, activity, streams, Concurrency::transfers, advance));
    std::erase_if(all, [](const Comparison& one) { return one.stream == nullptr; });
  }
  return {};
}

Result<ReplicaContent> ReplicaReader::read_next_replica(Comparison& comparison) {
  const auto& stream = *comparison.stream;
  if (comparison.nodes.empty()) {
    TRY(access_.check(stream));
    const auto info = TRY(access_.info(stream));
    comparison.nodes = leader_first(stream, info["cluster"]["leader"].text());
    comparison.last = info["state"]["last_seq"].unsigned_integer();
  }
  const auto& node = comparison.nodes.at(comparison.round);
  ReplicaContent content;
  TRY(while_leading(stream, node, [&] {
    content = {"on " + node, comparison.last};
    ++active_reads_;
    auto done = read_messages(comparison, content);
    --active_reads_;
    return done;
  }));
  return content;
}

Result<void> ReplicaReader::read_messages(const Comparison& comparison, ReplicaContent& content) {
  const auto& stream = *comparison.stream;
  auto* api = TRY(access_.api(stream));
  ReadSchedule schedule(comparison.first, comparison.last);
  for (;;) {
    const auto requested = context_.clock.now();
    const auto batch = schedule.next_batch(kMaxPendingReads / active_reads_);
    if (batch.empty()) break;
    base::report_progress(fmt::format("{} {}: sequence {} of {}",
                                      stream.name(),
                                      content.where,
                                      batch.front(),
                                      content.last_sequence));
    const auto messages = TRY(api->next_messages(stream, batch));

    std::vector<std::string> texts;
    std::vector<ReadSchedule::Response> responses;
    std::size_t bytes = 0;
    for (const auto& message : messages) {
      const auto size = texts.emplace_back(text_to_digest(message)).size();
      responses.push_back(
          {message.is_null() ? ReadSchedule::kNone : message["seq"].unsigned_integer(), size});
      bytes += size;
    }
    for (const auto index : schedule.advance(responses))
      content.messages.push_back({responses[index].sequence,
                                  std::stoull(base::sha256(texts[index]).substr(0, 16), {}, 16)});
    TRY(context_.pause(reserve_rate(bytes, requested) - context_.clock.now()));
  }
  std::ranges::sort(content.messages, {}, &ReplicaContent::Message::sequence);
  return {};
}

// Returns when the next batch may be requested. All threads share the rate.
base::Time ReplicaReader::reserve_rate(std::size_t bytes, base::Time requested) {
  const base::nanoseconds share(bytes * std::nano::den /
                                context_.plan.policy.jetstream.verify_rate);
  const std::lock_guard lock(mutex_);
  reserved_until_ = std::max(reserved_until_, requested) + share;
  return reserved_until_;
}

}  // namespace actions
