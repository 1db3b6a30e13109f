// SPDX-License-Identifier: Apache-2.0
#include "gates/restart_losses.h"

#include "base/text.h"
#include "cluster/data_loss.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

// The comparison first collects everything that is missing since the stop, and then discards what
// an application could have deleted. It relies on the API request counters in /jsz, which show how
// many requests a server has handled but not what they did. Ambiguous differences are discarded: a
// reported loss fails the gate immediately, and routine deletes must not stop an upgrade.
namespace gates {

namespace {

using cluster::JetStreamBaseline;
using cluster::RaftGroups;

// If the server started this long after the pre-stop baseline, the baseline is too old to use.
constexpr auto kMaxRestartTime = std::chrono::minutes(15);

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

class RestartComparison {
 public:
  RestartComparison(const GateContext& context,
                    const JetStreamContext& jetstream,
                    const std::string& node,
                    const JetStreamBaseline& first,
                    std::shared_ptr<const cluster::JetStreamSample> recovered)
      : plan_(context.plan),
        jetstream_(jetstream),
        node_(node),
        first_(first),
        held_(*context.before.at(node).at_stop),
        recovered_(std::move(recovered)) {}

  std::vector<RestartLoss> find_losses() const {
    auto losses = find_differences(*jetstream_.groups);
    if (losses.empty()) return losses;
    if (has_answered_request()) return find_losses_of_node(std::move(losses));
    if (!held_.has_clients && !cluster::has_clients(jetstream_.samples)) return losses;
    const auto certain = std::stable_partition(losses.begin(), losses.end(), [&](const auto& loss) {
      return !was_led_elsewhere(loss.key);
    });
    auto found = find_losses_of_node({losses.begin(), certain});
    found.insert(found.end(), certain, losses.end());
    return found;
  }

 private:
  // Keeps only the losses of R1 data that were already visible when the server finished recovery.
  std::vector<RestartLoss> find_losses_of_node(std::vector<RestartLoss> losses) const {
    auto only_recovered = cluster::Snapshot{{{node_, jetstream_.samples.nodes.at(node_)}}};
    only_recovered.nodes.at(node_).jetstream = recovered_;
    const auto recovered = cluster::raft_groups(only_recovered);
    std::erase_if(losses, [&](const RestartLoss& loss) {
      return !is_only_here(loss.key) || describe(loss.key, recovered).empty();
    });

    // Each successful API request can explain the losses of at most one stream.
    std::set<std::string> streams;
    for (const auto& loss : losses)
      streams.insert(stream_of(loss.key));
    const auto& api = recovered_->jsz.api;
    if (api.total >= api.errors + streams.size())
      std::erase_if(losses, [&](const auto& loss) { return !denies_removals(loss.key); });
    return losses;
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

  // Returns whether this is still the same stream, and no request can remove its messages.
  bool denies_removals(const std::string& key) const {
    const auto at = jetstream_.groups->find(key);
    if (at == jetstream_.groups->end() || !at->second.consumer.empty()) return false;
    const auto& config = at->second.replicas.front().stream->config;
    return config.deny_delete && config.deny_purge && config.retention == "limits" &&
           at->second.created() <= held_.taken;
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

  std::vector<RestartLoss> find_differences(const RaftGroups& groups) const {
    std::vector<RestartLoss> found;
    for (const auto& [key, stream] : held_.streams) {
      if (auto what = describe(key, groups); !what.empty() && is_compared(key, stream.storage))
        found.push_back({key, std::move(what)});
    }
    for (const auto& [key, consumer] : held_.consumers) {
      if (auto what = describe(key, groups); !what.empty() && is_compared(key, consumer.storage))
        found.push_back({key, std::move(what)});
    }
    return found;
  }

  // Returns what a stream or consumer has lost; empty if nothing.
  std::string describe(const std::string& key, const RaftGroups& groups) const {
    const auto at = groups.find(key);
    const auto* group = at == groups.end() ? nullptr : &at->second;
    if (held_.streams.contains(key)) return describe_stream(key, group);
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

  std::string describe_stream(const std::string& key, const cluster::RaftGroupView* now) const {
    const auto& held = held_.streams.at(key);
    if (!now) return is_lasting(first_.streams, key) ? "stream " + key + " is gone" : "";
    const auto& stream = *now->replicas.front().stream;
    const bool is_replaced = now->created() > held_.taken;
    if (nats::is_internal(stream) || held.removed > 0 || !first_.streams.contains(key) ||
        (is_replaced && !is_lasting(first_.streams, key)))
      return {};
    const bool is_reset = is_replaced && now->replicas.size() == 1 && stream.state.last_seq == 0;
    const auto missing = is_reset ? held.messages : cluster::count_unexplained_removals(held, *now);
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
  const JetStreamContext& jetstream_;
  const std::string& node_;
  const JetStreamBaseline& first_;  // at the start of the run
  const JetStreamBaseline& held_;   // directly before the stop
  const std::shared_ptr<const cluster::JetStreamSample> recovered_;
  const std::set<std::string> changing_parents_ = find_changing_parents(first_, held_);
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
