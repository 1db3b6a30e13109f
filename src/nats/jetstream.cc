// SPDX-License-Identifier: Apache-2.0
#include "nats/jetstream.h"

#include "base/text.h"
#include "nats/json_fields.h"

namespace nats {

using base::Json;

template <class V, Is<RaftPeer> T>
void describe_fields(V& v, T& x) {
  v.always("name", x.name);
  v.always("current", x.current);
  v.omit_empty("offline", x.offline);
  v.always("active", x.active);
  v.omit_empty("lag", x.lag);
  v.always("peer", x.peer);
  v.omit_empty("pending", x.pending);
}

template <class V, Is<RaftGroup> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("name", x.name);
  v.omit_empty("raft_group", x.raft_group);
  v.omit_empty("leader", x.leader);
  v.omit_empty("replicas", x.replicas);
  v.always("desired", x.desired);
}

template <class V, Is<MetaCluster> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("name", x.name);
  v.omit_empty("leader", x.leader);
  v.omit_empty("peer", x.peer);
  v.omit_empty("replicas", x.replicas);
  v.always("cluster_size", x.cluster_size);
  v.always("pending", x.pending);
}

template <class V, Is<SequencePair> T>
void describe_fields(V& v, T& x) {
  v.always("consumer_seq", x.consumer_seq);
  v.always("stream_seq", x.stream_seq);
}

template <class V, Is<ConsumerSettings> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("durable_name", x.durable_name);
  v.omit_empty("ack_policy", x.ack_policy);
  v.always("num_replicas", x.num_replicas);
  v.omit_empty("max_deliver", x.max_deliver);
  v.omit_empty("mem_storage", x.mem_storage);
  v.omit_empty("filter_subject", x.filter_subject);
  v.omit_empty("filter_subjects", x.filter_subjects);
  v.omit_empty("inactive_threshold", x.inactive_threshold);
  v.omit_empty("metadata", x.metadata);
  v.omit_empty("max_ack_pending", x.max_ack_pending);
  v.omit_empty("deliver_subject", x.deliver_subject);
  v.reported(x.reported);
}

template <class V, Is<ConsumerDetail> T>
void describe_fields(V& v, T& x) {
  v.always("stream_name", x.stream_name);
  v.always("name", x.name);
  v.omit_empty("created", x.created);
  v.always("config", x.config);
  v.always("delivered", x.delivered);
  v.always("ack_floor", x.ack_floor);
  v.always("num_ack_pending", x.num_ack_pending);
  v.always("num_redelivered", x.num_redelivered);
  v.always("num_waiting", x.num_waiting);
  v.always("num_pending", x.num_pending);
  v.always("cluster", x.cluster);
  v.omit_empty("push_bound", x.push_bound);
  v.omit_empty("paused", x.paused);
}

template <class V, Is<SourceInfo> T>
void describe_fields(V& v, T& x) {
  v.always("name", x.name);
  v.always("lag", x.lag);
  v.always("active", x.active);
  v.omit_empty("external", x.external);
  v.omit_empty("filter_subject", x.filter_subject);
  v.omit_empty("error", x.error);
}

template <class V, Is<StreamSettings> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("subjects", x.subjects);
  v.always("retention", x.retention);
  v.always("max_msgs", x.max_msgs);
  v.always("max_bytes", x.max_bytes);
  v.always("max_age", x.max_age);
  v.always("max_msgs_per_subject", x.max_msgs_per_subject);
  v.omit_empty("discard", x.discard);
  v.omit_empty("discard_new_per_subject", x.discard_new_per_subject);
  v.always("storage", x.storage);
  v.always("num_replicas", x.num_replicas);
  v.omit_empty("mirror", x.mirror);
  v.omit_empty("placement", x.placement);
  v.omit_empty("compression", x.compression);
  v.omit_empty("first_seq", x.first_seq);
  v.omit_empty("subject_transform", x.subject_transform);
  v.omit_empty("consumer_limits", x.consumer_limits);
  v.omit_empty("metadata", x.metadata);
  v.always("allow_rollup_hdrs", x.allow_rollup_hdrs);
  v.omit_empty("allow_msg_ttl", x.allow_msg_ttl);
  v.omit_empty("deny_delete", x.deny_delete);
  v.omit_empty("deny_purge", x.deny_purge);
  v.omit_empty("allow_msg_schedules", x.allow_msg_schedules);
  v.omit_empty("allow_direct", x.allow_direct);
  v.omit_empty("duplicate_window", x.duplicate_window);
  v.reported(x.reported);
}

template <class V, Is<StreamState> T>
void describe_fields(V& v, T& x) {
  v.always("messages", x.messages);
  v.always("bytes", x.bytes);
  v.always("first_seq", x.first_seq);
  v.always("last_seq", x.last_seq);
  v.omit_empty("num_subjects", x.num_subjects);
  v.always("consumer_count", x.consumer_count);
  v.omit_empty("first_ts", x.first_ts);
  v.omit_empty("last_ts", x.last_ts);
}

template <class V, Is<StreamDetail> T>
void describe_fields(V& v, T& x) {
  v.always("name", x.name);
  v.omit_empty("created", x.created);
  v.always("cluster", x.cluster);
  v.always("config", x.config);
  v.always("state", x.state);
  v.always("mirror", x.mirror);
  v.omit_empty("sources", x.sources);
  v.omit_empty("consumer_detail", x.consumer_detail);
}

template <class V, Is<AccountDetail> T>
void describe_fields(V& v, T& x) {
  v.always("name", x.name);
  v.always("id", x.id);
  v.always("memory", x.memory);
  v.always("storage", x.storage);
  v.always("reserved_memory", x.reserved_memory);
  v.always("reserved_storage", x.reserved_storage);
  v.omit_empty("stream_detail", x.stream_detail);
}

template <class V, Is<JetStreamApi> T>
void describe_fields(V& v, T& x) {
  v.always("level", x.level);
  v.always("total", x.total);
  v.always("errors", x.errors);
}

template <class V, Is<JetStreamConfig> T>
void describe_fields(V& v, T& x) {
  v.omit_empty("domain", x.domain);
  v.omit_empty("max_memory", x.max_memory);
  v.omit_empty("max_storage", x.max_storage);
  v.omit_empty("store_dir", x.store_dir);
  v.omit_empty("unique_tag", x.unique_tag);
}

template <class V, Is<Jsz> T>
void describe_fields(V& v, T& x) {
  v.always("server_id", x.server_id);
  v.always("now", x.now);
  v.omit_empty("disabled", x.disabled);
  v.always("memory", x.memory);
  v.always("storage", x.storage);
  v.always("config", x.config);
  v.always("api", x.api);
  v.always("accounts", x.accounts);
  v.always("streams", x.streams);
  v.always("consumers", x.consumers);
  v.always("messages", x.messages);
  v.always("bytes", x.bytes);
  v.always("meta_cluster", x.meta_cluster);
  v.omit_empty("account_details", x.account_details);
}

Json Jsz::to_json() const {
  FieldWriter writer;
  describe_fields(writer, *this);
  return writer.take();
}

base::Result<Jsz> Jsz::from_json(const Json& json) {
  if (json.find("server_id") == nullptr) {
    return base::Error(base::ErrorCode::protocol,
                       "/jsz: the response is not from a NATS server: missing field 'server_id'");
  }
  Jsz result;
  FieldReader reader(json);
  describe_fields(reader, result);
  return result;
}

int required_level(const Json& metadata) {
  // Metadata values are strings.
  const auto level = base::parse_int(metadata["_nats.req.level"].text());
  return level ? static_cast<int>(*level) : 0;
}

int replicas_of(const ConsumerSettings& consumer, const StreamSettings& stream) {
  if (consumer.num_replicas > 0 && consumer.num_replicas <= stream.num_replicas)
    return consumer.num_replicas;
  const bool is_legacy_ephemeral =
      consumer.durable_name.empty() && consumer.num_replicas == 0 && stream.retention == "limits";
  return is_legacy_ephemeral ? 1 : stream.num_replicas;
}

bool is_internal(const StreamDetail& stream) {
  return stream.name.starts_with("$MQTT_");
}

bool removes_oldest_only(const StreamSettings& stream) {
  return stream.retention == "limits" && stream.max_msgs_per_subject <= 0 &&
         !stream.allow_rollup_hdrs && !stream.allow_msg_ttl;
}

bool rejects_when_full(const StreamSettings& stream) {
  return stream.retention == "limits" && stream.discard == "new" &&
         (stream.max_msgs > 0 || stream.max_bytes > 0);
}

bool has_no_limits(const StreamSettings& stream) {
  return removes_oldest_only(stream) && stream.max_msgs <= 0 && stream.max_bytes <= 0 &&
         stream.max_age <= base::nanoseconds{};
}

bool was_written_recently(const StreamDetail& stream, base::WallTime now) {
  const auto last = base::parse_time(stream.state.last_ts);
  return stream.state.last_seq > 0 && (!last || now - *last < std::chrono::hours(1));
}

}  // namespace nats
