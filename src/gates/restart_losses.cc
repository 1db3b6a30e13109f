// SPDX-License-Identifier: Apache-2.0
#include "gates/restart_losses.h"

#include "base/excess.h"
#include "base/text.h"
#include "cluster/data_loss.h"
#include "cluster/removal_log.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <optional>
#include <set>

#include <fmt/core.h>

namespace gates {

namespace {

using cluster::JetStreamBaseline;
using cluster::RaftGroups;
using Period = cluster::RemovalLog::Period;

// If the server started this long after the pre-stop baseline, the baseline is too old to use.
constexpr auto kMaxRestartTime = std::chrono::minutes(15);
// Allows for the delivery of an advisory, and for the clocks of different servers.
constexpr auto kAdvisoryDelay = std::chrono::seconds(2);
// A server that stops may carry out a few deletions or purges without responding.
constexpr std::uint64_t kMaxUnansweredDeletions = 10;

// Returns the stream key for a consumer, or the account key for a stream.
std::string parent_of(const std::string& key) {
  return key.substr(0, key.rfind('/'));
}

// Returns the accounts whose streams, and the streams whose consumers, were deleted or replaced between
// two baselines.
std::set<std::string> find_changing_parents(const JetStreamBaseline& first,
                                            const JetStreamBaseline& later) {
  std::set<std::string> parents;
  const auto is_gone = [&](const auto& groups, const std::string& key) {
    const auto at = groups.find(key);
    return at == groups.end() || at->second.created > first.taken;
  };
  for (const auto& [key, stream] : first.streams) {
    if (stream.storage != cluster::Storage::one_memory && is_gone(later.streams, key))
      parents.insert(parent_of(key));
  }
  for (const auto& [key, consumer] : first.consumers) {
    if (!consumer.expires && is_gone(later.consumers, key)) parents.insert(parent_of(key));
  }
  return parents;
}

// Returns the samples as they were at `time`. Omits the servers that had not been polled by then.
cluster::Snapshot samples_at(cluster::Snapshot samples, base::Time time) {
  for (auto& [node, sample] : samples.nodes) {
    auto all = sample.jetstream_earlier;
    all.insert(all.begin(), {sample.jetstream, sample.jetstream_before});
    const auto then =
        std::ranges::find_if(all, [&](const auto& one) { return one && one->taken <= time; });
    sample.jetstream = then == all.end() ? nullptr : *then;
  }
  return samples;
}

class RestartComparison {
 public:
  RestartComparison(const GateContext& context,
                    const JetStreamContext& jetstream,
                    const std::string& node,
                    const JetStreamBaseline& first,
                    std::shared_ptr<const cluster::JetStreamSample> recovered)
      : plan_(context.plan),
        time_(context.time),
        jetstream_(jetstream),
        node_(node),
        first_(first),
        held_(*context.before.at(node).at_stop),
        recovered_(std::move(recovered)) {}

  std::vector<RestartLoss> find_losses() const {
    const Period since_stop{.from = held_.taken - kAdvisoryDelay};
    auto only_recovered = cluster::Snapshot{{{node_, jetstream_.samples.nodes.at(node_)}}};
    only_recovered.nodes.at(node_).jetstream = recovered_;
    const auto recovered = cluster::raft_groups(only_recovered);
    const Period until_recovery{since_stop.from, recovered_->jsz.now + kAdvisoryDelay};

    std::vector<RestartLoss> losses;
    for (const auto& key : compared_keys()) {
      // A later request cannot explain what the server did not recover.
      auto what = is_only_here(key) ? describe(key, recovered, until_recovery) : "";
      if (!what.empty() && !describe(key, *jetstream_.groups, until_recovery).empty()) {
        losses.push_back(
            {key, what, !is_observed(key) || time_ - recovered_->taken >= kAdvisoryDelay});
        continue;
      }
      what = describe(key, *jetstream_.groups, since_stop);
      if (what.empty() || (!is_observed(key) && may_have_been_requested(key))) continue;
      losses.push_back({key, what, !is_observed(key) || was_missing_earlier(key, since_stop)});
    }
    return losses;
  }

 private:
  bool is_observed(const std::string& key) const {
    const auto& log = jetstream_.samples.removals;
    return log && log->is_complete(stream_of(key), held_.taken);
  }

  cluster::RemovalLog::Removals find_requests(const std::string& key, const Period& period) const {
    const auto& log = jetstream_.samples.removals;
    return log ? log->find(key, period) : cluster::RemovalLog::Removals();
  }

  bool was_missing_earlier(const std::string& key, const Period& period) const {
    if (!earlier_) {
      const auto samples = samples_at(jetstream_.samples, time_ - kAdvisoryDelay);
      const auto has_data = [](const auto& node) { return node.second.jetstream != nullptr; };
      if (!std::ranges::all_of(samples.nodes, has_data)) return false;
      earlier_ = cluster::raft_groups(samples);
    }
    return !describe(key, *earlier_, period).empty();
  }

  // The counters in /jsz show how many requests a server has handled, but not what they did.
  bool may_have_been_requested(const std::string& key) const {
    const bool has_clients = held_.has_clients || cluster::has_clients(jetstream_.samples);
    return has_answered_request() || (has_clients && !was_led_elsewhere(key));
  }

  // Returns whether the stream still exists and was led by a different server at the stop. Only the
  // leader handles and counts requests that remove messages.
  bool was_led_elsewhere(const std::string& key) const {
    const auto held = held_.streams.find(key);
    const auto now = jetstream_.groups->find(key);
    return held != held_.streams.end() && held->second.leader != node_ &&
           now != jetstream_.groups->end() && now->second.created() <= held_.taken;
  }

  std::string stream_of(const std::string& key) const {
    return held_.consumers.contains(key) ? parent_of(key) : key;
  }

  // Returns whether any server has handled an API request since the stop.
  bool has_answered_request() const {
    const auto has_answered = [&](const auto& entry) {
      const auto& jsz = entry.second.jetstream->jsz;
      if (entry.first == node_) return jsz.api.total > 0;
      const auto before = held_.requests.find(jsz.server_id);
      return before == held_.requests.end() || before->second != jsz.api.total;
    };
    return std::ranges::any_of(jetstream_.samples.nodes, has_answered);
  }

  // Returns whether this node has the only replica. A clustered group that is gone does not
  // qualify, because the meta group can delete it while its server is down.
  bool is_only_here(const std::string& key) const {
    const auto stream = held_.streams.find(stream_of(key));
    if (stream != held_.streams.end() && stream->second.standalone == node_) return true;
    const auto at = jetstream_.groups->find(key);
    return at != jetstream_.groups->end() && at->second.expected_replicas() == 1 &&
           at->second.replica_on(node_);
  }

  bool is_compared(const std::string& key, cluster::Storage storage) const {
    const auto path = cluster::path_of(key);
    const auto is_accepted = [&](const findings::Kind& risk) {
      return plan_.policy.accept.covers(risk.id, path);
    };
    // Memory-only data is covered by the loss-accepted condition.
    return storage != cluster::Storage::one_memory &&
           !cluster::is_loss_expected(plan_, path, storage) && !is_accepted(cluster::kDataLost) &&
           !is_accepted(cluster::kStreamDamaged) && !is_accepted(cluster::kStreamUnhealthy);
  }

  std::vector<std::string> compared_keys() const {
    std::vector<std::string> keys;
    for (const auto& [key, stream] : held_.streams) {
      if (is_compared(key, stream.storage)) keys.push_back(key);
    }
    for (const auto& [key, consumer] : held_.consumers) {
      if (is_compared(key, consumer.storage)) keys.push_back(key);
    }
    return keys;
  }

  // Returns what a stream or consumer has lost, apart from the requests in `period`; empty if
  // nothing.
  std::string describe(const std::string& key,
                       const RaftGroups& groups,
                       const Period& period) const {
    const auto at = groups.find(key);
    const auto* group = at == groups.end() ? nullptr : &at->second;
    const auto requests = find_requests(key, period);
    if (requests.is_deleted) return {};
    if (held_.streams.contains(key)) return describe_stream(key, group, requests);
    // A consumer is deleted together with its stream.
    const auto stream = groups.find(parent_of(key));
    return stream == groups.end() || stream->second.created() > held_.taken
               ? ""
               : describe_consumer(key, group);
  }

  template <class Baselines>
  bool is_lasting(const Baselines& first, const std::string& key) const {
    return first.contains(key) && !changing_parents_.contains(parent_of(key));
  }

  std::string describe_stream(const std::string& key,
                              const cluster::RaftGroupView* now,
                              const cluster::RemovalLog::Removals& requests) const {
    const auto& held = held_.streams.at(key);
    // A server that is stopping does not respond, so a deletion may have no advisory.
    if (!now) return is_lasting(first_.streams, key) ? "stream " + key + " is gone" : "";
    const auto& stream = *now->replicas.front().stream;
    const bool is_replaced = now->created() > held_.taken;
    const bool removes_on_ack = stream.config.retention != "limits";
    // The meta group also creates a stream again, if the server has lost it.
    const bool may_be_replaced_by_client = is_replaced && !is_lasting(first_.streams, key) &&
                                           (requests.is_created || !is_observed(key));
    if (nats::is_internal(stream) || requests.may_be_emptied || may_be_replaced_by_client ||
        (removes_on_ack && requests.has_changed_consumers))
      return {};
    // The acks of mirrors and sources are neither requests nor listed in /jsz.
    const bool may_have_hidden_removals = held.removed > 0 || !first_.streams.contains(key);
    if (may_have_hidden_removals && (removes_on_ack || !is_observed(key))) return {};

    const bool is_reset = is_replaced && now->replicas.size() == 1 && stream.state.last_seq == 0;
    const auto deleted =
        requests.deleted_messages + kMaxUnansweredDeletions * requests.largest_deletion;
    const auto missing =
        is_reset ? held.messages
                 : base::excess(cluster::count_unexplained_removals(held, *now), deleted);
    if (std::min(missing, held.messages) == 0) return {};
    return fmt::format("stream {} is missing {} of its {}",
                       key,
                       std::min(missing, held.messages),
                       base::count_of(held.messages, "message"));
  }

  std::string describe_consumer(const std::string& key, const cluster::RaftGroupView* now) const {
    const auto& held = held_.consumers.at(key);
    if (held.expires || !is_lasting(first_.consumers, key)) return {};
    if (!now) return "consumer " + key + " is gone";
    const auto is_behind = [&](const cluster::GroupReplica& replica) {
      return replica.consumer->ack_floor.stream_seq < held.ack_floor;
    };
    // Consumers that were not recreated are covered by no-consumer-state-lost.
    return std::ranges::all_of(now->replicas, is_behind) && now->created() > held_.taken
               ? "consumer " + key + " has lost its acks"
               : "";
  }

  const plan::Plan& plan_;
  const base::Time time_;
  const JetStreamContext& jetstream_;
  const std::string& node_;
  const JetStreamBaseline& first_;  // at the start of the run
  const JetStreamBaseline& held_;   // directly before the stop
  const std::shared_ptr<const cluster::JetStreamSample> recovered_;
  const std::set<std::string> changing_parents_ = find_changing_parents(first_, held_);
  mutable std::optional<RaftGroups> earlier_;  // cached by was_missing_earlier()
};

}  // namespace

std::vector<RestartLoss> find_restart_losses(const GateContext& context,
                                             const JetStreamContext& jetstream,
                                             const std::string& node) {
  const auto* first = find_first_baseline(context);
  const auto before = context.before.find(node);
  const auto* sample = jetstream.samples.find(node);
  if (!first || before == context.before.end() || !before->second.at_stop || !sample ||
      !jetstream.disabled.empty())
    return {};

  // The server may never report healthy if the operator has accepted the cause. After the restart
  // gate, fall back to the latest sample.
  auto recovered = sample->jetstream_first;
  if (!recovered && !context.step.type().restarts_member()) recovered = sample->jetstream;
  const auto& held = *before->second.at_stop;
  if (!recovered || held.requests.contains(recovered->jsz.server_id) ||
      sample->varz->start > held.taken + kMaxRestartTime)
    return {};
  return RestartComparison(context, jetstream, node, *first, recovered).find_losses();
}

}  // namespace gates
