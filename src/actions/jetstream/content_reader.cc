// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/content_reader.h"

#include "actions/jetstream/read_schedule.h"
#include "actions/jetstream/replicas.h"
#include "base/digest.h"

#include <algorithm>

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

}  // namespace

Result<void> ContentReader::check_leader(const cluster::RaftGroupView& stream,
                                         const std::string& node) {
  if (stream.expected_replicas() == 1 ||
      TRY(access_.info(stream))["cluster"]["leader"].text() == node)
    return {};
  return Error(ErrorCode::timeout, node + " lost leadership while its replica was being read");
}

Result<ReplicaContent> ContentReader::read(const cluster::RaftGroupView& stream,
                                           const std::string& node,
                                           std::uint64_t first,
                                           std::uint64_t last) {
  ReplicaContent content;
  const auto attempt = [&]() -> Result<void> {
    content = {"on " + node, last};
    if (!check_leader(stream, node)) {
      TRY(require_success(transfer_leaders(context_, {{stream.key(), node}}, timeout_)));
      TRY(check_leader(stream, node));
    }
    ++active_reads_;
    const auto done = read_from_leader(stream, first, content);
    --active_reads_;
    TRY(done);
    return check_leader(stream, node);
  };

  // A deleted stream must not be retried until the timeout.
  if (auto attempted = attempt(); !attempted) {
    if (is_deleted(context_, stream)) return std::move(attempted).error();
    TRY(retry(context_, timeout_, attempt));
  }
  return content;
}

Result<void> ContentReader::read_from_leader(const cluster::RaftGroupView& stream,
                                             std::uint64_t first,
                                             ReplicaContent& content) {
  auto* api = TRY(access_.api(stream));
  ReadSchedule schedule(first, content.last_sequence);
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
base::Time ContentReader::reserve_rate(std::size_t bytes, base::Time requested) {
  const base::nanoseconds share(bytes * std::nano::den /
                                context_.plan.policy.jetstream.verify_rate);
  const std::lock_guard lock(mutex_);
  reserved_until_ = std::max(reserved_until_, requested) + share;
  return reserved_until_;
}

}  // namespace actions
