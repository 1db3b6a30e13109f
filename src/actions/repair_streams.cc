// SPDX-License-Identifier: Apache-2.0
#include "actions/repair_streams.h"

#include "actions/action_factories.h"
#include "actions/backup_streams.h"
#include "actions/common/manual_commands.h"
#include "actions/jetstream/replica_readings.h"
#include "actions/jetstream/replicas.h"
#include "actions/jetstream/scaling.h"
#include "backup/way_back.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/damage.h"
#include "cluster/io/compare_streams.h"
#include "cluster/restart_risks.h"
#include "findings/acceptances.h"
#include "playbook/repair.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

// repair-streams rebuilds the replicas of a damaged stream from a good one:
//
// 1. Read all replicas. A good replica has every message of the others, and a majority has each of
//    its messages. A replica chosen by the operator may be missing as many messages as they have
//    accepted.
// 2. Back up that replica, and move each durable consumer's leader to its server.
// 3. Scale the stream down to that replica, and back up. Scaling down keeps the leader's replica.
// 4. Read all replicas again.
//
// No stream is changed until all have a good replica. The replica counts are recorded first, so
// that any run can restore them. Source: nats-server issues 3767 and 4710; observed on 2.10.27,
// 2.12.15 and 2.15.1.
namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Makes an action ignore the first signal, the deadline and requests to pause, because no point at
// which a stream is missing replicas is safe. An immediate stop still ends its waits.
class NoSafePoint {
 public:
  explicit NoSafePoint(Context& context)
      : context_(context), stop_(std::exchange(context.stop, base::wait_context().stop)) {}

  NoSafePoint(const NoSafePoint&) = delete;
  NoSafePoint& operator=(const NoSafePoint&) = delete;

  ~NoSafePoint() { context_.stop = stop_; }

 private:
  Context& context_;
  const std::stop_token stop_;
};

// Repairs one stream from the replica on `good`.
class StreamRebuilder {
 public:
  StreamRebuilder(Context& context, const cluster::RaftGroupView& stream, std::string good)
      : context_(context), stream_(stream), good_(std::move(good)) {}

  Result<void> run() {
    const GroupKeys keys = {stream_.key()};
    TRY(lead(keys));
    TRY(back_up());
    TRY(bring_consumers());
    TRY(rebuild_replicas());
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    if (!groups.contains(stream_.key())) return {};
    const auto readings = TRY(read_replicas(context_, groups.at(stream_.key()), good_));
    if (auto equal = check_equal(readings); !equal)
      return Error(ErrorCode::protocol, "the replicas still differ: " + equal.error().what);
    return require_success(restart_stalled_sources(context_, keys));
  }

 private:
  Result<void> lead(const GroupKeys& keys) {
    std::map<std::string, std::string> moves;
    for (const auto& key : keys)
      moves[key] = good_;
    return require_success(transfer_leaders(context_, moves));
  }

  Result<void> rebuild_replicas() {
    if (context_.stop.stop_requested()) return Error(ErrorCode::canceled, "canceled");
    const NoSafePoint until_restored(context_);
    TRY(scale_to_one());
    return require_success(restore_groups(context_));
  }

  Result<void> back_up() {
    if (!cluster::supports_backup(stream_, context_.poller.cached())) return {};
    const auto& configured = context_.plan.policy.jetstream.backup;
    const auto root =
        configured.empty() ? context_.run_directory / "backup" : configured / context_.run_id;
    TRY(back_up_stream(context_, stream_, root));
    auto words = backup::restore_arguments({context_.plan.file}, root, {stream_.path()});
    words.insert(words.begin(), "natsctl");
    restore_command_ = base::printed_command(std::move(words));
    return {};
  }

  // Returns the group's scaling record. Keeps the original count from an unfinished upgrade, if
  // any.
  ScaledGroup intent_for(const cluster::RaftGroupView& group, int replicas) const {
    const auto earlier = context_.scaled.find(group.key());
    auto intent = earlier == context_.scaled.end() ? original_state_of(group) : earlier->second;
    intent.scaled_to = replicas;
    intent.leader = good_;
    return intent;
  }

  // Moves consumers to the good server by scaling them up and down. Otherwise they would lose their
  // position when the stream is scaled down. Ephemeral consumers cannot be moved and are deleted.
  Result<void> bring_consumers() {
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    cluster::StreamAccess access(context_.plan, context_.poller);
    GroupKeys moved;
    for (const auto* consumer : cluster::consumers_of(groups, stream_)) {
      if (consumer->replica_on(good_)) continue;
      if (consumer->is_ephemeral()) {
        TRY(delete_ephemeral(access, *consumer));
        continue;
      }
      context_.scaled[consumer->key()] = intent_for(*consumer, stream_.expected_replicas());
      moved.insert(consumer->key());
    }
    if (moved.empty()) return {};

    TRY(context_.run.record_scaled(context_.scaled));
    TRY(require_success(scale_groups(context_, moved, context_.plan.policy.gates.timeout)));
    TRY(lead(moved));
    const auto later = TRY(poll_all_streams(context_));
    return require_success(restore_replica_counts(context_, moved, later, {}));
  }

  Result<void> delete_ephemeral(cluster::StreamAccess& access,
                                const cluster::RaftGroupView& consumer) const {
    if (!consumer.may_be_recreated()) {
      TRY(findings::refusal(
          {cluster::kMemoryOnlyData.at(cluster::restart_risk_subject(consumer),
                                       "The repair deletes this ephemeral consumer.")},
          context_.plan.policy.accept));
    }
    const auto deleted = TRY(access.api(consumer))->request(consumer, "DELETE");
    return deleted || deleted.error().code == ErrorCode::not_found ? Result<void>()
                                                                   : deleted.error();
  }

  Result<void> scale_to_one() {
    const auto now = TRY(poll_all_streams(context_));
    const auto groups = cluster::raft_groups(now);
    GroupKeys all = {stream_.key()};
    GroupKeys scaled = all;
    for (const auto* consumer : cluster::consumers_of(groups, stream_)) {
      if (consumer->may_be_recreated()) continue;
      all.insert(consumer->key());
      // Only consumers with an explicit replica count need scaling; the rest follow their stream.
      if (!consumer->is_ephemeral() && consumer->replicas.front().consumer->config.num_replicas > 1)
        scaled.insert(consumer->key());
    }

    for (const auto& key : scaled) {
      if (groups.contains(key)) context_.scaled[key] = intent_for(groups.at(key), 1);
    }
    TRY(context_.run.record_scaled(context_.scaled));

    TRY(lead(all));
    TRY(require_success(scale_groups(context_, scaled, context_.plan.policy.gates.timeout)));

    const auto later = TRY(poll_all_streams(context_));
    const auto remaining = cluster::raft_groups(later);
    const auto stream = remaining.find(stream_.key());
    if (stream == remaining.end() || stream->second.replica_on(good_)) return {};
    return Error(
        ErrorCode::protocol,
        "scaling down did not keep the replica on " + good_ +
            (restore_command_.empty() ? "" : "; delete the stream, and run " + restore_command_));
  }

  Context& context_;
  const cluster::RaftGroupView& stream_;
  const std::string good_;
  std::string restore_command_;  // empty without a backup
};

// Returns the node of the good replica.
Result<std::string> establish_good_replica(Context& context,
                                           const cluster::RaftGroupView& stream,
                                           const cluster::Damage& damage) {
  const auto candidate = cluster::likely_good(stream, damage);
  const auto readings = TRY(read_replicas(context, stream, candidate, damage.truncated));
  const auto checked = check_candidate(readings);
  if (checked) return candidate;
  return Error(ErrorCode::refused,
               fmt::format("{}. These messages may have been lost, deleted or rejected. Specify "
                           "which server has the good replica with --good {}",
                           checked.error().what,
                           base::shell_word(stream.path() + "=SERVER")));
}

// Fails unless the operator has accepted losing the messages that the named replica is missing.
Result<void> check_named_replica(Context& context,
                                 const cluster::RaftGroupView& stream,
                                 const std::string& named,
                                 const cluster::Damage& damage) {
  auto dropped = find_dropped(TRY(read_replicas(context, stream, named, damage.truncated)));
  // The readings do not cover messages missing from the end of a replica.
  if (damage.lacking.contains(named))
    dropped.count = std::max(dropped.count, damage.lacking.at(named));
  const auto path = stream.path();
  if (dropped.count == 0 ||
      cluster::accepts_dropping(context.plan.policy.accept, path, dropped.count))
    return {};
  return findings::refusal(
      {cluster::dropped_messages(path, named, dropped.count, dropped.description)}, {});
}

// Returns the node of the good replica, by stream key, for each stream that needs a repair and
// that `is_selected` accepts.
Result<std::map<std::string, std::string>> choose_good_replicas(
    Context& context, bool (*is_selected)(const cluster::RaftGroupView&)) {
  const auto options = playbook::repair_options_of(
      context.steps ? *context.steps : playbook::Steps{.list = {context.step}});
  TRY(poll_all_streams(context));  // an unresponsive server could hide damage
  const auto damages = cluster::compare_streams(context.poller).damages;
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);

  std::map<std::string, std::string> good_by_key;
  for (const auto& [key, stream] : groups) {
    if (!stream.consumer.empty() || !is_selected(stream) ||
        (!damages.contains(key) && !options.names_stream(stream.path())))
      continue;
    Result<std::string> good = options.good_server(stream.path());
    const auto damage = damages.contains(key) ? damages.at(key) : cluster::Damage();
    if (good->empty()) {
      good = establish_good_replica(context, stream, damage);
    } else {
      TRY(check_named_replica(context, stream, *good, damage));
    }
    if (!good) return std::move(good).error().in(stream.path());
    good_by_key[key] = *good;
  }
  return good_by_key;
}

Result<void> repair_damaged_streams(Context& context) {
  // If an earlier attempt left a stream at R1, that replica is the good one. Just scale it back up.
  if (has_shrunk(context.scaled)) {
    const NoSafePoint until_restored(context);
    TRY(require_success(restore_groups(context)));
  }
  const auto good_by_key = TRY(choose_good_replicas(context, [](const auto&) { return true; }));
  const auto now = TRY(poll_all_streams(context));
  const auto groups = cluster::raft_groups(now);
  for (const auto& [key, good] : good_by_key) {
    if (!groups.contains(key)) continue;
    const auto& stream = groups.at(key);
    if (auto rebuilt = StreamRebuilder(context, stream, good).run(); !rebuilt)
      return std::move(rebuilt).error().in("cannot repair " + stream.path());
    context.add_note(fmt::format("{} was rebuilt from {}", stream.path(), good));
  }
  return {};
}

}  // namespace

Result<void> elect_good_replicas(Context& context) {
  // A single remaining replica leaves no choice.
  const auto has_lost_peer = [](const cluster::RaftGroupView& stream) {
    return stream.replicas.size() > 1 && std::ssize(stream.replicas) < stream.expected_replicas();
  };
  const auto good_by_key = TRY(choose_good_replicas(context, has_lost_peer));
  return require_success(transfer_leaders(context, good_by_key));
}

Action repair_streams() {
  return {.name = "repair-streams",
          .apply = repair_damaged_streams,
          // There is no manual procedure for identifying the good replica.
          .manual_commands = [](const Manual& manual, const playbook::Step&) {
            return Lines{manual.natsctl({"repair"})};
          }};
}

}  // namespace actions
