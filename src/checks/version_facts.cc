// SPDX-License-Identifier: Apache-2.0
#include "checks/version_facts.h"

#include "cluster/raft_groups.h"
#include "cluster/snapshot_summary.h"

#include <algorithm>
#include <set>

namespace checks {

namespace {

using rules::AssetFacts;

// Returns whether at least 90% of the limit is used.
bool is_near_limit(std::uint64_t used, std::int64_t limit) {
  return limit > 0 && used >= static_cast<std::uint64_t>(limit - limit / 10);
}

// The state of a stream, combined from all of its replicas. A replica may lag, and a server reports
// only the consumers that it hosts.
class CombinedState {
 public:
  void add(const nats::StreamDetail& replica, bool has_publishers) {
    const auto& config = replica.config;
    const auto& state = replica.state;
    const bool rejects = nats::rejects_when_full(config);
    const auto next_size = state.bytes / std::max<std::uint64_t>(state.messages, 1);
    const std::pair<const char*, bool> derived[] = {
        {"near_max_msgs", rejects && is_near_limit(state.messages + 1, config.max_msgs)},
        {"near_max_bytes", rejects && is_near_limit(state.bytes + next_size, config.max_bytes)},
        {"has_initial_message", config.first_seq > 0 && state.first_seq <= config.first_seq},
        {"has_messages", state.messages > 0},
        {"publishers", has_publishers},
    };
    for (const auto& [key, holds] : derived) {
      if (holds) true_keys_.insert(key);
    }

    is_unused_ = is_unused_ && state.last_seq == 0;
    max_consumer_count_ = std::max(max_consumer_count_, state.consumer_count);
    for (const auto& consumer : replica.consumer_detail)
      consumers_.insert(consumer.name);
  }

  void add_keys_to(base::Json& settings) const {
    for (const auto& key : true_keys_)
      settings.set(key, true);
    if (is_unused_) settings.set("is_unused", true);
    settings.set("consumer_count", std::max<std::uint64_t>(max_consumer_count_, consumers_.size()));
  }

 private:
  std::set<std::string> true_keys_;  // true for at least one replica
  std::set<std::string> consumers_;
  std::uint64_t max_consumer_count_ = 0;
  bool is_unused_ = true;
};

AssetFacts make_consumer_facts(const std::string& name,
                               const nats::StreamSettings& stream,
                               const nats::ConsumerDetail& consumer) {
  AssetFacts asset{.name = name + "/" + consumer.name,
                   .level = nats::required_level(consumer.config.metadata),
                   .settings = consumer.config.reported,
                   .stream = name};
  const auto replicas = consumer.config.num_replicas;
  if (replicas != 0 && replicas != stream.num_replicas)
    asset.settings.set("other_replica_count", true);
  return asset;
}

// Collects each stream and consumer once, regardless of the number of servers that report it.
class Assets {
 public:
  explicit Assets(bool has_clients) : has_clients_(has_clients) {}

  // `prefix` distinguishes streams with the same name in different JetStream domains.
  void add(const nats::Jsz& jsz, const std::string& prefix) {
    for (const auto& account : jsz.account_details) {
      for (const auto& stream : account.stream_detail) {
        if (nats::is_internal(stream)) {
          add_internal(prefix + account.name, stream);
          continue;
        }
        AssetFacts asset{.name = prefix + account.name + "/" + stream.name,
                         .level = nats::required_level(stream.config.metadata),
                         .settings = stream.config.reported};
        states_[asset.name].add(stream,
                                has_clients_ && nats::was_written_recently(stream, jsz.now));
        for (const auto& consumer : stream.consumer_detail)
          add_asset(make_consumer_facts(asset.name, stream.config, consumer));
        add_asset(std::move(asset));
      }
    }
  }

  std::vector<AssetFacts> take() {
    for (const auto& [name, state] : states_)
      state.add_keys_to(by_name_.at(name).settings);

    const auto by_origin = sources_by_origin();
    std::vector<AssetFacts> list;
    for (auto& [name, asset] : by_name_) {
      const auto in_any_account = name.substr(name.rfind('/'));
      auto sources = base::Json::array();
      for (const auto& origin : {name, in_any_account}) {
        for (auto [at, end] = by_origin.equal_range(origin); at != end; ++at)
          sources.push(at->second);
      }
      if (asset.stream.empty() && !sources.items().empty())
        asset.settings.set("sourced_by", std::move(sources));
      list.push_back(std::move(asset));
    }
    return list;
  }

 private:
  // Keyed by "ACCOUNT/STREAM", or by "/STREAM" for an external source, which names no account.
  std::multimap<std::string, base::Json> sources_by_origin() const {
    std::multimap<std::string, base::Json> by_origin;
    for (const auto& [name, asset] : by_name_) {
      auto sources = asset.settings["sources"].items();
      if (asset.settings.find("mirror")) sources.push_back(asset.settings["mirror"]);
      for (const auto& source : sources) {
        const auto account = source.find("external") ? "" : name.substr(0, name.rfind('/'));
        by_origin.emplace(account + "/" + source["name"].text(), source);
      }
    }
    return by_origin;
  }

  // Records only retained MQTT messages. Internal streams enable features clients may not use.
  void add_internal(const std::string& account, const nats::StreamDetail& stream) {
    if (stream.name == "$MQTT_rmsgs" && stream.state.last_seq > 0)
      add_asset({.name = account + "/" + stream.name,
                 .settings = base::Json::object({{"mqtt_retained", true}})});
  }

  void add_asset(AssetFacts asset) {
    auto& entry = by_name_[asset.name];
    entry = std::move(asset);
  }

  bool has_clients_;
  std::map<std::string, AssetFacts> by_name_;
  std::map<std::string, CombinedState> states_;  // by stream name
};

// Assumes that leaf nodes and excluded servers have clients, since natsctl cannot see them.
bool may_have_clients(const plan::Plan& plan, const cluster::Snapshot& now) {
  return !plan.excluded_servers.empty() || std::ranges::any_of(now.nodes, [](const auto& node) {
    const auto& varz = node.second.varz;
    return cluster::client_count(node.second) > 0 || (varz && varz->leafnodes > 0);
  });
}

// Returns "DOMAIN/" if the servers are in more than one JetStream domain.
std::string domain_prefix(const cluster::Snapshot& now, const cluster::Sample& sample) {
  const auto domain = cluster::domain_of(sample);
  const auto is_in_other_domain = [&](const auto& node) {
    return cluster::has_jetstream(node.second) && cluster::domain_of(node.second) != domain;
  };
  return !domain.empty() && std::ranges::any_of(now.nodes, is_in_other_domain) ? domain + "/" : "";
}

rules::ServerFacts make_server_facts(const plan::Node& node,
                                     const cluster::Sample* sample,
                                     const config::ServerConfigs& configs) {
  rules::ServerFacts server{.name = node.name};
  if (const auto at = configs.find(node.name); at != configs.end() && at->second)
    server.config = at->second->tree();
  if (!sample || !sample->varz) return server;
  const auto& varz = *sample->varz;
  server.cluster = varz.cluster.name;
  server.version = varz.version;
  server.jetstream = cluster::has_jetstream(*sample);
  server.is_clustered =
      cluster::is_clustered(*sample) || (sample->jetstream && sample->jetstream->jsz.meta_cluster);
  server.has_leaf_nodes = varz.leafnodes > 0;
  server.pool_size = varz.cluster.pool_size;
  return server;
}

}  // namespace

rules::Facts version_facts(const plan::Plan& plan,
                           const cluster::Snapshot& now,
                           const config::ServerConfigs& configs) {
  rules::Facts facts{.target = plan.release.version};
  if (plan.policy.on_failure == plan::OnFailure::rollback)
    facts.rollback = rules::Rollback::on_failure;
  Assets assets(may_have_clients(plan, now));
  bool all_known = true;
  for (const auto& node : plan.nodes) {
    const auto* sample = now.find(node.name);
    facts.servers.push_back(make_server_facts(node, sample, configs));
    if (facts.servers.back().jetstream == false) continue;
    const auto* jsz = sample && sample->jetstream ? &sample->jetstream->jsz : nullptr;
    all_known = all_known && jsz && !jsz->disabled;
    if (jsz) assets.add(*jsz, domain_prefix(now, *sample));
  }
  (all_known ? facts.assets.emplace() : facts.seen_assets) = assets.take();
  return facts;
}

}  // namespace checks
