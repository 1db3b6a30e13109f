// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/client_library.h"
#include "cluster/raft_groups.h"
#include "cluster/replication.h"
#include "cluster/temp_node_access.h"
#include "platform/platform.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace cluster {

namespace {

constexpr std::size_t kMaxListedClients = 5;  // enough to identify the application

plan::NodeView make_node_view(const Sample* sample) {
  plan::NodeView view;
  if (!sample || !sample->varz) {
    view.unreachable_reason = sample ? sample->error : "no sample yet";
    return view;
  }

  const auto& varz = *sample->varz;
  view.reachable = true;
  view.server_id = varz.server_id;
  view.version = varz.version;
  view.server_name = varz.server_name;
  view.cluster = varz.cluster.name;
  view.clients = client_count(*sample);
  if (view.clients > 0)
    view.failover = sample->clients ? sample->clients->failover : plan::Failover::unknown;
  view.remotes = static_cast<int>(route_peers(*sample).size());
  // A standalone server has no other servers to advertise; its connect_urls are empty too.
  view.advertises = !varz.connect_urls.empty() || view.remotes == 0;
  view.operator_mode = !varz.trusted_operators_claim.empty() || !varz.trusted_operators_jwt.empty();
  view.access_only = is_access_only(*sample);

  view.healthy = sample->healthz && sample->healthz->ok();
  view.jetstream = has_jetstream(*sample);
  view.meta_leader = led_meta_group(*sample) != nullptr;
  if (sample->jetstream) {
    const auto& jsz = sample->jetstream->jsz;
    view.groups = jsz.streams + jsz.consumers;
    view.streams = jsz.streams;
    view.stored = jsz.bytes;
    for (const auto& account : jsz.account_details) {
      for (const auto& stream : account.stream_detail)
        view.subjects += stream.state.num_subjects;
    }
  }
  return view;
}

// Estimates measured in the test labs. A Pod must be scheduled and then pass its probes.
base::nanoseconds restart_time(const plan::Node& node) {
  using namespace std::chrono_literals;
  const auto traits = platform::traits_of(node.executor);
  if (traits.has_ephemeral_address) return 10s;
  return (traits.uses_images ? 3s : 0s) + (traits.is_supervised ? 1s : 0s) +
         (traits.is_behind_ssh ? 1s : 0s);
}

// A Pod waits for the scheduler, its image and its volume, and an operator's command can do anything.
std::optional<base::nanoseconds> downtime(const plan::Node& node) {
  using namespace std::chrono_literals;
  const auto traits = platform::traits_of(node.executor);
  if (traits.has_ephemeral_address || traits.has_custom_start) return std::nullopt;
  return traits.uses_images ? 2s : 0s;
}

void add_stream_sizes(plan::ClusterView& view, const plan::Plan& plan, const Snapshot& snapshot) {
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!sample.jetstream) continue;
    for (const auto& account : sample.jetstream->jsz.account_details) {
      for (const auto& stream : account.stream_detail) {
        const auto bytes = stream.state.bytes;
        view.stream_bytes += bytes / static_cast<unsigned>(std::max(stream.config.num_replicas, 1));
        if (!plan::matches_asset(plan.policy.jetstream.verify_content, account.name, stream.name))
          continue;
        ++view.verified_replicas;
        view.verified_messages += static_cast<std::int64_t>(stream.state.messages);
        view.verified_bytes += bytes;
      }
    }
  }
}

}  // namespace

const nats::MetaCluster* led_meta_group(const Sample& sample) {
  if (!sample.varz || !sample.jetstream) return nullptr;
  const auto& meta = sample.jetstream->jsz.meta_cluster;
  return meta && !meta->leader.empty() && meta->leader == sample.varz->server_name ? &*meta
                                                                                   : nullptr;
}

bool has_jetstream(const Sample& sample) {
  return sample.varz && !sample.varz->jetstream.fields().empty();
}

// /varz of 2.9 reports the JetStream settings as of its first request, which may have been before
// JetStream started.
std::string domain_of(const Sample& sample) {
  const auto* data = sample.jetstream.get();
  if (data && !data->jsz.disabled && !data->jsz.config.domain.empty())
    return data->jsz.config.domain;
  return sample.varz ? sample.varz->jetstream["config"]["domain"].text() : std::string();
}

bool is_clustered(const Sample& sample) {
  return sample.varz && sample.varz->cluster.cluster_port > 0;
}

bool has_gateways(const Sample& sample) {
  return sample.varz && !sample.varz->gateway.fields().empty();
}

bool has_leafs(const Sample& sample) {
  return sample.varz && !sample.varz->leaf.fields().empty();
}

plan::ClusterView observe(const plan::Plan& plan, const Snapshot& snapshot) {
  plan::ClusterView view;
  view.replication = total_of(replication_candidates(plan, snapshot));
  add_stream_sizes(view, plan, snapshot);
  for (const auto& node : plan.nodes) {
    auto& seen = view.nodes[node.name] = make_node_view(snapshot.find(node.name));
    seen.restart_time = restart_time(node);
    seen.downtime = downtime(node);
    seen.has_template = platform::uses_pod_template(node);
  }
  for (const auto& node : plan.excluded_nodes)
    view.excluded_bytes += make_node_view(snapshot.find(node.name)).stored;
  if (plan.temp_node) {
    const auto* sample = snapshot.find(plan.temp_node->node.name);
    if (sample && sample->varz) view.nodes[plan.temp_node->node.name] = make_node_view(sample);
  }
  return view;
}

std::set<std::string> accepted_applications(const Sample& sample) {
  auto applications = sample.clients ? sample.clients->applications : std::set<std::string>();
  if (sample.auth_results)
    applications.insert(sample.auth_results->accepted.begin(), sample.auth_results->accepted.end());
  if (!sample.leafz) return applications;
  for (const auto& leaf : sample.leafz->leafs) {
    if (!leaf.name.empty()) applications.insert(application_name({.name = leaf.name}));
  }
  return applications;
}

bool is_connected(const Snapshot& snapshot, const std::string& instance) {
  return std::ranges::any_of(snapshot.nodes, [&](const auto& node) {
    return node.second.clients && node.second.clients->instances.contains(instance);
  });
}

NodeBaseline node_baseline(const std::string& node, const Snapshot& snapshot) {
  const auto* sample = snapshot.find(node);
  const auto view = make_node_view(sample);
  NodeBaseline baseline{
      .server_id = view.server_id, .version = view.version, .clients = view.clients};
  if (!sample || !sample->varz) return baseline;

  baseline.system_account = sample->varz->system_account;
  baseline.config_loaded = sample->varz->config_load_time;
  baseline.up = sample->varz->now - sample->varz->start;

  baseline.accepted_applications = accepted_applications(*sample);
  if (sample->auth_results) {
    for (const auto& [instance, application] : sample->auth_results->rejected) {
      if (!is_connected(snapshot, instance)) baseline.rejected_instances.insert(instance);
    }
  }

  baseline.is_leaf_of_member =
      sample->leafz && std::ranges::any_of(sample->leafz->leafs, [&](const auto& leaf) {
        return leaf.is_spoke.value_or(false) && snapshot.find(leaf.name) != nullptr;
      });
  baseline.has_jetstream = has_jetstream(*sample);
  if (sample->gatewayz) {
    for (const auto& [cluster, server] : sample->gatewayz->outbound)
      baseline.gateways.insert(cluster);
  }
  if (baseline.has_jetstream) baseline.jetstream = make_jetstream_baseline(snapshot);
  return baseline;
}

std::string describe_monitoring(const plan::Node& node) {
  return node.monitor ? node.monitor_url() : "the system account";
}

bool has_other_name(const nats::Varz& varz, const std::string& node) {
  // The name of a server without a configured name is its ID.
  return varz.server_name != node && varz.server_name != varz.server_id;
}

std::string mismatch(const plan::Plan& plan, const plan::Node& node, const nats::Varz& varz) {
  const auto accepts = [&](const char* key) { return plan.policy.accepts_config_change(key); };
  if (has_other_name(varz, node.name) && !accepts("server_name")) {
    return fmt::format("{} responds as server '{}'", describe_monitoring(node), varz.server_name);
  }

  const auto& cluster = plan.cluster_of(node.name);
  // A standalone server reports its own name as its cluster name up to 2.10; later releases report
  // none.
  const bool is_standalone =
      varz.cluster.cluster_port == 0 && plan.nodes_of_cluster(cluster).size() == 1;
  if (!cluster.empty() && varz.cluster.name != cluster && !is_standalone &&
      !accepts("cluster.name")) {
    return fmt::format("cluster name is '{}', expected '{}'", varz.cluster.name, cluster);
  }

  // The ports may differ for a container with a published port, or a Pod behind a Service.
  if (varz.port != node.client.port && !platform::traits_of(node.executor).has_own_network &&
      !accepts("listen")) {
    return fmt::format("the server at {} has client port {}, expected {}",
                       describe_monitoring(node),
                       varz.port,
                       node.client.port);
  }
  return {};
}

Clients summarize_clients(nats::Connz connz) {
  Clients clients{.total = connz.total};
  if (connz.total > 0 && connz.connections.empty()) clients.failover = plan::Failover::unknown;
  for (auto& client : connz.connections) {
    if (is_natsctl_client(client)) {
      ++clients.probe_clients;
      continue;
    }
    if (has_attempted_auth(client)) {
      clients.applications.insert(application_name(client));
      clients.instances.insert(instance_name(client));
      clients.failover = std::max(clients.failover, failover_of(client));
    }
    if (clients.first.size() < kMaxListedClients) clients.first.push_back(std::move(client));
  }
  return clients;
}

int client_count(const Sample& sample) {
  if (sample.clients)
    return static_cast<int>(sample.clients->total - sample.clients->probe_clients);
  return sample.varz ? static_cast<int>(sample.varz->connections.value_or(0)) : 0;
}

int total_clients(const Snapshot& snapshot) {
  int total = 0;
  for (const auto& [node, sample] : snapshot.nodes)
    total += client_count(sample);
  return total;
}

std::string describe_clients(const Sample& sample) {
  const auto total = static_cast<std::size_t>(client_count(sample));
  auto text = base::count_of(total, "client");
  if (!sample.clients || total == 0) return text;
  std::vector<std::string> names;
  for (const auto& client : sample.clients->first) {
    const auto name = client.name.empty() ? client.ip : client.name;
    if (!std::ranges::contains(names, name)) names.push_back(name);
  }
  constexpr std::size_t kMaxNames = 3;
  return names.empty() ? text : text + " from " + base::first_few(names, kMaxNames);
}

std::set<std::string> route_peers(const Sample& sample) {
  std::set<std::string> ids;
  if (!sample.routez) return ids;
  for (const auto& peer : sample.routez->peers)
    ids.insert(peer.remote_id);
  return ids;
}

int expected_pool_size(const nats::Varz& one, const nats::Varz& other) {
  return std::max(1,
                  std::min(one.cluster.pool_size.value_or(1), other.cluster.pool_size.value_or(1)));
}

std::uint64_t newest_route(const Sample& sample) {
  std::uint64_t newest = 0;
  if (!sample.routez) return newest;
  for (const auto& peer : sample.routez->peers)
    newest = std::max(newest, peer.newest);
  return newest;
}

}  // namespace cluster
