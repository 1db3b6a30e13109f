// SPDX-License-Identifier: Apache-2.0
#include "run/baseline.h"

#include <set>

namespace run {

namespace {

using base::Json;

Json to_json(const cluster::JetStreamBaseline& jetstream) {
  auto streams = Json::object();
  for (const auto& [name, stream] : jetstream.streams)
    streams.set(name,
                Json::Array{stream.messages,
                            stream.first_seq,
                            stream.last_seq,
                            stream.first_ts,
                            stream.last_ts,
                            stream.subjects,
                            static_cast<int>(stream.storage)});
  auto consumers = Json::object();
  for (const auto& [name, consumer] : jetstream.consumers)
    consumers.set(name,
                  Json::Array{consumer.delivered,
                              consumer.ack_floor,
                              consumer.served,
                              consumer.is_ephemeral,
                              static_cast<int>(consumer.storage)});
  auto peers = Json::object();
  for (const auto& [id, name] : jetstream.peers)
    peers.set(id, name);
  const std::vector<std::string> silent(jetstream.silent.begin(), jetstream.silent.end());
  auto json = Json::object({{"peers", std::move(peers)}});
  json.set("streams", std::move(streams));
  json.set("consumers", std::move(consumers));
  if (!silent.empty()) json.set("silent", Json(silent));
  return json;
}

std::uint64_t number(const Json& list, std::size_t index) {
  return index < list.items().size() ? list.items()[index].unsigned_integer() : 0;
}

std::string text(const Json& list, std::size_t index) {
  return index < list.items().size() ? list.items()[index].text() : std::string();
}

bool flag(const Json& list, std::size_t index) {
  return index < list.items().size() && list.items()[index].boolean();
}

cluster::JetStreamBaseline jetstream_from_json(const Json& json) {
  cluster::JetStreamBaseline jetstream;
  for (const auto& [id, name] : json["peers"].fields())
    jetstream.peers[id] = name.text();
  for (const auto& [name, list] : json["streams"].fields()) {
    jetstream.streams[name] = {.messages = number(list, 0),
                               .first_seq = number(list, 1),
                               .last_seq = number(list, 2),
                               .first_ts = text(list, 3),
                               .last_ts = text(list, 4),
                               .subjects = number(list, 5),
                               .storage = static_cast<cluster::Storage>(number(list, 6))};
  }
  for (const auto& [name, list] : json["consumers"].fields()) {
    jetstream.consumers[name] = {.delivered = number(list, 0),
                                 .ack_floor = number(list, 1),
                                 .served = flag(list, 2),
                                 .is_ephemeral = flag(list, 3),
                                 .storage = static_cast<cluster::Storage>(number(list, 4))};
  }
  for (const auto& source : json["silent"].texts())
    jetstream.silent.insert(source);
  return jetstream;
}

Json to_json(const cluster::NodeBaseline& baseline) {
  auto json = Json::object({{"server_id", baseline.server_id},
                            {"version", baseline.version},
                            {"system_account", baseline.system_account},
                            {"clients", baseline.clients},
                            {"server_pid", baseline.server_pid},
                            {"up", std::int64_t{baseline.up.count()}},
                            {"has_jetstream", baseline.has_jetstream}});
  const auto set_names = [&](const char* key, const std::set<std::string>& names) {
    if (!names.empty()) json.set(key, Json(std::vector(names.begin(), names.end())));
  };
  set_names("gateways", baseline.gateways);
  set_names("accepted_applications", baseline.accepted_applications);
  set_names("rejected_instances", baseline.rejected_instances);
  if (baseline.is_leaf_of_member) json.set("is_leaf_of_member", true);
  if (baseline.jetstream) json.set("jetstream", to_json(*baseline.jetstream));
  return json;
}

cluster::NodeBaseline node_baseline_from_json(const Json& json) {
  const auto names = [&](const char* key) {
    const auto texts = json[key].texts();
    return std::set(texts.begin(), texts.end());
  };
  cluster::NodeBaseline baseline{.server_id = json["server_id"].text(),
                                 .version = json["version"].text(),
                                 .system_account = json["system_account"].text(),
                                 .clients = static_cast<int>(json["clients"].integer()),
                                 .server_pid = json["server_pid"].unsigned_integer(),
                                 .up = base::nanoseconds(json["up"].integer()),
                                 .has_jetstream = json["has_jetstream"].boolean(),
                                 .gateways = names("gateways"),
                                 .is_leaf_of_member = json["is_leaf_of_member"].boolean(),
                                 .accepted_applications = names("accepted_applications"),
                                 .rejected_instances = names("rejected_instances")};
  if (const auto* jetstream = json.find("jetstream"); jetstream != nullptr)
    baseline.jetstream = jetstream_from_json(*jetstream);
  return baseline;
}

}  // namespace

Json to_json(const cluster::Baseline& baseline) {
  auto json = Json::object();
  for (const auto& [node, node_baseline] : baseline)
    json.set(node, to_json(node_baseline));
  return json;
}

cluster::Baseline baseline_from_json(const Json& json) {
  cluster::Baseline baseline;
  for (const auto& [node, fields] : json.fields())
    baseline[node] = node_baseline_from_json(fields);
  return baseline;
}

cluster::NodeBaseline limit_to_current(cluster::NodeBaseline recorded,
                                       const cluster::NodeBaseline& now) {
  if (!recorded.jetstream || !now.jetstream) return recorded;
  for (auto& [name, consumer] : recorded.jetstream->consumers) {
    const auto current = now.jetstream->consumers.find(name);
    consumer.served &= current != now.jetstream->consumers.end() && current->second.served;
  }
  return recorded;
}

}  // namespace run
