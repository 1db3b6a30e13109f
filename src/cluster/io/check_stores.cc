// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/check_stores.h"

#include "base/excess.h"
#include "base/workers.h"
#include "cluster/data_loss.h"
#include "cluster/io/leaders.h"
#include "cluster/io/stream_access.h"
#include "cluster/removal_log.h"
#include "cluster/temp_node_access.h"
#include "nats/version.h"
#include "rules/behavior.h"

#include <algorithm>
#include <utility>

namespace cluster {

namespace {

using base::Json;
using base::Result;
using Streams = std::vector<const RaftGroupView*>;

constexpr auto kTimeLimit = std::chrono::seconds(3);  // after which no further stream is begun
constexpr std::size_t kMaxThreads = 8;
constexpr std::uint64_t kMaxReadBytes = 4 * kMaxSampledBytes;  // that a server loads for one call
// Source: nats-server server/filestore.go, FileStoreMinBlkSize.
constexpr std::uint64_t kMinBlockBytes = 32'000;

const nats::StreamDetail& detail_of(const RaftGroupView& stream) {
  return *stream.replicas.front().stream;
}

bool has_only_copy(const std::string& node, const RaftGroupView& stream) {
  return stream.consumer.empty() && stream.storage() == Storage::one_disk &&
         stream.replica_on(node) != nullptr && !nats::is_internal(detail_of(stream));
}

bool can_connect(const plan::Plan& plan, const Snapshot& now, const std::string& node) {
  const auto* temp = plan.temp_node ? now.find(plan.temp_node->node.name) : nullptr;
  return (temp != nullptr && gives_access(*temp)) ||
         !would_reject_natsctl(plan, now.nodes.at(node));
}

// Returns the server's time when a response that has just arrived was sent, or slightly later.
base::WallTime time_on_server(const RaftGroupView& stream) {
  constexpr auto kMargin = std::chrono::seconds(1);
  const auto& sample = *stream.replicas.front().sample;
  return sample.jsz.now + (base::current_clock().now() - sample.requested) + kMargin;
}

// Returns the streams that fit into the limit on reading, smallest first.
Streams select_readable(Streams streams) {
  std::ranges::stable_sort(
      streams, {}, [](auto* stream) { return detail_of(*stream).state.bytes; });
  std::uint64_t bytes = 0;
  std::erase_if(streams, [&](const auto* stream) {
    bytes += std::min(detail_of(*stream).state.bytes, kMaxSampledBytes);
    return bytes > kMaxReadBytes;
  });
  return streams;
}

Result<nats::JetStreamApi> fetch_request_counts(const Poller& poller, const std::string& node) {
  const auto jsz = TRY(poller.request(node, MonitoringEndpoint::jsz, Json::object()));
  return TRY(nats::Jsz::from_json(jsz)).api;
}

struct StreamInfo {
  nats::StreamState state;
  // The sequences of the messages that this process has missed on its disk; nullopt if not asked.
  std::optional<std::vector<std::uint64_t>> lost;
};

// Only `deleted_details` makes a server list the lost messages, along with every other gap.
// Source: nats-server server/filestore.go, fileStore.State.
Result<StreamInfo> fetch_info(JetStreamApi& api, const RaftGroupView& stream) {
  constexpr std::uint64_t kMaxListedGaps = 500'000;
  const auto& known = detail_of(stream).state;
  const bool lists_gaps =
      base::excess(known.last_seq + 1, known.first_seq + known.messages) <= kMaxListedGaps;
  const auto response =
      TRY(api.request(stream, "INFO", Json::object({{"deleted_details", lists_gaps}})));
  const auto& state = response["state"];
  StreamInfo info{.state = {.messages = state["messages"].unsigned_integer(),
                            .bytes = state["bytes"].unsigned_integer(),
                            .first_seq = state["first_seq"].unsigned_integer(),
                            .last_seq = state["last_seq"].unsigned_integer(),
                            .first_ts = state["first_ts"].text(),
                            .last_ts = state["last_ts"].text()},
                  .lost = std::nullopt};
  if (!lists_gaps) return info;
  info.lost.emplace();
  for (const auto& sequence : state["lost"]["msgs"].items())
    info.lost->push_back(sequence.unsigned_integer());
  return info;
}

// ---- Before the stop

bool needs_sample(const GroupReplica& replica) {
  constexpr auto kLongRestart = std::chrono::minutes(20);
  const auto& [config, state] = std::tie(replica.stream->config, replica.stream->state);
  if (config.retention != "limits" || state.messages == 0) return false;
  const auto age = replica.sample->jsz.now - time_of_message(state.first_ts);
  return config.allow_msg_ttl || config.allow_rollup_hdrs || config.max_msgs_per_subject > 0 ||
         (config.max_age > base::nanoseconds() && age + kLongRestart > config.max_age);
}

// A server that misses a block while reading forgets its messages, and would not report them after
// the restart.
Result<StreamSample> read_sample(StreamAccess& access, const RaftGroupView& stream) {
  TRY(access.check(stream));
  auto& api = *TRY(access.api(stream));
  const auto before = TRY(fetch_info(api, stream));
  const auto sequences = choose_sample(before.state);
  const auto responses = TRY(api.next_messages(stream, sequences));
  const auto after = TRY(fetch_info(api, stream));
  return StreamSample{
      .taken = stream.replicas.front().sample->jsz.now,
      .state = before.state,
      .messages = parse_sample(sequences, responses, before.state.last_seq),
      .is_partial = before.state.bytes >= kMaxSampledBytes,
      .lost = before.lost ? base::excess(after.lost->size(), before.lost->size()) : 0};
}

// ---- After the start

Result<std::optional<SampledMessage>> fetch_message(JetStreamApi& api,
                                                    const RaftGroupView& stream,
                                                    const Json& selection) {
  const auto response = api.request(stream, "MSG.GET", selection);
  if (response) return std::optional(SampledMessage::from_json((*response)["message"]));
  if (response.error().code != base::ErrorCode::not_found) return response.error();
  return std::optional<SampledMessage>();
}

// The messages of a sample that are gone, and what their subjects hold instead.
struct GoneMessages {
  std::vector<SampledMessage> messages;
  std::map<std::string, SubjectEnds> subjects;
};

Result<GoneMessages> find_gone_messages(JetStreamApi& api,
                                        const RaftGroupView& stream,
                                        const StreamSample& sample) {
  std::vector<std::uint64_t> sequences;
  for (const auto& message : sample.messages)
    sequences.push_back(message.sequence);
  const auto found = TRY(api.next_messages(stream, sequences));

  const auto& config = detail_of(stream).config;
  const bool replaces = config.allow_rollup_hdrs || config.max_msgs_per_subject > 0;
  GoneMessages gone;
  for (std::size_t i = 0; i < sequences.size(); ++i) {
    if (found[i]["seq"].unsigned_integer() == sequences[i]) continue;
    const auto& subject = gone.messages.emplace_back(sample.messages[i]).subject;
    const auto [ends, is_new] = gone.subjects.try_emplace(subject);
    if (!is_new || !replaces || subject.empty()) continue;
    ends->second.first =
        TRY(fetch_message(api, stream, Json::object({{"seq", 1}, {"next_by_subj", subject}})));
    ends->second.last = TRY(fetch_message(api, stream, Json::object({{"last_by_subj", subject}})));
  }
  return gone;
}

// Checks the streams of one restarted server.
class RestartedServer {
 public:
  RestartedServer(const plan::Plan& plan,
                  const Poller& poller,
                  const Snapshot& now,
                  const std::string& node,
                  const NodeBaseline& before)
      : plan_(plan), poller_(poller), now_(now), node_(node), before_(before) {}

  void check() {
    const auto groups = shared_raft_groups(now_);
    const auto streams = select_streams(*groups);
    if (streams.empty()) return;
    if (finds_missing_blocks_late()) readable_ = select_readable(streams);

    const auto counts = fetch_request_counts(poller_, node_);
    const bool has_served_requests = !counts || counts->total > counts->errors;
    const auto end = base::current_clock().now() + kTimeLimit;
    const bool has_access = can_connect(plan_, now_, node_);
    const auto checks = base::map_concurrently(streams, kMaxThreads, [&](const auto* stream) {
      Result<StoreCheck> check = StoreCheck();
      // The first request to a stream may precede its leader's election.
      for (int attempt = 0; has_access && attempt < 2 && base::current_clock().now() < end;
           ++attempt) {
        check = ask(*stream);
        if (check) break;
      }
      return check ? *check : StoreCheck();
    });

    for (std::size_t i = 0; i < streams.size(); ++i) {
      auto check = checks[i];
      check.server_id = varz().server_id;
      check.has_served_requests |= has_served_requests;
      check.is_compared |= count_removals(*streams[i], Explanations::certain) == 0;
      stores_.add(streams[i]->key(), std::move(check));
    }
  }

 private:
  const nats::Varz& varz() const { return *now_.nodes.at(node_).varz; }

  std::uint64_t count_removals(const RaftGroupView& stream, Explanations explanations) const {
    return count_unexplained_removals(
        before_.at_stop->streams.at(stream.key()), stream, explanations);
  }

  bool finds_missing_blocks_late() const {
    return rules::Behavior("stream-index").is_in(varz().version) &&
           rules::Behavior("checks-blocks-at-start").is_missing_in(varz().version);
  }

  // The server must have read the index that its predecessor wrote. After a takeover, that version
  // is unknown, but an upgrade does not skip a series.
  bool has_read_index() const {
    const auto earlier = nats::Version::parse(before_.version);
    const auto current = nats::Version::parse(varz().version);
    if (!earlier || !current || *current < *earlier) return false;
    return before_.server_id == varz().server_id
               ? rules::Behavior("checks-blocks-at-start").is_in(varz().version)
               : rules::Behavior("stream-index").is_in(before_.version);
  }

  // Returns the streams to ask about. The others have more replicas, or have removed nothing so far.
  Streams select_streams(const RaftGroups& groups) {
    Streams streams;
    for (const auto& [key, held] : before_.at_stop->streams) {
      const auto at = groups.find(key);
      if (at == groups.end() || at->second.replica_on(node_) == nullptr) continue;
      const auto earlier = stores_.find(key);
      if (earlier && earlier->server_id == varz().server_id) continue;
      const auto& stream = at->second;
      if (has_only_copy(node_, stream) && stream.created() <= before_.at_stop->taken &&
          (count_removals(stream, Explanations::none) > 0 || stores_.find_sample(key) ||
           (finds_missing_blocks_late() && held.bytes > kMinBlockBytes))) {
        streams.push_back(&stream);
      } else if (!earlier) {
        stores_.add(key, {.is_compared = true});
      }
    }
    return streams;
  }

  Result<StoreCheck> ask(const RaftGroupView& stream) {
    TRY(access_.check(stream));
    auto& api = *TRY(access_.api(stream));
    auto sample = stores_.find_sample(stream.key());
    if (sample && stream.created() > sample->taken) sample.reset();
    const auto gone = sample ? TRY(find_gone_messages(api, stream, *sample)) : GoneMessages();
    const bool is_readable = std::ranges::contains(readable_, &stream);
    if (is_readable && !sample)
      TRY(api.next_messages(stream, choose_sample(detail_of(stream).state)));

    const auto info = TRY(fetch_info(api, stream));
    const nats::StreamDetail now{.config = detail_of(stream).config, .state = info.state};
    StoreCheck check{.is_answered = true, .would_report_loss = info.lost && has_read_index()};
    if (info.lost) check.lost = count_lost(stream, now, *info.lost);
    check.is_compared = check.would_report_loss;
    if (!sample) return check;

    const auto time = time_on_server(stream);
    check.lost += sample->lost;
    for (const auto& message : gone.messages) {
      if (!may_have_been_removed(message, *sample, now, gone.subjects.at(message.subject), time))
        ++check.missing;
    }
    check.sampled = sample->taken;
    const auto& at_stop = before_.at_stop->requests;
    check.has_served_requests =
        !at_stop.contains(sample->server_id) || at_stop.at(sample->server_id) > sample->requests;
    check.is_compared = check.missing == 0 && (check.is_compared || !sample->is_partial);
    return check;
  }

  // Omits the messages that the stream had removed before, or that would be gone by now anyway.
  std::uint64_t count_lost(const RaftGroupView& stream,
                           const nats::StreamDetail& now,
                           const std::vector<std::uint64_t>& lost) const {
    const auto& held = before_.at_stop->streams.at(stream.key());
    const auto first =
        is_front_at_limit(now, time_on_server(stream)) ? now.state.first_seq : held.first_seq;
    const auto removed = base::excess(
        held.messages + base::excess(now.state.last_seq, held.last_seq), now.state.messages);
    const auto count = std::ranges::count_if(lost, [&](auto one) { return one >= first; });
    return std::min(static_cast<std::uint64_t>(count), removed);
  }

  const plan::Plan& plan_;
  const Poller& poller_;
  const Snapshot& now_;
  const std::string& node_;
  const NodeBaseline& before_;
  StoreChecks& stores_ = poller_.removals()->stores;
  StreamAccess access_{plan_, poller_};
  Streams readable_;  // those to read, so that the server notices a missing block
};

}  // namespace

void sample_stores(const plan::Plan& plan, const Poller& poller, const std::string& node) {
  const auto now = poller.cached();
  const auto groups = shared_raft_groups(now);
  Streams streams;
  for (const auto& [key, group] : *groups) {
    if (has_only_copy(node, group) && needs_sample(*group.replica_on(node)))
      streams.push_back(&group);
  }
  if (!streams.empty() && !can_connect(plan, now, node)) streams.clear();
  streams = select_readable(std::move(streams));

  StreamAccess access(plan, poller);
  const auto end = base::current_clock().now() + kTimeLimit;
  auto read = base::map_concurrently(streams, kMaxThreads, [&](const auto* stream) {
    return base::current_clock().now() < end
               ? read_sample(access, *stream)
               : base::Error(base::ErrorCode::timeout, "there are too many streams");
  });
  const auto counts = streams.empty() ? nats::JetStreamApi() : fetch_request_counts(poller, node);
  std::map<std::string, StreamSample> samples;
  for (std::size_t i = 0; i < streams.size(); ++i) {
    if (!read[i]) continue;
    auto& sample = samples[streams[i]->key()] = *std::move(read[i]);
    sample.server_id = streams[i]->replicas.front().sample->jsz.server_id;
    sample.requests = counts ? counts->total : 0;
  }
  poller.removals()->stores.set_samples(std::move(samples));
}

void check_stores(const plan::Plan& plan, const Poller& poller, const Baseline& before) {
  const auto now = poller.cached();
  for (const auto& [node, baseline] : before) {
    const auto* sample = now.find(node);
    if (baseline.at_stop && sample != nullptr && sample->varz && sample->jetstream &&
        !baseline.at_stop->requests.contains(sample->varz->server_id))
      RestartedServer(plan, poller, now, node, baseline).check();
  }
}

}  // namespace cluster
