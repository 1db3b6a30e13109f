// SPDX-License-Identifier: Apache-2.0
#include "cluster/raft_groups.h"

#include "base/text.h"
#include "base/units.h"
#include "cluster/account_names.h"

#include <algorithm>

namespace cluster {

namespace {

constexpr std::size_t kUsualReplicas = 3;
// A health gate needs the latest and the previous samples, while other threads may be one poll ahead.
constexpr std::size_t kMaxCachedSnapshots = 4;

const nats::RaftGroup* find_raft_group(const GroupReplica& replica) {
  const auto& cluster = replica.consumer ? replica.consumer->cluster : replica.stream->cluster;
  return cluster ? &*cluster : nullptr;
}

// Samples are sorted by name, so each group usually follows the previous one in `groups`.
void add_server_replicas(RaftGroups& groups,
                         const std::string& domain,
                         const std::string& node,
                         const JetStreamSample& sample) {
  auto next = groups.begin();
  const auto add = [&](const std::string& key, const std::string& account, GroupReplica replica) {
    if (next == groups.end() || next->first != key) next = groups.try_emplace(next, key);
    auto& group = (next++)->second;
    if (group.replicas.empty()) {
      group = {domain,
               account,
               replica.stream->name,
               replica.consumer ? replica.consumer->name : "",
               {}};
      group.replicas.reserve(kUsualReplicas);
    }
    group.replicas.push_back(std::move(replica));
  };

  std::string key;
  for (const auto& account : sample.jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      const auto stream_key = RaftGroupView{domain, account.name, stream.name, {}, {}}.key();
      add(stream_key, account.name, {node, &sample, &stream, nullptr});
      for (const auto& consumer : stream.consumer_detail) {
        key.assign(stream_key).append("/").append(consumer.name);
        add(key, account.name, {node, &sample, &stream, &consumer});
      }
    }
  }
}

const std::shared_ptr<const JetStreamSample>& select_jetstream_sample(const Sample& sample,
                                                                      SampleSelection which) {
  return which == SampleSelection::latest ? sample.jetstream : sample.jetstream_before;
}

// Sorts pointers, so that each of these large structs is moved only once.
template <class Detail>
void sort_details(std::vector<Detail>& details) {
  std::vector<Detail*> order;
  order.reserve(details.size());
  for (auto& detail : details)
    order.push_back(&detail);
  std::ranges::sort(order, {}, &Detail::name);
  std::vector<Detail> sorted;
  sorted.reserve(details.size());
  for (auto* detail : order)
    sorted.push_back(std::move(*detail));
  details = std::move(sorted);
}

template <class Detail>
const Detail* find_by_name(const std::vector<Detail>& sorted, const std::string& name) {
  const auto at = std::ranges::lower_bound(sorted, name, {}, &Detail::name);
  return at == sorted.end() || at->name != name ? nullptr : &*at;
}

}  // namespace

// A server that has just started reports its replica before it has rejoined the group; it is not
// the leader then. Only a group with a single replica is its own leader.
const std::string& GroupReplica::reported_leader() const {
  static const std::string no_leader;
  if (const auto* group = find_raft_group(*this)) return group->leader;
  return expected_replicas() > 1 ? no_leader : node;
}

int GroupReplica::expected_replicas() const {
  return consumer ? nats::replicas_of(consumer->config, stream->config)
                  : stream->config.num_replicas;
}

std::optional<std::string> GroupReplica::pending_change() const {
  const auto* group = find_raft_group(*this);
  if (group == nullptr || !group->desired) return std::nullopt;
  return (*group->desired)["status"]["description"].text("in progress");
}

const std::vector<nats::RaftPeer>& GroupReplica::replicas() const {
  static const std::vector<nats::RaftPeer> none;
  const auto* group = find_raft_group(*this);
  return group ? group->replicas : none;
}

std::string RaftGroupView::name() const {
  const auto text = (consumer.empty() ? "stream " : "consumer ") + path();
  return domain.empty() ? text : text + " in domain " + domain;
}

std::string RaftGroupView::path() const {
  return account + "/" + stream + (consumer.empty() ? "" : "/" + consumer);
}

std::string RaftGroupView::account_id() const {
  const auto& accounts = replicas.front().sample->jsz.account_details;
  const auto* detail = find_by_name(accounts, account);
  return detail == nullptr || detail->id.empty() ? account : detail->id;
}

Storage RaftGroupView::storage() const {
  // A standalone server accepts an update to a higher replica count, but still has the only copy.
  const auto& jsz = replicas.front().sample->jsz;
  if (expected_replicas() > 1 && (replicas.size() > 1 || jsz.meta_cluster))
    return Storage::replicated;
  return is_in_memory() ? Storage::one_memory : Storage::one_disk;
}

// "APP/ORDERS", "leaf: APP/ORDERS"
std::string RaftGroupView::stream_key() const {
  return (domain.empty() ? "" : domain + ": ") + account + "/" + stream;
}

std::string RaftGroupView::key() const {
  return consumer.empty() ? stream_key() : stream_key() + "/" + consumer;
}

const GroupReplica* RaftGroupView::replica_on(const std::string& node) const {
  for (const auto& replica : replicas) {
    if (replica.node == node) return &replica;
  }
  return nullptr;
}

const GroupReplica* RaftGroupView::leader() const {
  const GroupReplica* leader = nullptr;
  std::ptrdiff_t max_votes = 0;
  for (const auto& replica : replicas) {
    if (replica.reported_leader() != replica.node) continue;
    const auto votes =
        std::count_if(replicas.begin(), replicas.end(), [&](const GroupReplica& other) {
          return other.reported_leader() == replica.node;
        });
    if (votes >= max_votes) leader = votes > max_votes ? &replica : nullptr;
    max_votes = std::max(max_votes, votes);
  }
  return leader;
}

int RaftGroupView::expected_replicas() const {
  return replicas.front().expected_replicas();
}

bool RaftGroupView::is_ephemeral() const {
  const auto* consumer_here = replicas.front().consumer;
  return consumer_here && consumer_here->config.durable_name.empty();
}

bool RaftGroupView::is_in_memory() const {
  const auto& replica = replicas.front();
  return replica.stream->config.storage == "memory" ||
         (replica.consumer && replica.consumer->config.mem_storage);
}

bool RaftGroupView::may_be_recreated() const {
  const auto& replica = replicas.front();
  return replica.consumer && (nats::is_internal(*replica.stream) ||
                              (is_ephemeral() && replica.consumer->config.ack_policy == "none"));
}

base::WallTime RaftGroupView::created() const {
  std::optional<base::WallTime> earliest;
  for (const auto& replica : replicas) {
    const auto time =
        base::parse_time(replica.consumer ? replica.consumer->created : replica.stream->created);
    if (time) earliest = std::min(earliest.value_or(*time), *time);
  }
  return earliest.value_or(base::WallTime());
}

// An election is repeated after up to nine seconds. Source: nats-server server/raft.go.
bool RaftGroupView::is_forming() const {
  constexpr auto kTimeToForm = std::chrono::seconds(10);
  const auto time = created();
  return time != base::WallTime() && replicas.front().sample->jsz.now < time + kTimeToForm;
}

RaftGroups raft_groups(const Snapshot& snapshot, SampleSelection which) {
  RaftGroups groups;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (const auto& data = select_jetstream_sample(sample, which))
      add_server_replicas(groups, domain_of(sample), node, *data);
  }
  return groups;
}

std::vector<const RaftGroupView*> consumers_of(const RaftGroups& groups,
                                               const RaftGroupView& stream) {
  std::vector<const RaftGroupView*> consumers;
  const auto prefix = stream.stream_key() + "/";
  for (auto at = groups.lower_bound(prefix); at != groups.end() && at->first.starts_with(prefix);
       ++at)
    consumers.push_back(&at->second);
  return consumers;
}

std::shared_ptr<const RaftGroups> RaftGroupCache::of(const Snapshot& snapshot,
                                                     SampleSelection which) {
  std::vector<std::shared_ptr<const JetStreamSample>> samples;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (const auto& data = select_jetstream_sample(sample, which)) samples.push_back(data);
  }
  const std::lock_guard lock(mutex_);
  if (const auto at = std::ranges::find(entries_, samples, &Entry::samples); at != entries_.end()) {
    std::rotate(at, at + 1, entries_.end());
  } else {
    if (entries_.size() == kMaxCachedSnapshots) entries_.erase(entries_.begin());
    entries_.push_back(
        std::make_shared<const Entry>(Entry{std::move(samples), raft_groups(snapshot, which)}));
  }
  return {entries_.back(), &entries_.back()->groups};
}

std::shared_ptr<const RaftGroups> shared_raft_groups(const Snapshot& snapshot,
                                                     SampleSelection which) {
  return snapshot.cache ? snapshot.cache->of(snapshot, which)
                        : RaftGroupCache().of(snapshot, which);
}

void sort_by_name(nats::Jsz& jsz) {
  sort_details(jsz.account_details);
  for (auto& account : jsz.account_details) {
    sort_details(account.stream_detail);
    for (auto& stream : account.stream_detail)
      sort_details(stream.consumer_detail);
  }
}

std::string path_of(const std::string& key) {
  const auto domain = key.find(": ");
  return domain == std::string::npos ? key : key.substr(domain + 2);
}

std::optional<GroupReplica> replica_in(const RaftGroupView& group,
                                       const std::string& node,
                                       const JetStreamSample& sample) {
  const auto* account = find_by_name(sample.jsz.account_details, group.account);
  const auto* stream = account ? find_by_name(account->stream_detail, group.stream) : nullptr;
  if (!stream) return std::nullopt;
  if (group.consumer.empty()) return GroupReplica{node, &sample, stream, nullptr};
  const auto* consumer = find_by_name(stream->consumer_detail, group.consumer);
  if (!consumer) return std::nullopt;
  return GroupReplica{node, &sample, stream, consumer};
}

bool has_reached(const GroupReplica& replica, const GroupReplica& other) {
  if (!replica.consumer || !other.consumer)
    return replica.stream->state.last_seq >= other.stream->state.last_seq;
  return replica.consumer->delivered.stream_seq >= other.consumer->delivered.stream_seq &&
         replica.consumer->ack_floor.stream_seq >= other.consumer->ack_floor.stream_seq;
}

std::uint64_t count_undelivered(const nats::StreamDetail& stream) {
  auto undelivered = stream.state.last_seq;
  for (const auto& consumer : stream.consumer_detail) {
    const auto delivered = std::min(consumer.delivered.stream_seq, stream.state.last_seq);
    undelivered = std::min(undelivered, stream.state.last_seq - delivered);
  }
  return undelivered;
}

std::uint64_t most_delivered_messages(const RaftGroupView& stream) {
  std::uint64_t most = 0;
  for (const auto& replica : stream.replicas) {
    const auto messages = replica.stream->state.messages;
    most = std::max(most, messages - std::min(messages, count_undelivered(*replica.stream)));
  }
  return most;
}

bool is_new_since(const Baseline& before, const std::string& key, const RaftGroupView& group) {
  return std::ranges::any_of(before, [&](const auto& entry) {
    const auto& baseline = entry.second.jetstream;
    if (!baseline) return false;
    const auto differs = [&](const auto& groups) {
      const auto at = groups.find(key);
      return at == groups.end() || at->second.storage != group.storage();
    };
    return group.created() > baseline->taken ||
           (group.consumer.empty() ? differs(baseline->streams) : differs(baseline->consumers));
  });
}

base::WallTime time_of_message(const std::string& text) {
  const auto time = base::parse_time(text >= "2000" ? text : "");
  return time ? *time : base::WallTime();
}

bool is_silent(const nats::SourceInfo& source) {
  constexpr base::nanoseconds kMaxInactivity = std::chrono::seconds(3);
  return source.active < base::nanoseconds{} || source.active > kMaxInactivity;
}

// Returns a name like "APP/COPY < ORDERS".
std::string source_name(const std::string& key, const nats::SourceInfo& source) {
  return key + " < " + source.name;
}

namespace {

bool expires(const nats::ConsumerDetail& consumer) {
  return consumer.config.durable_name.empty() ||
         consumer.config.inactive_threshold > base::nanoseconds(0);
}

StreamBaseline make_stream_baseline(const RaftGroupView& stream, const GroupReplica& leader) {
  const auto has_consumer = [&](const auto& predicate) {
    return std::ranges::any_of(stream.replicas, [&](const GroupReplica& replica) {
      return std::ranges::any_of(replica.stream->consumer_detail, predicate);
    });
  };
  const auto gives_up = [](const auto& consumer) { return consumer.config.max_deliver > 0; };

  const auto& state = leader.stream->state;
  return {.messages = state.messages,
          .first_seq = state.first_seq,
          .last_seq = state.last_seq,
          .last_time = time_of_message(state.last_ts),
          .delivered = most_delivered_messages(stream),
          .created = stream.created(),
          .storage = stream.storage(),
          .standalone = leader.sample->jsz.meta_cluster ? "" : leader.node,
          .bytes = state.bytes,
          .first_time = time_of_message(state.first_ts),
          .has_expiring_consumer = has_consumer(expires),
          .may_have_dead_letters =
              leader.stream->config.retention != "limits" && has_consumer(gives_up),
          .leader = leader.node};
}

void add_followed_sources(JetStreamBaseline& baseline,
                          const std::string& key,
                          const GroupReplica& leader) {
  const auto add_if_followed = [&](const nats::SourceInfo& source) {
    if (!is_silent(source)) baseline.followed.insert(source_name(key, source));
  };
  if (leader.stream->mirror) add_if_followed(*leader.stream->mirror);
  for (const auto& source : leader.stream->sources)
    add_if_followed(source);
}

}  // namespace

JetStreamBaseline make_jetstream_baseline(const Snapshot& snapshot) {
  JetStreamBaseline result;
  const auto groups = shared_raft_groups(snapshot);
  for (const auto& [key, group] : *groups) {
    const auto* leader = group.leader();
    if (!leader || group.may_be_recreated()) continue;
    if (leader->consumer) {
      result.consumers[key] = {.ack_floor = leader->consumer->ack_floor.stream_seq,
                               .acknowledged = leader->consumer->ack_floor.consumer_seq,
                               .created = group.created(),
                               .storage = group.storage(),
                               .expires = expires(*leader->consumer)};
    } else {
      add_followed_sources(result, key, *leader);
      result.streams[key] = make_stream_baseline(group, *leader);
    }
    const auto now = leader->sample->jsz.now;
    if (result.taken == base::WallTime() || now < result.taken) result.taken = now;
  }

  for (const auto& [key, group] : *groups) {
    if (!group.consumer.empty()) continue;
    if (const auto id = group.account_id(); is_account_key(id)) result.accounts[id] = group.account;
  }

  for (const auto& [node, sample] : snapshot.nodes) {
    const auto* meta = led_meta_group(sample);
    if (!meta) continue;
    const auto add_peer = [&](const std::string& id, const std::string& name) {
      result.peers[id.empty() ? name : id] = name;
    };
    add_peer(meta->peer, meta->leader);
    for (const auto& peer : meta->replicas)
      add_peer(peer.peer, peer.name);
  }
  return result;
}

}  // namespace cluster
