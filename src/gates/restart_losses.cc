// SPDX-License-Identifier: Apache-2.0
#include "gates/restart_losses.h"

#include "base/excess.h"
#include "base/text.h"
#include "cluster/data_loss.h"
#include "cluster/removal_log.h"
#include "cluster/replica_comparison.h"
#include "cluster/restart_risks.h"

#include <algorithm>
#include <optional>
#include <set>

#include <fmt/core.h>

namespace gates {

namespace {

using cluster::Explanations;
using cluster::JetStreamBaseline;
using cluster::RaftGroups;
using Kind = RestartLoss::Kind;
using Period = cluster::RemovalLog::Period;
using Removals = cluster::RemovalLog::Removals;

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
      if (const auto lost = find_check(key).lost; lost > 0) {
        losses.push_back({key, describe_missing(key, lost)});
        continue;
      }
      const auto add = [&](const std::string& what, bool is_final) {
        losses.push_back({key, what, has_gap(key) ? Kind::missing : Kind::lost, is_final});
      };
      // A later request cannot explain what the server did not recover.
      auto what = is_only_here(key) ? describe(key, recovered, until_recovery) : "";
      if (what.empty() || describe(key, *jetstream_.groups, until_recovery).empty())
        what = describe_sample(key, recovered);
      if (!what.empty()) {
        add(what, !is_observed(key) || time_ - recovered_->taken >= kAdvisoryDelay);
        continue;
      }
      what = describe(key, *jetstream_.groups, since_stop);
      if (!what.empty() && !may_have_been_requested(key)) {
        // A server that is not healthy yet may still load a stream.
        const bool may_appear = !is_healthy() && !jetstream_.groups->contains(key);
        add(what, !may_appear && (!is_observed(key) || was_missing_earlier(key, since_stop)));
      } else if (auto loss = compare_with_other_replicas(key, recovered)) {
        losses.push_back(*std::move(loss));
      }
    }
    std::ranges::stable_sort(losses, {}, &RestartLoss::kind);
    return losses;
  }

 private:
  const cluster::Sample& sample() const { return jetstream_.samples.nodes.at(node_); }

  bool is_healthy() const { return sample().jetstream_first != nullptr; }

  bool has_clients() const { return held_.has_clients || cluster::has_clients(jetstream_.samples); }

  bool is_observed(const std::string& key) const {
    const auto& log = jetstream_.samples.removals;
    return log && log->is_complete(stream_of(key), held_.taken);
  }

  // Returns whether an application can have sent a request that natsctl did not see.
  bool has_gap(const std::string& key) const {
    if (!is_observed(key)) return has_clients() || has_answered_request();
    if (!has_missed_requests_)
      has_missed_requests_ =
          jetstream_.samples.removals->has_missed_requests(sample().jetstream->jsz);
    return *has_missed_requests_ ||
           find_requests(key, {.from = held_.taken - kAdvisoryDelay}).has_empty_purge;
  }

  cluster::StoreCheck find_check(const std::string& key) const {
    const auto& log = jetstream_.samples.removals;
    const auto check = log ? log->stores.find(key) : std::nullopt;
    return check && check->server_id == recovered_->jsz.server_id ? *check : cluster::StoreCheck();
  }

  Removals find_requests(const std::string& key, const Period& period) const {
    const auto& log = jetstream_.samples.removals;
    return log ? log->find(key, period) : Removals();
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

  // For data that a running server has removed. The counters in /jsz show how many requests a
  // server has handled, but not what they did.
  bool may_have_been_requested(const std::string& key) const {
    if (!is_observed(key))
      return has_answered_request() || (has_clients() && !was_led_elsewhere(key));
    const auto now = jetstream_.groups->find(key);
    const auto* leader = now == jetstream_.groups->end() ? nullptr : now->second.leader();
    return has_gap(key) && (!was_led_elsewhere(key) || (leader && leader->node == node_));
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

  // Returns whether an application may have deleted this stream or consumer without an advisory,
  // which a server that is stopping does not send. That takes earlier signs of such deletions.
  bool may_have_been_deleted(const std::string& key, base::WallTime created) const {
    const auto stream = held_.streams.find(stream_of(key));
    if (stream == held_.streams.end()) return true;
    const bool is_new = created > first_.taken;
    if (!stream->second.standalone.empty()) return is_new && has_clients();
    // A healthy server has all that the meta group assigns to it, so the others agreed to delete it.
    if (!is_healthy() || (!is_new && !changing_parents_.contains(parent_of(key)))) return false;
    // The baseline does not name the leader of a consumer.
    return has_gap(key) || stream->second.leader == node_ || held_.consumers.contains(key);
  }

  std::string describe_missing(const std::string& key, std::uint64_t count) const {
    return fmt::format("stream {} is missing {} of its {}",
                       key,
                       count,
                       base::count_of(std::max(count, held_.streams.at(key).messages), "message"));
  }

  // Returns whether messages are missing from the middle of a stream that has removed none before.
  // That is what a missing block looks like if the server had no index to notice it.
  bool has_first_hole(const std::string& key) const {
    const auto& held = held_.streams.at(key);
    const auto first = first_.streams.find(key);
    const auto now = jetstream_.groups->find(key);
    return first != first_.streams.end() && now != jetstream_.groups->end() &&
           held.messages == held.last_seq + 1 - first->second.first_seq &&
           now->second.replicas.front().stream->state.first_seq == held.first_seq;
  }

  // Returns how many of these messages no request accounts for. `has_unseen_request` says whether
  // the server has answered a request for which natsctl has no advisory.
  std::uint64_t without_requested(const std::string& key,
                                  std::uint64_t missing,
                                  const Removals& requests,
                                  bool has_unseen_request) const {
    const auto earlier = is_observed(key) ? 0 : held_.streams.at(key).removed;
    const auto now = jetstream_.groups->find(key);
    const auto* config =
        now == jetstream_.groups->end() ? nullptr : &now->second.replicas.front().stream->config;
    const bool takes_requests = config != nullptr && !(config->deny_purge && config->deny_delete);
    const bool looks_requested = requests.has_empty_purge || !has_first_hole(key);
    if (takes_requests && looks_requested && find_check(key).would_report_loss &&
        (has_unseen_request || earlier > 0))
      return 0;
    return base::excess(missing,
                        requests.deleted_messages +
                            (kMaxUnansweredDeletions * (requests.largest_deletion + earlier)));
  }

  std::string describe_stream(const std::string& key,
                              const cluster::RaftGroupView* now,
                              const Removals& requests) const {
    const auto& held = held_.streams.at(key);
    if (!now) return may_have_been_deleted(key, held.created) ? "" : "stream " + key + " is gone";
    const auto& stream = *now->replicas.front().stream;
    const bool is_replaced = now->created() > held_.taken;
    // The meta group also creates a stream again, if the server has lost it.
    const bool may_be_replaced_by_client = is_replaced &&
                                           may_have_been_deleted(key, held.created) &&
                                           (requests.is_created || has_gap(key));
    // The acks of mirrors and sources are neither requests nor listed in /jsz.
    const bool may_have_hidden_acks =
        stream.config.retention != "limits" &&
        (requests.has_changed_consumers || held.removed > 0 || held.created > first_.taken);
    if (nats::is_internal(stream) || requests.may_be_emptied || may_be_replaced_by_client ||
        may_have_hidden_acks)
      return {};
    if (is_replaced && now->replicas.size() == 1 && stream.state.last_seq == 0)
      return held.messages > 0 ? describe_missing(key, held.messages) : "";

    // That a stream allows TTLs or rollups is no sign that applications use them.
    const bool may_use_headers =
        !is_only_here(key) || find_check(key).is_answered || held.messages < held.last_seq;
    const auto unexplained = cluster::count_unexplained_removals(
        held, *now, may_use_headers ? Explanations::any : Explanations::limits);
    const auto& api = recovered_->jsz.api;
    const auto missing = std::min(
        held.messages,
        without_requested(
            key, unexplained, requests, is_observed(key) ? has_gap(key) : api.total > api.errors));
    return missing > 0 ? describe_missing(key, missing) : "";
  }

  // Describes the sampled messages that the server did not recover; empty if there are none.
  std::string describe_sample(const std::string& key, const RaftGroups& recovered) const {
    const auto check = find_check(key);
    const auto stream = recovered.find(key);
    // The sample is older than the baseline, so it may have been purged while the server ran.
    if (check.missing == 0 || stream == recovered.end() ||
        (!is_observed(key) && check.has_served_requests && !has_first_hole(key)))
      return {};
    const auto requests = find_requests(key, {.from = check.sampled - kAdvisoryDelay});
    const auto missing =
        std::min(cluster::count_unexplained_removals(
                     held_.streams.at(key), stream->second, Explanations::none),
                 without_requested(key, check.missing, requests, is_observed(key) && has_gap(key)));
    if (missing == 0 || requests.may_be_emptied || requests.is_deleted) return {};
    return fmt::format("stream {} is missing at least {} that no limit or header has removed",
                       key,
                       base::count_of(missing, "message"));
  }

  // Expiry hides a loss from streams-caught-up for a few seconds, so this holds the gate until the
  // other replicas have removed as many messages as the server had at its start.
  std::optional<RestartLoss> compare_with_other_replicas(const std::string& key,
                                                         const RaftGroups& recovered) const {
    const auto then = recovered.find(key);
    const auto now = jetstream_.groups->find(key);
    if (!held_.streams.contains(key) || then == recovered.end() ||
        now == jetstream_.groups->end() || now->second.created() > held_.taken)
      return std::nullopt;
    const auto* own = now->second.replica_on(node_);
    std::optional<std::uint64_t> fewest;
    bool is_final = true;
    for (const auto& other : now->second.replicas) {
      if (own == nullptr || &other == own) continue;
      const auto ahead = cluster::count_removed_ahead(then->second.replicas.front(), other);
      // A replica that the leader has sent again is complete.
      const bool is_smaller = own->stream->state.messages < other.stream->state.messages;
      fewest = std::min(fewest.value_or(ahead), is_smaller ? ahead : 0);
      is_final &= recovered_->jsz.now + cluster::kMaxExpiryDelay <= other.sample->jsz.now;
    }
    if (fewest.value_or(0) == 0) return std::nullopt;
    return RestartLoss{key,
                       fmt::format("stream {} is missing at least {} that the other replicas have",
                                   key,
                                   base::count_of(*fewest, "message")),
                       Kind::replica,
                       is_final};
  }

  std::string describe_consumer(const std::string& key, const cluster::RaftGroupView* now) const {
    const auto& held = held_.consumers.at(key);
    if (held.expires || may_have_been_deleted(key, held.created)) return {};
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
  mutable std::optional<RaftGroups> earlier_;        // cached by was_missing_earlier()
  mutable std::optional<bool> has_missed_requests_;  // cached by has_gap()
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
