// SPDX-License-Identifier: Apache-2.0
#include "discover/discover.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/temp_node_access.h"
#include "config/server_args.h"
#include "discover/membership.h"
#include "discover/server_address.h"
#include "nats/version.h"
#include "plan/codec.h"
#include "plan/secret_arguments.h"
#include "plan/temp_node.h"
#include "platform/platform.h"
#include "platform/runbook.h"

#include <algorithm>
#include <set>
#include <tuple>

#include <fmt/format.h>

namespace discover {

namespace {

// Length of a generated server name, which has only letters and digits.
constexpr std::size_t kNuidLength = 22;
constexpr int kFirstEphemeralPort = 32768;  // start of Linux' ephemeral port range

bool is_generated_name(const std::string& name) {
  return name.size() == kNuidLength && std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
         });
}

// Sort key that stays stable when a restart changes the ID of an unnamed server.
std::tuple<std::string, std::string, int> plan_sort_key(const DiscoveredServer* server) {
  const auto& varz = server->varz;
  const auto address = client_address(*server);
  return {varz.server_name == varz.server_id ? "" : varz.server_name, address.host, address.port};
}

std::string name_by_position(std::size_t index) {
  return index < 26 ? std::string(1, static_cast<char>('A' + index))
                    : fmt::format("N{}", index + 1);
}

nats::Version version_of(const DiscoveredServer* server) {
  const auto version = nats::Version::parse(server->varz.version);
  return version ? *version : nats::Version();
}

class Discovery {
 public:
  Discovery(const std::vector<DiscoveredServer>& servers, const DiscoveryOptions& options)
      : options_(options), missing_(missing_peers(servers)) {
    std::set<std::string> server_ids;
    for (const auto& server : servers) {
      if (!server_ids.insert(server.varz.server_id).second) continue;
      if (!is_temp_node(server)) {
        servers_.push_back(&server);
      } else if (temp_node_of(server.installation)) {
        running_temp_ = &server;
      } else {
        note_foreign_temp_node(server.varz.server_name, client_address(server).host);
      }
    }
    std::ranges::stable_sort(servers_, {}, plan_sort_key);
    vacant_ = vacant_routes(servers_);
  }

  DiscoveredPlan take() {
    result_.plan.file = options_.file;
    for (const auto* server : servers_)
      add_node(*server);
    if (servers_.empty()) return std::move(result_);
    choose_model();
    name_clusters();
    choose_release();
    if (running_temp_ != nullptr) {
      add_running_temp_node(*running_temp_);
    } else {
      add_temp_node();
    }
    read_policy();
    add_notes();
    return std::move(result_);
  }

 private:
  // A stopped server keeps its position if a route names it, so that its name goes to no other.
  std::size_t position_of(const DiscoveredServer& server) const {
    const auto own = route_address(server);
    const auto comes_first = [&](const plan::Address& route) {
      return route.host.empty() ? route.port < own.port
                                : std::tie(route.host, route.port) < std::tie(own.host, own.port);
    };
    return result_.plan.nodes.size() +
           static_cast<std::size_t>(std::ranges::count_if(vacant_, comes_first));
  }

  void add_node(const DiscoveredServer& server) {
    const auto& varz = server.varz;
    const auto index = result_.plan.nodes.size();
    const auto path = fmt::format("nodes[{}]", index);
    plan::Node node{.name = varz.server_name};
    if (varz.server_name.empty() || varz.server_name == varz.server_id) {
      const auto position = std::max(next_position_, position_of(server));
      next_position_ = position + 1;
      node.name = name_by_position(position);
      if (const auto& spec = server.installation.executor;
          platform::traits_of(spec).uses_images && spec.host.empty())
        node.name = platform::service_name({.executor = spec});
      result_.comments[path] = fmt::format(
          "This server has no configured name, so it reports its ID, which changes with each "
          "start.\n"
          "This plan calls it {}. Set server_name in its config, or -n in its arguments.",
          node.name);
    }

    node.client = client_address(server);
    node.route = route_address(server);
    node.tls_name = server.tls_name;
    node.monitor = server.monitor;
    node.monitor_tls = server.monitor_tls;
    node.monitor_path = server.monitor_path;

    auto line = config::read_command_line(server.installation.command,
                                          server.installation.working_directory);
    node.config = line.config;
    node.args = plan::without_secrets(std::move(line.args));
    node.pid_file = line.pid_file;
    node.executor = server.installation.executor;
    node.executor.dir = state_directory_for(node);
    if (plan::has_redacted_secrets(node.args)) {
      result_.comments[path + ".args"] = fmt::format(
          "{} is a placeholder; natsctl reads the real value from the running server's command "
          "line.",
          plan::kSecret);
    }

    if (server.installation.is_down) {
      result_.down.push_back(node.name);
    } else if (server.is_reported_only) {
      unmonitored_nodes_.push_back(node.name);
      may_have_monitoring_ = may_have_monitoring_ || server.installation.command.empty();
      can_watch_all_ = can_watch_all_ && !server.installation.command.empty() && node.route &&
                       !(server.server_config && server.server_config->is_operator_mode());
    } else if (server.installation.command.empty()) {
      nodes_without_process_.push_back(node.name);
    }
    result_.plan.nodes.push_back(std::move(node));
  }

  // Picks the member that the temporary node copies: the first running one, preferably on the host
  // of an existing temporary node. A replacement prefers the newest version, so that the temporary
  // node can reuse its binary.
  void choose_model() {
    const auto rank = [&](const DiscoveredServer* server) {
      const auto& place = server->installation;
      const bool is_elsewhere = running_temp_ != nullptr &&
                                running_temp_->installation.executor.host != place.executor.host;
      const bool is_outdated =
          !options_.leaving.empty() && std::ranges::any_of(servers_, [&](const auto* other) {
            return version_of(other) > version_of(server);
          });
      return std::tuple(
          server->varz.server_name == options_.leaving, is_elsewhere, place.is_down, is_outdated);
    };
    model_ =
        static_cast<std::size_t>(std::ranges::min_element(servers_, {}, rank) - servers_.begin());
  }

  void note_foreign_temp_node(const std::string& name, const std::string& host) {
    result_.notes.push_back(
        fmt::format("{} at {} claims to be a temporary node, but natsctl has no record of it and "
                    "will not touch it",
                    name,
                    host));
  }

  // Returns the state directory for the node being added. The server name is untrusted and must not
  // escape the directory. The plan parser rejects such names, but the operator may still fix a
  // draft.
  fs::path state_directory_for(const plan::Node& node) const {
    return platform::default_state_directory(node.executor, options_.file.parent_path()) /
           (plan::is_node_name(node.name) ? node.name
                                          : name_by_position(result_.plan.nodes.size()));
  }

  static bool is_clustered(const DiscoveredServer& server) {
    return server.is_reported_only || server.varz.cluster.cluster_port > 0;
  }

  // Names the plan's cluster after that of the first clustered server. Nodes of other clusters get
  // their own cluster name. A server without a cluster is standalone, unless its gateway names one.
  void name_clusters() {
    const auto member = std::find_if(
        servers_.begin(), servers_.end(), [](const auto* server) { return is_clustered(*server); });
    const auto& first = member == servers_.end() ? servers_[model_] : *member;
    const auto gateway_of = [](const auto* server) { return server->varz.gateway["name"].text(); };
    const auto name = gateway_of(first).empty() ? first->varz.cluster.name : gateway_of(first);
    if (!is_generated_name(name)) result_.plan.cluster = name;
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      const auto& own = servers_[i]->varz.cluster;
      auto& node = result_.plan.nodes[i];
      const bool clustered = is_clustered(*servers_[i]);
      const auto gateway = gateway_of(servers_[i]);
      if (!clustered && servers_.size() > 1) node.cluster = gateway.empty() ? node.name : gateway;
      if (clustered && own.name != name && !is_generated_name(own.name)) node.cluster = own.name;
    }
  }

  void choose_release() {
    auto& release = result_.plan.release;
    // Mixed versions mean a half-finished upgrade, whose target is the newest version.
    auto servers = servers_;
    std::ranges::stable_sort(servers, std::greater(), version_of);
    release.version = options_.version.empty() ? servers.front()->varz.version : options_.version;

    const auto uses_images = [](const DiscoveredServer* server) {
      return platform::traits_of(server->installation.executor).uses_images;
    };
    const auto image = std::find_if(servers.begin(), servers.end(), uses_images);
    const auto program = std::find_if_not(servers.begin(), servers.end(), uses_images);
    if (options_.version.empty()) {
      result_.comments["release"] =
          image == servers.end()
              ? "The running version. Change it to the target version. natsctl downloads\nthe "
                "official release unless `binary` is set."
              : "The running version. Change it to the target version and image.";
    }

    has_processes_ = program != servers.end();
    release.binary = options_.binary;
    release.image = options_.image;
    // For an explicit version, the binary and image are derived later; see
    // release/complete_releases.h.
    if (!options_.version.empty()) return;
    if (image != servers.end()) release.image = (*image)->installation.image;
    if (has_processes_ && (*program)->installation.is_binary_trusted &&
        !platform::traits_of((*program)->installation.executor).is_behind_ssh)
      release.binary = (*program)->installation.binary;
  }

  bool is_used_by_plan(int port) const {
    const auto uses_port = [&](const plan::Node& node) {
      return node.client.port == port || node.route.port == port || node.monitor.port == port;
    };
    const auto& plan = result_.plan;
    return std::any_of(plan.nodes.begin(), plan.nodes.end(), uses_port) ||
           (plan.temp_node && uses_port(plan.temp_node->node));
  }

  // Returns whether the port is free on the temporary node's host.
  bool is_free(int port) const {
    if (platform::traits_of(result_.plan.temp_node->node.executor).is_behind_ssh)
      return !servers_[model_]->installation.busy.contains(port);
    return !options_.is_free || options_.is_free(port);
  }

  // Returns an address for the temporary node: the host of the member it copies, and a free port.
  // `bound` is the host of the member's listener, if it is known.
  plan::Address temp_address(const plan::Address& model, const std::string& bound = {}) const {
    const auto& place = servers_[model_]->installation;
    const bool is_containers_own = !place.address.empty() && model.host == place.address;
    auto host = model.host;
    if (is_containers_own && !place.gateway.empty()) {
      host = place.gateway;
    } else if (host != bound) {
      host = peer_reachable_host(host, *servers_[model_]);
    }
    int port = model.port + plan::kTempPortOffset;
    while (port < kFirstEphemeralPort && (is_used_by_plan(port) || !is_free(port)))
      ++port;
    return {host, port};
  }

  // Returns whether a process on the copied member's host can join the containers' cluster without
  // access to their files.
  bool can_join_containers() const {
    const auto& first = *servers_[model_];
    const auto& place = first.installation;
    const bool has_route_on_host =
        platform::traits_of(place.executor).is_behind_ssh &&
        (place.address.empty() || place.published.contains(first.varz.cluster.cluster_port));
    return (place.is_in_local_network || has_route_on_host) && !first.varz.cluster.tls_required &&
           first.varz.gateway["name"].text().empty() && first.varz.trusted_operators_jwt.empty() &&
           servers_.size() > 1;
  }

  void add_temp_node() {
    const auto& model = result_.plan.nodes[model_];
    if (!model.route) return;
    if (platform::traits_of(model.executor).has_ephemeral_address) {
      // `status` has no use for a temporary Pod that does not run, and could not reach it.
      const auto is_temporary = [](const nats::RoutePeer& peer) { return is_temp_node(peer); };
      if (options_.needs_processes || !platform::uses_pod_template(model) ||
          !unmonitored_nodes_.empty() || std::ranges::any_of(missing_, is_temporary))
        plan::place_temp_node(result_.plan);
      return;
    }

    // Otherwise the temporary node runs as a process, which needs a binary.
    const bool has_binary = has_processes_ || !result_.plan.release.binary.empty();
    if (!has_binary && !can_join_containers()) return;

    std::string name = plan::kTempNodeName;
    while (result_.plan.find(name) != nullptr)
      name += "-node";
    auto& temp = result_.plan.temp_node.emplace();
    temp.node.name = name;
    temp.copy_from = model.name;

    // Runs on the host of the member it copies, as a plain process.
    auto& executor = temp.node.executor;
    executor = plan::process_on_host_of(model.executor);
    executor.dir = servers_[model_]->installation.executor.dir;
    temp.node.executor.dir = state_directory_for(temp.node);
    const auto& varz = servers_[model_]->varz;
    temp.node.client = temp_address(model.client, varz.host);
    temp.node.route = temp_address(model.route);
    if (model.monitor) temp.node.monitor = temp_address(model.monitor, varz.http_host);

    result_.comments["temp_node"] =
        "A temporary server that clients can reconnect to during the upgrade.\nIts ports must be "
        "free on its host, and clients must be able to reach it.";
  }

  void add_running_temp_node(const DiscoveredServer& server) {
    const auto& model = result_.plan.nodes[model_];
    auto& temp = result_.plan.temp_node.emplace(*temp_node_of(server.installation));
    temp.copy_from = model.name;
    temp.node.client = client_address(server);
    temp.node.route =
        reachable_address(server.varz.cluster.addr, server.varz.cluster.cluster_port, server);
    temp.node.monitor = server.monitor;
    if (server.monitor || !model.monitor) return;
    const auto& host = model.monitor.is_loopback() ? model.monitor.host : temp.node.client.host;
    temp.node.monitor = temp_address({host, model.monitor.port});
  }

  // Reads lame duck settings from the config files, because monitoring does not report them.
  void read_policy() {
    std::optional<config::LameDuck> longest;
    for (const auto* server : servers_) {
      if (!server->server_config) continue;
      const auto own = server->server_config->lame_duck();
      if (!longest || own.duration > longest->duration) longest = own;
    }
    if (!longest) return;
    result_.plan.policy.drain.duration = longest->duration;
    result_.plan.policy.drain.grace = longest->grace;
  }

  void add_notes() {
    constexpr std::size_t kMaxNames = 5;
    if (!unmonitored_nodes_.empty() && !(can_watch_all_ && result_.plan.temp_node)) {
      const auto names = base::first_few(unmonitored_nodes_, kMaxNames);
      result_.gaps.push_back(fmt::format(
          "{}: {}{}", names, kNoMonitoring, may_have_monitoring_ ? kMayHaveMonitoring : ""));
      result_.comments["nodes"] =
          fmt::format("natsctl cannot monitor {}. To exclude these servers, add {}",
                      names,
                      result_.plan.line_excluding(unmonitored_nodes_));
    }

    if (options_.needs_processes && !nodes_without_process_.empty()) {
      result_.gaps.push_back(fmt::format(
          "{}: server process not found; specify where it runs with --ssh USER@HOST, --compose or "
          "--statefulset, or run natsctl on the same host and as the same user",
          base::first_few(nodes_without_process_, kMaxNames)));
    }

    for (const auto& peer : missing_) {
      if (is_temp_node(peer)) {
        // A temporary Pod has a fixed name, by which the run finds it.
        if (servers_.empty() ||
            !platform::traits_of(servers_.front()->installation.executor).starts_from_template)
          note_foreign_temp_node(plan::kTempNodeName, peer.ip);
        continue;
      }
      result_.gaps.push_back(
          fmt::format("{} at {}: this cluster member was not found; add its host, container or "
                      "monitoring URL to the command",
                      peer.remote_name.value_or(peer.remote_id),
                      peer.ip));
    }
  }

  const DiscoveryOptions& options_;
  const std::vector<nats::RoutePeer> missing_;
  std::vector<const DiscoveredServer*> servers_;  // the members
  std::vector<plan::Address> vacant_;             // see vacant_routes()
  std::size_t next_position_ = 0;                 // the first that no unnamed server has taken
  std::size_t model_ = 0;                         // the member that the temporary node copies
  const DiscoveredServer* running_temp_ = nullptr;
  std::vector<std::string> unmonitored_nodes_;  // nodes known only from other servers
  std::vector<std::string> nodes_without_process_;
  bool may_have_monitoring_ = false;  // the process of an unmonitored node is unknown
  bool can_watch_all_ = true;   // every unmonitored node has a known process and route address
  bool has_processes_ = false;  // some nodes are neither containers nor Pods
  DiscoveredPlan result_;
};

}  // namespace

bool is_temp_node(const DiscoveredServer& server) {
  const auto& tags = server.varz.tags;
  return !server.installation.temp_node_config.empty() ||
         std::ranges::contains(tags, cluster::kAccessOnlyTag) ||
         std::ranges::contains(tags, cluster::kTakesClientsTag) ||
         (server.is_reported_only && server.varz.server_name == plan::kTempNodeName);
}

bool is_temp_node(const nats::RoutePeer& peer) {
  return peer.remote_name == plan::kTempNodeName;
}

std::optional<plan::TempNode> temp_node_of(const platform::Installation& installation) {
  const auto& file = installation.temp_node_config;
  if (file.empty()) return std::nullopt;
  plan::TempNode temp;
  temp.node = {.name = file.stem(), .executor = plan::process_on_host_of(installation.executor)};
  temp.node.executor.dir = file.parent_path();
  return temp;
}

DiscoveredPlan discover(const std::vector<DiscoveredServer>& servers,
                        const DiscoveryOptions& options) {
  return Discovery(servers, options).take();
}

}  // namespace discover
