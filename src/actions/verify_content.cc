// SPDX-License-Identifier: Apache-2.0
#include "actions/verify_content.h"

#include "actions/action_factories.h"
#include "actions/jetstream/damaged_leaders.h"
#include "actions/jetstream/replicas.h"
#include "base/digest.h"
#include "base/files.h"
#include "base/text.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"

#include <algorithm>
#include <atomic>
#include <fstream>

#include <fmt/core.h>

// verify-content: compares every message on every replica.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

std::string format_content(const ReplicaContent& content) {
  auto text = fmt::format("{}\n", content.last_sequence);
  for (const auto& message : content.messages)
    text += fmt::format("{} {}\n", message.sequence, message.digest);
  return text;
}

Result<ReplicaContent> load_content(const base::fs::path& file) {
  std::ifstream lines(file);  // grows with the stream, so the limit of read_file() must not apply
  if (!lines) return Error(ErrorCode::io, file.string() + ": " + base::reason_of(errno));
  ReplicaContent content{.where = "before the upgrade"};
  const bool has_start = static_cast<bool>(lines >> content.last_sequence);
  for (ReplicaContent::Message message; lines >> message.sequence >> message.digest;)
    content.messages.push_back(message);
  if (!has_start || !lines.eof()) return Error(ErrorCode::invalid, file.string() + " is corrupt");
  return content;
}

// Returns how many of the earlier messages the stream's limits can have removed.
std::size_t count_removable_messages(const nats::StreamSettings& stream,
                                     const ReplicaContent& earlier,
                                     const ReplicaContent& later) {
  if (nats::has_no_limits(stream)) return 0;
  const auto& messages = earlier.messages;
  if (!nats::removes_oldest_only(stream) || later.messages.empty()) return messages.size();
  return static_cast<std::size_t>(
      std::count_if(messages.begin(), messages.end(), [&](const auto& message) {
        return message.sequence < later.messages.front().sequence;
      }));
}

class ContentVerifier {
 public:
  explicit ContentVerifier(Context& context) : context_(context) {}

  // Compares the first replica with the record, and each further one with the one before.
  Result<void> compare(ReplicaReader::Comparison& comparison, ReplicaContent content) {
    auto& nodes = comparison.nodes;
    if (comparison.round == 0) {
      TRY(compare_with_record(*comparison.stream, content));
    } else if (TRY(compare_content(comparison.reference, content)) > 0 &&
               nodes.back() != nodes.front()) {
      // Messages missing from the other replicas must have been removed from the first one too.
      nodes.push_back(nodes.front());
    }
    if (comparison.round + 1 == nodes.size()) {
      ++streams_;
      messages_ += content.messages.size();
    }
    comparison.reference = std::move(content);
    return {};
  }

  std::string summary() const {
    auto text = fmt::format("{} in {} are identical on all replicas",
                            base::count_of(messages_, "message"),
                            base::count_of(streams_, "stream"));
    if (unchanged_ + removed_ == 0) return text;
    return fmt::format(
        "{}; of the pre-upgrade messages, {} are unchanged and {} were removed from streams with "
        "limits",
        text,
        unchanged_.load(),
        removed_.load());
  }

 private:
  // Compares the content with the record from earlier in the run, or creates that record.
  Result<void> compare_with_record(const cluster::RaftGroupView& stream,
                                   const ReplicaContent& content) {
    const auto& accepted = context_.plan.policy.accept;
    if (cluster::is_loss_expected(context_.plan, stream.path(), stream.storage()) ||
        accepted.covers(cluster::kStreamDamaged.id, stream.path()))
      return {};
    // A stream that an application has created during the run may have the name of an earlier one.
    const auto start = context_.before.find(cluster::kWholeCluster);
    if (start != context_.before.end() && start->second.jetstream &&
        stream.created() > start->second.jetstream->taken)
      return {};

    const auto file = context_.run_directory / "content" / base::sha256(stream.stream_key());
    if (std::error_code failure; !base::fs::exists(file, failure)) {
      TRY(base::create_directory(file.parent_path()));
      return base::write_file(file, format_content(content), base::FileMode::secret);
    }

    const auto before = TRY(load_content(file));
    const auto removed = TRY(compare_content(before, content));
    const auto lost =
        removed -
        std::min(removed,
                 count_removable_messages(stream.replicas.front().stream->config, before, content));
    if (lost > 0) {
      const auto what = fmt::format("The stream is missing {} that it had before the upgrade.",
                                    base::count_of(lost, "message"));
      TRY(findings::refusal({cluster::kMessagesMissing.at(stream.path(), what)}, accepted));
    }
    removed_ += removed;
    unchanged_ += before.messages.size() - removed;
    return {};
  }

  Context& context_;
  std::atomic<std::size_t> streams_ = 0;
  std::atomic<std::size_t> messages_ = 0;
  std::atomic<std::size_t> unchanged_ = 0;  // of the recorded messages
  std::atomic<std::size_t> removed_ = 0;
};

Result<void> verify_selected_streams(Context& context) {
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  GroupKeys keys;
  std::vector<ReplicaReader::Comparison> selected;
  for (const auto& [key, group] : groups) {
    if (group.consumer.empty() && !accepted_damage(context, now, groups, group) &&
        plan::matches_asset(
            context.plan.policy.jetstream.verify_content, group.account, group.stream)) {
      keys.insert(key);
      selected.push_back({.stream = &group});
    }
  }
  const auto timeout = context.plan.policy.gates.timeout;
  TRY(require_success(wait_for_replicas(context, keys, timeout)));

  ContentVerifier verifier(context);
  const ReplicaReader::Comparer comparer{
      "comparing streams",
      std::bind_front(&ContentVerifier::compare, &verifier),
      [](const auto& one, Error error) { return std::move(error).in(one.stream->name()); }};
  TRY(ReplicaReader(context, timeout).compare_messages(std::move(selected), comparer));
  context.add_note(verifier.summary());
  return {};
}

}  // namespace

Result<std::size_t> compare_content(const ReplicaContent& earlier, const ReplicaContent& later) {
  auto removed = earlier.messages.size();
  auto match = earlier.messages.begin();
  for (const auto& message : later.messages) {
    if (message.sequence > earlier.last_sequence) break;
    while (match != earlier.messages.end() && match->sequence < message.sequence)
      ++match;
    if (match == earlier.messages.end() || match->sequence != message.sequence)
      return Error(
          ErrorCode::protocol,
          fmt::format(
              "message {} exists {}, but not {}", message.sequence, later.where, earlier.where));
    if (match->digest != message.digest)
      return Error(ErrorCode::protocol,
                   fmt::format("message {} {} differs from the one {}",
                               message.sequence,
                               later.where,
                               earlier.where));
    --removed;
  }
  return removed;
}

Action verify_content() {
  return {.name = "verify-content", .apply = verify_selected_streams};
}

}  // namespace actions
