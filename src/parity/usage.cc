// SPDX-License-Identifier: Apache-2.0
#include "parity/usage.h"

#include "cluster/raft_groups.h"

#include <algorithm>
#include <map>

namespace parity {

namespace {

using base::Json;

constexpr std::size_t kMaxKinds = 32;
// With less, the test's own messages would not fit. nats-server warns of more.
// Source: server/const.go, MAX_PAYLOAD_MAX_SIZE.
constexpr std::int64_t kMinTestedPayload = 256 * 1024;
constexpr std::int64_t kMaxTestedPayload = 8 * 1024 * 1024;
constexpr std::int64_t kLongTime = base::nanoseconds(std::chrono::minutes(10)).count();

// Copies the `settings`. Each of the `limits` that `config` sets gets the given value instead, which the
// test does not reach.
Json kind_of(const Json& config, std::initializer_list<const char*> settings, const Json& limits) {
  auto kind = Json::object();
  for (const auto* key : settings) {
    if (const auto* value = config.find(key)) kind.set(key, *value);
  }
  for (const auto& [key, value] : limits.fields()) {
    if (config[key].integer() > 0) kind.set(key, value);
  }
  return kind;
}

Json stream_kind(const nats::StreamSettings& stream) {
  auto kind = kind_of(stream.reported,
                      {"retention",
                       "storage",
                       "discard",
                       "discard_new_per_subject",
                       "compression",
                       "persist_mode",
                       "deny_delete",
                       "deny_purge",
                       "allow_rollup_hdrs",
                       "allow_direct",
                       "allow_msg_ttl",
                       "allow_msg_counter",
                       "allow_msg_schedules",
                       "allow_atomic",
                       "allow_batched"},
                      Json::object({{"max_msgs", 1000},
                                    {"max_bytes", 1024 * 1024},
                                    {"max_msgs_per_subject", 100},
                                    {"max_msg_size", 65536},
                                    {"max_age", kLongTime}}));
  kind.set("num_replicas", std::clamp(stream.num_replicas, 1, 2));
  return kind;
}

// The subjects are placeholders, which only say that the consumer has one.
Json consumer_kind(const nats::ConsumerSettings& consumer) {
  auto kind = kind_of(consumer.reported,
                      {"ack_policy", "headers_only", "mem_storage", "flow_control"},
                      Json::object({{"max_deliver", 5}, {"idle_heartbeat", kLongTime}}));
  if (!consumer.durable_name.empty()) kind.set("durable_name", "C");
  if (consumer.num_replicas == 1) kind.set("num_replicas", 1);
  if (!consumer.deliver_subject.empty()) kind.set("deliver_subject", "push");
  if (consumer.reported.find("deliver_group")) kind.set("deliver_group", "workers");
  if (!consumer.filter_subject.empty() || !consumer.filter_subjects.empty())
    kind.set("filter_subject", "filter");
  return kind;
}

std::vector<StreamKind> find_kinds(const cluster::Snapshot& now) {
  std::map<std::string, std::pair<int, StreamKind>> counted;
  const auto count = [&](StreamKind kind) {
    auto& entry = counted[kind.stream.dump() + kind.consumer.dump()];
    entry = {entry.first + 1, std::move(kind)};
  };
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto& replica = group.replicas.front();
    if (nats::is_internal(*replica.stream)) continue;
    const auto* consumer = replica.consumer;
    // Only a mirror or a source can use a consumer with this policy.
    if (consumer != nullptr && consumer->config.ack_policy == "flow_control") continue;
    if (consumer == nullptr && !replica.stream->consumer_detail.empty()) continue;
    count({stream_kind(replica.stream->config),
           consumer != nullptr
               ? consumer_kind(consumer->config)
               : Json::object({{"ack_policy", "explicit"}, {"durable_name", "C"}})});
  }

  std::multimap<int, StreamKind, std::greater<>> ranked;
  for (auto& [text, entry] : counted)
    ranked.insert(std::move(entry));
  std::vector<StreamKind> kinds;
  for (auto& [uses, kind] : ranked) {
    if (kinds.size() < kMaxKinds) kinds.push_back(std::move(kind));
  }
  return kinds;
}

}  // namespace

Usage find_usage(const cluster::Snapshot& now) {
  Usage usage;
  std::int64_t max_payload = 0;
  for (const auto& [name, sample] : now.nodes) {
    if (!sample.varz) continue;
    usage.is_clustered |= cluster::is_clustered(sample);
    usage.has_jetstream |= cluster::has_jetstream(sample);
    usage.has_websocket |= sample.varz->websocket["port"].integer() != 0;
    usage.has_mqtt |= sample.varz->mqtt["port"].integer() != 0;
    max_payload = std::max(max_payload, sample.varz->max_payload);
  }
  usage.has_mqtt &= usage.has_jetstream;
  if (max_payload > 0) {
    usage.max_payload =
        static_cast<std::size_t>(std::clamp(max_payload, kMinTestedPayload, kMaxTestedPayload));
  }
  usage.kinds = find_kinds(now);
  return usage;
}

}  // namespace parity
