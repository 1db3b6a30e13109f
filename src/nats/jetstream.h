// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// JetStream monitoring data: the parts of /jsz that are relevant to an upgrade. Parsing follows the
// rules in monitoring.h; other fields are ignored.
//
//   /jsz?accounts=1&streams=1&consumers=1&config=1&raft=1&limit=256
//
// Only a Raft group's leader reports the state of its peers reliably. Meta group followers report
// no replicas on 2.9 and 2.10, and always report "current": false on 2.15. Stream followers report
// "current": false on every version. Even the leader reports a dead peer as "current": true for
// about ten seconds, so check `offline` and `active` too.
// Source: nats-server server/monitor.go, server/jetstream_cluster.go; observed on 2.9.10, 2.10.27
// and 2.15.1.
namespace nats {

// A Raft peer, as reported by another member of the group.
struct RaftPeer {
  std::string name = {};  // server_name, see has_name()
  bool current = false;
  bool offline = false;
  base::nanoseconds active{};  // time since the last contact
  std::uint64_t lag = 0;       // number of missing log entries
  std::string peer = {};       // peer ID; derived from the server name, so it survives restarts
  bool pending = false;  // 2.14.7+: assigned to the group, but without a vote, or being removed

  // Returns false if `name` is the placeholder "Server name unknown at this time (peerID: X)",
  // which a restarted server reports until it hears from the peer.
  bool has_name() const { return !name.starts_with("Server name unknown"); }
};

// The Raft group of a stream or consumer. For an R1 stream or consumer, `replicas` is empty and
// `leader` is the server that hosts it.
struct RaftGroup {
  std::string name = {};                // name of the cluster that hosts the group
  std::string raft_group = {};          // 2.10+
  std::string leader = {};              // server_name; empty if the leader is unknown
  std::vector<RaftPeer> replicas = {};  // the peers other than the reporting server
  // 2.14.7+: set until a move or scaling is complete. The config shows the new replica count at once.
  std::optional<base::Json> desired = {};
};

// The JetStream meta group, which stores the definitions and placement of all streams and
// consumers. It spans all clusters in a super-cluster.
struct MetaCluster {
  std::string name = {};
  std::string leader = {};
  std::string peer = {};  // peer ID of the leader
  std::vector<RaftPeer> replicas = {};
  int cluster_size = 0;
  std::optional<std::uint64_t> pending = {};  // 2.10+: queued API requests, not Raft entries
};

struct SequencePair {
  std::uint64_t consumer_seq = 0;
  std::uint64_t stream_seq = 0;

  bool operator==(const SequencePair&) const = default;
};

struct ConsumerSettings {
  std::string durable_name = {};  // empty for an ephemeral consumer
  std::string ack_policy = {};    // "none", "all", "explicit"
  int num_replicas = 0;           // 0: same as the stream
  std::int64_t max_deliver = 0;   // -1: no limit
  bool mem_storage = false;       // keeps the delivery and acknowledgment state in memory only
  std::vector<std::string> filter_subjects = {};  // 2.10+
  base::Json metadata = {};                       // 2.10+; _nats.req.level from 2.11 on
  std::string filter_subject = {};
  base::nanoseconds inactive_threshold{};  // idle time before deletion; 0 means never
  std::int64_t max_ack_pending = 0;        // -1: no limit
  std::string deliver_subject = {};        // empty for a pull consumer
  base::Json reported = {};                // see StreamSettings::reported
};

struct ConsumerDetail {
  std::string stream_name = {};
  std::string name = {};
  std::string created = {};  // see StreamDetail::created
  ConsumerSettings config = {};
  SequencePair delivered = {};
  SequencePair ack_floor = {};
  std::uint64_t num_ack_pending = 0;
  std::uint64_t num_redelivered = 0;  // includes the messages that have reached max_deliver
  std::uint64_t num_waiting = 0;      // pending pull requests
  std::uint64_t num_pending = 0;
  std::optional<RaftGroup> cluster = {};  // absent if the server is not clustered
  bool push_bound = false;                // a client is subscribed to deliver_subject
  bool paused = false;                    // 2.11+
};

// Replication state of a mirror or source relative to its origin stream. Reliable only when
// reported by the stream leader.
struct SourceInfo {
  std::string name = {};       // the origin stream
  std::uint64_t lag = 0;       // messages not yet received, as of the last received message
  base::nanoseconds active{};  // time since the last message or heartbeat; negative: never
  // Set if the origin stream is in another domain or account, e.g. {"api": "$JS.hub.API", …}.
  base::Json external = {};
  std::string filter_subject = {};
  base::Json error = {};
};

struct StreamSettings {
  std::vector<std::string> subjects = {};
  std::string retention = {};  // "limits", "interest", "workqueue"
  std::string storage = {};    // "file", "memory"
  int num_replicas = 0;
  std::int64_t max_msgs = 0;  // -1 means unlimited, here and in the next two fields
  std::int64_t max_bytes = 0;
  std::int64_t max_msgs_per_subject = 0;
  std::string discard = {};  // "old", "new": which messages a full stream drops
  bool discard_new_per_subject = false;
  base::nanoseconds max_age{};  // 0: no limit
  bool allow_rollup_hdrs = false;
  bool allow_msg_ttl = false;         // 2.11+
  base::Json mirror = {};             // the origin stream, if this is a mirror
  base::Json placement = {};          // {"cluster": …, "tags": […]}
  std::string compression = {};       // 2.10+: "none", "s2"
  std::uint64_t first_seq = 0;        // 2.10+
  base::Json subject_transform = {};  // 2.10+
  base::Json consumer_limits = {};    // 2.10+
  base::Json metadata = {};           // 2.10+; _nats.req.level from 2.11 on
  bool deny_delete = false;
  bool deny_purge = false;
  bool allow_msg_schedules = false;  // 2.12+
  bool allow_direct = false;         // any replica answers get requests
  base::nanoseconds duplicate_window{};
  // The stream config as the server reported it, without fields that are false, 0 or empty.
  // Populated when parsing, but never serialized.
  base::Json reported = {};
};

struct StreamState {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
  std::uint64_t first_seq = 0;
  std::uint64_t last_seq = 0;
  std::uint64_t num_subjects = 0;
  std::uint64_t consumer_count = 0;
  std::string first_ts = {};  // time of the first message, as formatted by the server
  std::string last_ts = {};

  bool operator==(const StreamState&) const = default;
};

struct StreamDetail {
  std::string name = {};
  // The stream's creation time, as formatted by the server. A restarted server may instead report
  // when its local replica was created, which can be later.
  std::string created = {};
  StreamSettings config = {};
  StreamState state = {};
  std::optional<RaftGroup> cluster = {};
  std::optional<SourceInfo> mirror = {};
  std::vector<SourceInfo> sources = {};
  std::vector<ConsumerDetail> consumer_detail = {};
};

struct AccountDetail {
  std::string name = {};  // in operator mode, free text from the account's JWT
  std::string id = {};    // unique
  std::uint64_t memory = 0;
  std::uint64_t storage = 0;
  std::uint64_t reserved_memory = 0;  // 18446744073709551615: no limit
  std::uint64_t reserved_storage = 0;
  std::vector<StreamDetail> stream_detail = {};
};

// Counters of JetStream API requests.
struct JetStreamApi {
  std::optional<int> level = {};  // 2.11+
  std::uint64_t total = 0;
  std::uint64_t errors = 0;
};

struct JetStreamConfig {
  std::string domain = {};       // empty: the default domain
  std::uint64_t max_memory = 0;  // bytes
  std::uint64_t max_storage = 0;
  std::string store_dir = {};
  std::string unique_tag = {};  // tag prefix whose value must differ between replicas
};

struct Jsz {
  std::string server_id = {};
  base::WallTime now{};
  // Whether JetStream is disabled. Also true in lame duck mode of some versions, or if the server has
  // been removed from the meta group.
  bool disabled = false;
  std::uint64_t memory = 0;
  std::uint64_t storage = 0;
  JetStreamConfig config = {};
  JetStreamApi api = {};
  std::uint64_t accounts = 0;  // this and the next four are totals of the server, not of the page
  std::uint64_t streams = 0;
  std::uint64_t consumers = 0;
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
  // Absent if the server is not clustered or JetStream is disabled.
  std::optional<MetaCluster> meta_cluster = {};
  std::vector<AccountDetail> account_details = {};  // accounts on the current page

  base::Json to_json() const;
  static base::Result<Jsz> from_json(const base::Json& json);
};

// Returns the JetStream API level that a stream or consumer requires, or 0 if there is no minimum
// level.
// Source: ADR-44.
int required_level(const base::Json& metadata);

// Returns a consumer's effective replica count. It defaults to the stream's, except that ephemeral
// consumers on a stream with limits retention default to one replica.
// Source: nats-server server/consumer.go, ConsumerConfig.replicas.
int replicas_of(const ConsumerSettings& consumer, const StreamSettings& stream);

// Returns whether the server created the stream for internal use, e.g. for MQTT sessions.
bool is_internal(const StreamDetail& stream);

// Returns whether the stream's limits, if any, only ever remove the oldest messages.
bool removes_oldest_only(const StreamSettings& stream);

// Returns true if the stream has no limits that remove messages automatically. In such a stream, a
// drop in the message count means that messages were explicitly deleted or lost.
bool has_no_limits(const StreamSettings& stream);

// Returns whether the stream rejects new messages once it reaches a size limit.
bool rejects_when_full(const StreamSettings& stream);

// Returns true if the stream received a message in the hour before `now`, or if the time of its
// last message is unknown.
bool was_written_recently(const StreamDetail& stream, base::WallTime now);

}  // namespace nats
