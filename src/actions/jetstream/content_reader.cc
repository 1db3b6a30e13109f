// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/content_reader.h"

#include "actions/jetstream/replicas.h"
#include "base/digest.h"

#include <algorithm>

#include <fmt/core.h>

namespace actions {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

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
    TRY(read_from_leader(stream, first, content));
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
  for (auto sequence = first; sequence <= content.last_sequence; ++sequence) {
    const auto requested = context_.clock.now();
    const auto response =
        api->request(stream, "MSG.GET", Json::object({{"seq", sequence}, {"next_by_subj", ">"}}));
    if (!response && response.error().what.ends_with("no message found")) break;
    if (!response) return response.error();

    const auto& message = (*response)["message"];
    if (message["seq"].unsigned_integer() < sequence)
      return Error(ErrorCode::protocol, "the server returned a different message than requested");
    sequence = message["seq"].unsigned_integer();
    if (sequence > content.last_sequence) break;

    std::string text;
    for (const auto* field : {"subject", "time", "hdrs", "data"})
      text += message[field].text() + "\n";
    content.messages.push_back(
        {sequence, std::stoull(base::sha256(text).substr(0, 16), nullptr, 16)});

    base::report_progress(fmt::format(
        "{} {}: sequence {} of {}", stream.name(), content.where, sequence, content.last_sequence));
    TRY(context_.pause(reserve_rate(text.size(), requested) - context_.clock.now()));
  }
  return {};
}

// Returns when the next message may be requested. All threads share the rate.
base::Time ContentReader::reserve_rate(std::size_t bytes, base::Time requested) {
  const base::nanoseconds share(bytes * std::nano::den /
                                context_.plan.policy.jetstream.verify_rate);
  const std::lock_guard lock(mutex_);
  reserved_until_ = std::max(reserved_until_, requested) + share;
  return reserved_until_;
}

}  // namespace actions
