// SPDX-License-Identifier: Apache-2.0
#include "run/baseline.h"

#include "base/excess.h"

#include <algorithm>
#include <set>

namespace run {

namespace {

using base::Json;

Json to_json(base::WallTime time) {
  return std::int64_t{time.time_since_epoch().count()};
}

base::WallTime time_from_json(const Json& json) {
  return base::WallTime(base::nanoseconds(json.integer()));
}

Json to_json(const cluster::JetStreamBaseline& jetstream) {
  Json::Object streams;  // Json::set() would search for each key
  for (const auto& [name, stream] : jetstream.streams)
    streams.emplace_back(name,
                         Json::Array{stream.messages,
                                     stream.first_seq,
                                     stream.last_seq,
                                     to_json(stream.last_time),
                                     stream.delivered,
                                     to_json(stream.created),
                                     static_cast<int>(stream.storage),
                                     stream.standalone,
                                     stream.bytes,
                                     to_json(stream.first_time),
                                     stream.has_expiring_consumer,
                                     stream.may_have_dead_letters,
                                     stream.removed,
                                     stream.is_in_doubt,
                                     stream.leader});

  Json::Object consumers;
  for (const auto& [name, consumer] : jetstream.consumers)
    consumers.emplace_back(name,
                           Json::Array{consumer.ack_floor,
                                       consumer.acknowledged,
                                       to_json(consumer.created),
                                       static_cast<int>(consumer.storage),
                                       consumer.expires});

  auto peers = Json::object();
  for (const auto& [id, name] : jetstream.peers)
    peers.set(id, name);
  const std::vector<std::string> followed(jetstream.followed.begin(), jetstream.followed.end());

  auto json = Json::object({{"taken", to_json(jetstream.taken)}, {"peers", std::move(peers)}});
  if (!jetstream.accounts.empty())
    json.set("accounts", Json(Json::Object(jetstream.accounts.begin(), jetstream.accounts.end())));
  json.set("streams", Json(std::move(streams)));
  json.set("consumers", Json(std::move(consumers)));
  if (!followed.empty()) json.set("followed", Json(followed));
  auto requests = Json::object();
  for (const auto& [id, count] : jetstream.requests)
    requests.set(id, count);
  if (!jetstream.requests.empty()) json.set("requests", std::move(requests));
  if (jetstream.has_clients) json.set("has_clients", true);
  return json;
}

// Returns null if the list is too short.
Json item_or_null(const Json& list, std::size_t index) {
  return index < list.items().size() ? list.items()[index] : Json();
}

Json to_json(const cluster::NodeBaseline& baseline) {
  auto json = Json::object({{"server_id", baseline.server_id},
                            {"version", baseline.version},
                            {"system_account", baseline.system_account},
                            {"clients", baseline.clients},
                            {"server_pid", baseline.server_pid},
                            {"up", std::int64_t{baseline.up.count()}},
                            {"config_loaded", to_json(baseline.config_loaded)},
                            {"has_jetstream", baseline.has_jetstream}});

  const auto set_names = [&](const char* key, const std::set<std::string>& names) {
    if (!names.empty()) json.set(key, Json(std::vector(names.begin(), names.end())));
  };
  set_names("gateways", baseline.gateways);
  set_names("accepted_applications", baseline.accepted_applications);
  set_names("rejected_instances", baseline.rejected_instances);
  if (baseline.is_leaf_of_member) json.set("is_leaf_of_member", true);
  if (baseline.jetstream) json.set("jetstream", to_json(*baseline.jetstream));
  if (baseline.at_stop) json.set("at_stop", to_json(*baseline.at_stop));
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
                                 .rejected_instances = names("rejected_instances"),
                                 .config_loaded = time_from_json(json["config_loaded"])};

  if (const auto* jetstream = json.find("jetstream"); jetstream != nullptr)
    baseline.jetstream = jetstream_from_json(*jetstream);
  if (const auto* at_stop = json.find("at_stop"); at_stop != nullptr)
    baseline.at_stop = jetstream_from_json(*at_stop);
  return baseline;
}

}  // namespace

Json to_record_json(const cluster::JetStreamBaseline& at_stop,
                    const std::string& node,
                    std::size_t used_bytes) {
  constexpr std::size_t kMaxRecordBytes = 190'000;  // see platform::StoredRecord
  constexpr std::size_t kMaxBytes = 100'000;        // each step writes the record to each server
  const auto limit = std::min<std::size_t>(kMaxBytes, base::excess(kMaxRecordBytes, used_bytes));
  const auto size_of = [](const auto& part) { return to_json(part).dump().size(); };
  const auto empty_size = size_of(cluster::JetStreamBaseline());

  cluster::JetStreamBaseline kept{
      .taken = at_stop.taken, .requests = at_stop.requests, .has_clients = at_stop.has_clients};
  auto bytes = size_of(kept);
  for (const bool is_only_copy : {true, false}) {
    for (const auto& [key, stream] : at_stop.streams) {
      if (is_only_copy != (stream.storage == cluster::Storage::one_disk && stream.leader == node))
        continue;
      cluster::JetStreamBaseline part{.streams = {{key, stream}}};
      for (auto at = at_stop.consumers.lower_bound(key + "/");
           at != at_stop.consumers.end() && at->first.starts_with(key + "/");
           ++at)
        part.consumers.insert(*at);
      const auto added = [&] { return size_of(part) - empty_size + 2; };  // with two commas
      if (bytes + added() > limit) part.consumers.clear();
      bytes += added();
      if (bytes > limit) return to_json(kept);
      kept.streams.merge(part.streams);
      kept.consumers.merge(part.consumers);
    }
  }
  return to_json(kept);
}

cluster::JetStreamBaseline jetstream_from_json(const Json& json) {
  cluster::JetStreamBaseline jetstream{.taken = time_from_json(json["taken"])};
  for (const auto& [id, name] : json["peers"].fields())
    jetstream.peers[id] = name.text();
  for (const auto& [id, name] : json["accounts"].fields())
    jetstream.accounts[id] = name.text();
  for (const auto& [name, list] : json["streams"].fields()) {
    jetstream.streams[name] = {
        .messages = item_or_null(list, 0).unsigned_integer(),
        .first_seq = item_or_null(list, 1).unsigned_integer(),
        .last_seq = item_or_null(list, 2).unsigned_integer(),
        .last_time = time_from_json(item_or_null(list, 3)),
        .delivered = item_or_null(list, 4).unsigned_integer(),
        .created = time_from_json(item_or_null(list, 5)),
        .storage = static_cast<cluster::Storage>(item_or_null(list, 6).integer()),
        .standalone = item_or_null(list, 7).text(),
        .bytes = item_or_null(list, 8).unsigned_integer(),
        .first_time = time_from_json(item_or_null(list, 9)),
        .has_expiring_consumer = item_or_null(list, 10).boolean(),
        .may_have_dead_letters = item_or_null(list, 11).boolean(),
        .removed = item_or_null(list, 12).unsigned_integer(),
        .is_in_doubt = item_or_null(list, 13).boolean(),
        .leader = item_or_null(list, 14).text()};
  }

  for (const auto& [name, list] : json["consumers"].fields()) {
    jetstream.consumers[name] = {
        .ack_floor = item_or_null(list, 0).unsigned_integer(),
        .acknowledged = item_or_null(list, 1).unsigned_integer(),
        .created = time_from_json(item_or_null(list, 2)),
        .storage = static_cast<cluster::Storage>(item_or_null(list, 3).integer()),
        .expires = item_or_null(list, 4).boolean()};
  }

  for (const auto& source : json["followed"].texts())
    jetstream.followed.insert(source);
  for (const auto& [id, count] : json["requests"].fields())
    jetstream.requests[id] = count.unsigned_integer();
  jetstream.has_clients = json["has_clients"].boolean();
  return jetstream;
}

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

}  // namespace run
