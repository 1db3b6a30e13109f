// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replicas.h"

#include "actions/jetstream/damaged_leaders.h"
#include "actions/jetstream/for_each_group.h"
#include "base/text.h"
#include "cluster/io/leaders.h"
#include "cluster/leader_moves.h"
#include "cluster/offline_peers.h"
#include "cluster/restart_risks.h"
#include "gates/recovery_watch.h"
#include "playbook/repair.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <utility>

#include <fmt/core.h>

// Most operations here are reconciliation loops built on retry_for_groups(). An accepted request
// does not prove the outcome: a step-down may elect the wrong replica, or none. An attempt
// therefore inspects fresh monitoring data, sends a request if needed, and returns a retryable
// error. It succeeds only when a later round observes the desired state. This also handles lost
// responses and concurrent changes by applications.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kRetryInterval = std::chrono::milliseconds(400);

// Fails unless every server has reported, since a missing server's groups would appear deleted.
Result<gates::JetStreamContext> complete_jetstream_state(const Context& context,
                                                         const cluster::Snapshot& now) {
  auto jetstream = gates::make_jetstream_context(
      {context.plan, context.step, now, context.before, context.clock.now()});
  for (const auto* missing : {&jetstream.unavailable, &jetstream.disabled}) {
    if (!missing->empty())
      return Error(ErrorCode::timeout, missing->begin()->second).in(missing->begin()->first);
  }
  return jetstream;
}

Error retryable_error(const std::string& reason) {
  return {ErrorCode::timeout, reason};
}

std::set<std::string> find_truncated(const gates::JetStreamContext& jetstream,
                                     const cluster::RaftGroupView& group) {
  return cluster::compare_replicas(jetstream.samples, *jetstream.groups, group)
      .damage.value_or(cluster::Damage())
      .truncated;
}

// `truncated`: nodes whose replica will never have the last messages.
// `lost`: names or IDs of peers that will never respond again.
Result<void> check_replicas_current(const gates::JetStreamContext& jetstream,
                                    const std::string& key,
                                    const std::set<std::string>& truncated = {},
                                    const std::vector<std::string>& lost = {}) {
  const auto& group = jetstream.groups->at(key);
  const auto* leader = group.leader();
  if (!leader) return retryable_error("no leader");

  const auto expected = leader->expected_replicas();
  const auto is_lost = [&](const nats::RaftPeer& peer) {
    return std::ranges::any_of(lost,
                               [&](const auto& name) { return cluster::is_peer(peer, name); });
  };
  const auto lost_count =
      static_cast<std::size_t>(std::ranges::count_if(leader->replicas(), is_lost));
  for (const auto count : {group.replicas.size() + lost_count, leader->replicas().size() + 1}) {
    if (std::cmp_not_equal(count, expected))
      return retryable_error(
          fmt::format("{}, expected {}", base::count_of(count, "replica"), expected));
  }

  // A change that includes a lost peer cannot finish before that is removed.
  if (const auto change = leader->pending_change(); change && lost_count == 0)
    return retryable_error("its replicas are still changing: " + *change);

  for (const auto& peer : leader->replicas()) {
    if (is_lost(peer)) continue;
    const auto problem = gates::replica_problem(jetstream, key, group, peer);
    if (!problem.empty()) return retryable_error(peer.name + ": " + problem);
  }

  if (leader->consumer) return {};
  // A leader reports a new replica as current before the replica has copied the messages.
  for (const auto& replica : group.replicas) {
    const auto earlier = gates::leader_state_before(jetstream, key, replica);
    if (&replica != leader && !truncated.contains(replica.node) &&
        !(earlier && cluster::has_reached(replica, *earlier)))
      return retryable_error(fmt::format("{} is at sequence {} of {}",
                                         replica.node,
                                         replica.stream->state.last_seq,
                                         leader->stream->state.last_seq));
  }
  return {};
}

// A lagging consumer is reported under its stream's key, unless its own key is in `keys`.
Failures find_groups_not_current(const Context& context,
                                 const cluster::Snapshot& now,
                                 const GroupKeys& keys) {
  Failures failures;
  const auto jetstream = complete_jetstream_state(context, now);
  if (!jetstream) {
    for (const auto& key : keys)
      failures[key] = jetstream.error().what;
    return failures;
  }

  for (const auto& [key, group] : *jetstream->groups) {
    const auto selected = keys.contains(key) ? key : group.stream_key();
    if (!keys.contains(selected) || group.is_ephemeral() || group.may_be_recreated() ||
        cluster::is_known_unhealthy(context.plan, group))
      continue;
    // A repair rebuilds truncated replicas only after it has removed the lost peers.
    const auto truncated = context.step.type().effect == playbook::Effect::removes_peers
                               ? find_truncated(*jetstream, group)
                               : std::set<std::string>();
    if (auto checked = check_replicas_current(*jetstream, key, truncated); !checked) {
      const auto prefix = selected == key ? "" : "consumer " + group.consumer + ": ";
      failures.emplace(selected, prefix + checked.error().what);
    }
  }
  return failures;
}

// Resends acks up to the leader's ack floor. This is safe because those messages are already acked.
Result<void> repeat_missing_acknowledgments(const Round& round,
                                            const cluster::RaftGroupView& group) {
  constexpr std::uint64_t kMaxPerRound = 1000;
  for (const auto& replica : group.replicas) {
    if (&replica == group.leader() || replica.consumer->num_ack_pending == 0) continue;
    const auto leader = gates::leader_state_before(round.jetstream, group.key(), replica);
    if (!leader) return retryable_error("no leader");
    auto floor = leader->consumer->ack_floor;
    const auto reached = replica.consumer->ack_floor.stream_seq;
    if (reached >= floor.stream_seq) continue;
    floor.stream_seq = std::min(floor.stream_seq, reached + kMaxPerRound);
    TRY(TRY(round.access.api(group))->repeat_acknowledgments(group, reached + 1, floor));
    return retryable_error("the replica on " + replica.node + " is missing acks");
  }
  return {};
}

void set_failure_reasons(Failures& failures, const base::Error& error) {
  for (auto& [key, reason] : failures)
    reason = error.what;
}

// Attempts each group in `pending` once and updates its failure reason. Removes completed and
// deleted groups, and moves permanent failures to `failed`.
Result<void> run_round(Context& context,
                       const GroupActivity& activity,
                       const GroupAttempt& attempt,
                       Failures& pending,
                       Failures& failed) {
  const auto jetstream = TRY(complete_jetstream_state(context, context.poller.fetch()));
  std::erase_if(pending, [&](const auto& one) { return !jetstream.groups->contains(one.first); });
  Groups groups;
  for (const auto& [key, reason] : pending)
    groups.push_back(&jetstream.groups->at(key));

  cluster::StreamAccess access(context.plan, context.poller);
  std::mutex mutex;
  return for_each_group(
      context, activity.name, groups, activity.concurrency, [&](const auto& group) {
        auto attempted = attempt({jetstream, access}, group);
        if (!attempted && attempted.error().code == ErrorCode::canceled) return attempted;
        const std::lock_guard lock(mutex);
        pending.erase(group.key());
        if (!attempted) {
          auto& failures = attempted.error().code == ErrorCode::invalid ? failed : pending;
          failures[group.key()] = attempted.error().what;
        }
        return Result<void>();
      });
}

// Returns the mirrors and sources that worked at the start of the run, by cluster::source_name().
const std::set<std::string>& followed_at_start(const cluster::Baseline& before) {
  static const std::set<std::string> kNone;
  const auto first = before.find(cluster::kWholeCluster);
  return first == before.end() || !first->second.jetstream ? kNone
                                                           : first->second.jetstream->followed;
}

// Returns the mirror and the sources of the stream that worked at the start of the run.
std::vector<const nats::SourceInfo*> followed_origins(const cluster::Baseline& before,
                                                      const cluster::RaftGroupView& group) {
  if (!group.consumer.empty()) return {};
  const auto& stream = *group.leader()->stream;
  std::vector<const nats::SourceInfo*> origins;
  if (stream.mirror) origins.push_back(&*stream.mirror);
  for (const auto& source : stream.sources)
    origins.push_back(&source);
  std::erase_if(origins, [&](const nats::SourceInfo* origin) {
    return !followed_at_start(before).contains(cluster::source_name(group.key(), *origin));
  });
  return origins;
}

// Restarts the mirror or the sources of one stream.
class SourceRestart {
 public:
  // Succeeds once all origins keep responding.
  Result<void> attempt(const Context& context,
                       const Round& round,
                       const cluster::RaftGroupView& group) {
    constexpr int kMaxElections = 3;
    constexpr auto kMaxSilence = std::chrono::seconds(4);  // a heartbeat comes every second
    context.run.disruptions().observe(group, context.clock.now());
    if (!since_) since_ = context.clock.now();
    if (!group.leader()) return retryable_error("no leader");

    const auto& sample = *group.leader()->sample;
    std::string silence;
    bool is_due = sample.requested - *since_ >= kMaxSilence;
    for (const auto* origin : followed_origins(context.before, group)) {
      if (!has_answered_twice(cluster::source_name(group.key(), *origin), *origin, sample.jsz.now))
        silence = "not receiving messages from " + origin->name;
      is_due |=
          elections_ == 0 && cluster::is_silent(*origin) && origin->active > base::nanoseconds();
    }
    if (silence.empty()) return {};
    if (!is_due || group.expected_replicas() <= 1) return retryable_error(silence);
    if (elections_++ == kMaxElections)
      return Error(ErrorCode::invalid,
                   fmt::format("{}: gave up after {} elections", silence, kMaxElections));
    since_ = context.clock.now();
    auto asked = context.run.disruptions().step_down(context, round.access, group);
    return asked ? retryable_error(silence) : std::move(asked).error().in(silence);
  }

 private:
  // One contact is not enough, because even a stalled source makes contact every ten seconds, when
  // its leader recreates the consumer. `reported`: the time of the sample.
  bool has_answered_twice(const std::string& name,
                          const nats::SourceInfo& origin,
                          base::WallTime reported) {
    constexpr auto kMinDistance = std::chrono::milliseconds(300);
    if (cluster::is_silent(origin)) {
      first_contacts_.erase(name);
      return false;
    }
    const auto contact = reported - origin.active;
    return contact - first_contacts_.try_emplace(name, contact).first->second >= kMinDistance;
  }

  std::optional<base::Time> since_;  // the last election, or else the first attempt
  int elections_ = 0;
  std::map<std::string, base::WallTime> first_contacts_;
};

}  // namespace

Result<cluster::Snapshot> poll_all_streams(Context& context) {
  cluster::Snapshot now;
  const auto attempt = [&]() -> Result<void> {
    now = TRY(complete_jetstream_state(context, context.poller.fetch())).samples;
    return {};
  };
  TRY(retry(context, context.plan.policy.gates.timeout, attempt));
  return now;
}

bool is_deleted(Context& context, const cluster::RaftGroupView& group) {
  const auto now = poll_all_streams(context);
  if (!now) return false;
  const auto groups = cluster::raft_groups(*now);
  const auto at = groups.find(group.key());
  return at == groups.end() || at->second.created() > group.replicas.front().sample->jsz.now;
}

Result<void> retry(Context& context,
                   base::nanoseconds timeout,
                   const std::function<Result<void>()>& attempt) {
  base::Wait wait{.timeout = timeout, .interval = kRetryInterval};
  Result<void> result;
  const auto succeeds = [&] {
    result = attempt();
    if (!result) wait.progress = result.error().what;
    return static_cast<bool>(result);
  };
  TRY(context.wait_until(wait, succeeds));
  return result;
}

Result<Failures> retry_for_groups(Context& context,
                                  const GroupActivity& activity,
                                  const GroupKeys& keys,
                                  base::nanoseconds timeout,
                                  const GroupAttempt& attempt) {
  Failures pending;
  Failures failed;
  if (keys.empty()) return failed;
  for (const auto& key : keys)
    pending[key] = "not attempted";

  auto last_progress = context.clock.now();
  base::Wait wait{.interval = kRetryInterval};
  TRY(context.wait_until(wait, [&]() -> Result<bool> {
    const auto count = pending.size();
    if (const auto ran = run_round(context, activity, attempt, pending, failed); !ran) {
      if (ran.error().code == ErrorCode::canceled) return ran.error();
      set_failure_reasons(pending, ran.error());
    }
    if (pending.empty()) return true;
    if (pending.size() < count) last_progress = context.clock.now();

    wait.progress = fmt::format("{}: {} of {} done; {}: {}",
                                activity.name,
                                keys.size() - pending.size(),
                                keys.size(),
                                pending.begin()->first,
                                pending.begin()->second);
    return context.clock.now() - last_progress >= timeout;
  }));
  failed.merge(pending);
  return failed;
}

Result<Failures> wait_for_replicas(Context& context,
                                   const GroupKeys& keys,
                                   base::nanoseconds timeout) {
  Failures failures;
  if (keys.empty()) return failures;
  gates::RecoveryWatch recovery;
  auto last_progress = context.clock.now();
  base::Wait wait{.interval = kRetryInterval};
  TRY(context.wait_until(wait, [&] {
    const auto now = context.poller.fetch();
    failures = find_groups_not_current(context, now, keys);
    if (failures.empty()) return true;

    const auto time = context.clock.now();
    if (recovery.observe({context.plan, context.step, now, context.before, time}))
      last_progress = time;
    wait.progress = recovery.describe();
    if (wait.progress.empty())
      wait.progress = fmt::format("{} of {} have current replicas: {}",
                                  keys.size() - failures.size(),
                                  keys.size(),
                                  require_success(failures).error().what);
    return time - last_progress >= timeout;
  }));
  return failures;
}

Result<Failures> replicate_acknowledgments(Context& context, const GroupKeys& keys) {
  constexpr auto kTimeout = std::chrono::seconds(5);
  GroupKeys consumers;
  const auto now = context.poller.cached();
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto& any = group.replicas.front();
    if ((keys.contains(key) || keys.contains(group.stream_key())) && any.consumer &&
        any.consumer->config.ack_policy == "explicit" && any.stream->config.retention == "limits")
      consumers.insert(key);
  }
  return retry_for_groups(
      context, {"comparing acks"}, consumers, kTimeout, repeat_missing_acknowledgments);
}

Result<std::size_t> request_step_downs(const Context& context,
                                       const cluster::RaftGroups& groups,
                                       const cluster::LeaderMoves& moves) {
  if (moves.empty()) return 0;
  Groups active;
  Groups idle;
  for (const auto& [key, node] : moves) {
    const auto& group = groups.at(key);
    (cluster::is_in_use(group) ? active : idle).push_back(&group);
  }
  std::stable_partition(
      active.begin(), active.end(), [](const auto* group) { return group->consumer.empty(); });

  cluster::StreamAccess access(context.plan, context.poller);
  std::atomic<std::size_t> accepted = 0;
  const auto request = [&](const cluster::RaftGroupView& group) -> Result<void> {
    if (!access.check(group)) return {};
    auto requested =
        context.run.disruptions().step_down(context, access, group, moves.at(group.key()));
    if (requested) ++accepted;
    // Only a timeout is an error. The group may have been deleted or be briefly without a leader.
    return requested || requested.error().code == ErrorCode::timeout ? requested : Result<void>();
  };

  // Clients wait for the elections of active groups, so the idle ones must not delay them.
  TRY(for_each_group(context, "moving leaders", active, Concurrency::requests, request));
  TRY(for_each_group(context, "moving idle leaders", idle, Concurrency::requests, request));
  return accepted.load();
}

Result<Failures> transfer_leaders(Context& context,
                                  const std::map<std::string, std::string>& node_by_key,
                                  base::nanoseconds timeout) {
  auto& disruptions = context.run.disruptions();
  const auto lost = playbook::repair_options_of({.list = {context.step}}).peers;
  const auto transfer = [&](const Round& round,
                            const cluster::RaftGroupView& group) -> Result<void> {
    const auto& node = node_by_key.at(group.key());
    const auto* leader = group.leader();
    disruptions.observe(group, context.clock.now());
    if (!group.replica_on(node) || (leader && leader->node == node)) return {};

    TRY(check_safe_to_elect(context, group, node));  // a damaged replica may never become current
    auto truncated = find_truncated(round.jetstream, group);
    truncated.erase(node);
    TRY(check_replicas_current(round.jetstream, group.key(), truncated, lost));

    const bool can_choose = cluster::supports_placement(round.jetstream.samples, leader->node);
    TRY(disruptions.step_down(context, round.access, group, can_choose ? node : "", node));
    return Error(ErrorCode::timeout, node + " has not been elected leader");
  };
  return retry_for_groups(context, {"moving leaders"}, keys_of(node_by_key), timeout, transfer);
}

GroupKeys find_stalled_sourcing_streams(const cluster::Baseline& before,
                                        const cluster::Snapshot& now) {
  GroupKeys keys;
  if (followed_at_start(before).empty()) return keys;

  const auto groups = cluster::shared_raft_groups(now);
  std::set<std::string> with_leader;
  for (const auto& [key, group] : *groups) {
    if (group.consumer.empty() && group.leader()) with_leader.insert(group.stream);
  }

  for (const auto& [key, group] : *groups) {
    if (!group.consumer.empty() || !group.leader() || group.expected_replicas() == 1) continue;
    const auto& config = group.leader()->stream->config;
    if (!config.subjects.empty() || config.retention != "limits") continue;
    const auto is_lost = [&](const nats::SourceInfo* origin) {
      return cluster::is_silent(*origin) && with_leader.contains(origin->name);
    };
    if (std::ranges::any_of(followed_origins(before, group), is_lost) &&
        !cluster::compare_replicas(now, *groups, group).damage)
      keys.insert(key);
  }
  return keys;
}

Result<Failures> restart_stalled_sources(Context& context, const GroupKeys& keys) {
  constexpr auto kTimeout = std::chrono::seconds(30);
  std::map<std::string, SourceRestart> restarts;
  const auto& followed = followed_at_start(context.before);
  for (const auto& key : keys) {
    const auto prefix = cluster::source_name(key, {});
    const auto at = followed.lower_bound(prefix);
    if (at != followed.end() && at->starts_with(prefix)) restarts.try_emplace(key);
  }
  const auto restart = [&](const Round& round, const cluster::RaftGroupView& group) {
    return restarts.at(group.key()).attempt(context, round, group);
  };
  return retry_for_groups(
      context, {"verifying mirrors and sources"}, keys_of(restarts), kTimeout, restart);
}

}  // namespace actions
