// SPDX-License-Identifier: Apache-2.0
#include "playbook/manual_checks.h"

#include "base/text.h"

#include <functional>
#include <map>

#include <fmt/format.h>

namespace playbook {

namespace {

using plan::Node;
using plan::Plan;

using Nodes = std::vector<const Node*>;

struct CheckContext {
  const Plan& plan;
  const Step& step;
  bool has_temp_node;
};

Nodes servers(const CheckContext& context) {
  Nodes result;
  for (const auto& node : context.plan.nodes)
    result.push_back(&node);
  if (context.has_temp_node && context.plan.temp_node)
    result.push_back(&context.plan.temp_node->node);
  return result;
}

// Returns the node of the step, or every member if the step has no node or its temporary node is
// already removed.
Nodes target_nodes(const CheckContext& context) {
  Nodes members;
  for (const auto* node : servers(context)) {
    if (node->name == context.step.node) return {node};
  }
  for (const auto& node : context.plan.nodes)
    members.push_back(&node);
  return members;
}

// Returns the names of the other servers in the node's cluster.
std::vector<std::string> others_of(const CheckContext& context, const Node& self) {
  std::vector<std::string> names;
  for (const auto* node : servers(context)) {
    const bool is_same_cluster =
        context.plan.cluster_of(node->name) == context.plan.cluster_of(self.name);
    if (is_same_cluster && node->name != self.name) names.push_back(node->name);
  }
  return names;
}

// Returns a command such as "curl -s http://10.0.0.1:8222/varz | grep '"version"'". Several servers
// are requested with the runbook's own command: "all /varz grep '"version"'".
std::string get(const Nodes& nodes, const std::string& path, const std::string& filter) {
  const bool is_simple = path.find('&') == std::string::npos;
  const auto quoted = [&](const std::string& text) { return is_simple ? text : "'" + text + "'"; };
  if (nodes.size() > 1)
    return fmt::format("all {}{}{}", quoted(path), filter.empty() ? "" : " ", filter);
  const auto command = "curl -s " + quoted(nodes.front()->monitor_url() + path);
  return filter.empty() ? command : fmt::format("{} | {}", command, filter);
}

using Checks = std::vector<ManualCheck>;

// Returns a check of these servers with its expected output; nothing without servers.
Checks check_at(const Nodes& nodes,
                const std::string& path,
                const std::string& filter,
                const std::string& expected) {
  if (nodes.empty()) return {};
  return {{get(nodes, path, filter), expected}};
}

Checks mesh_checks(const CheckContext& context) {
  Nodes meshed;
  for (const auto* node : servers(context)) {
    if (!others_of(context, *node).empty()) meshed.push_back(node);
  }
  return check_at(meshed, "/routez", "grep remote_", "the remote_id of every other server");
}

Checks advertised_checks(const CheckContext& context) {
  if (!context.plan.temp_node) return {};
  const auto& temp = context.plan.temp_node->node;
  return check_at(context.plan.nodes_of_cluster(context.plan.cluster_of(temp.name)),
                  "/varz",
                  "grep -A9 connect_urls",
                  fmt::format("contains {}", temp.client.text()));
}

Checks joined_checks(const CheckContext& context) {
  if (!context.plan.temp_node) return {};
  const auto& temp = context.plan.temp_node->node;
  return check_at({&temp},
                  "/routez",
                  "grep remote_",
                  "routes to " + base::join(others_of(context, temp), ", "));
}

Checks removed_checks(const CheckContext& context) {
  if (!context.plan.temp_node) return {};
  return check_at(
      {&context.plan.temp_node->node}, "/varz", "", "no response: the server has exited");
}

// Returns all servers except the node of the step.
Nodes others(const CheckContext& context) {
  auto nodes = servers(context);
  std::erase_if(nodes, [&](const auto* node) { return node->name == context.step.node; });
  return nodes;
}

// Returns the servers whose links to other clusters must be checked; none if the plan has a single
// cluster.
Nodes nodes_with_links(const CheckContext& context) {
  return context.plan.clusters().size() < 2 ? Nodes{} : servers(context);
}

Checks auth_checks(const CheckContext& context) {
  if (!context.plan.temp_node) return {};
  const auto* model = context.plan.find(context.plan.temp_node->copy_from);
  const auto config = model == nullptr || model->config.empty()
                          ? "the arguments of " + context.plan.temp_node->copy_from
                          : model->config.string();
  return {{"",
           fmt::format("the config of {} has the accounts, users, passwords, permissions and TLS "
                       "settings of {}",
                       context.plan.temp_node->node.name,
                       config)}};
}

using MakeChecks = std::function<Checks(const CheckContext&)>;

MakeChecks at(Nodes (*select_nodes)(const CheckContext&),
              const std::string& path,
              const std::string& filter,
              const std::string& expected) {
  return [=](const CheckContext& context) {
    return check_at(select_nodes(context), path, filter, expected);
  };
}

// Each server reports the Raft groups that it leads.
MakeChecks of_jetstream(const std::string& query, const std::string& expected) {
  return at(servers, "/jsz" + query, "", expected);
}

constexpr const char* kHealthy = R"({"status":"ok"})";
constexpr const char* kGroups = "?accounts=1&streams=1&consumers=1&config=1&raft=1";

std::map<std::string, MakeChecks> jetstream_table() {
  return {
      {"jetstream-enabled", of_jetstream("", "no \"disabled\": true")},
      {"meta-leader-agreed", of_jetstream("", "all servers report the same meta_cluster.leader")},
      {"meta-peers-match",
       of_jetstream("", "on the meta leader, cluster_size is the number of these servers")},
      {"meta-peers-current",
       of_jetstream("",
                    "on the meta leader, all replicas are current, not offline, without lag, and "
                    "were active less than 3 s ago")},
      {"raft-groups-have-leader",
       of_jetstream(kGroups, "each stream and consumer has a cluster.leader")},
      {"replicas-complete",
       of_jetstream(kGroups,
                    "on each leader, the number of cluster.replicas is num_replicas minus 1")},
      {"replicas-current",
       of_jetstream(kGroups,
                    "on each leader, cluster.replicas are current, not offline, and were active "
                    "less than 3 s ago")},
      {"streams-caught-up",
       of_jetstream(kGroups, "state.last_seq on the node is at least that of the leader before")},
      {"no-stream-data-lost",
       of_jetstream(kGroups, "state.last_seq and first_seq are not lower than before")},
      {"no-consumer-state-lost", of_jetstream(kGroups, "ack_floor is not lower than before")},
      {"sources-followed",
       of_jetstream(kGroups,
                    "on each leader, mirror and sources were active less than 3 s ago; "
                    "state.last_seq of a mirror is that of its origin")},
      {"meta-quorum-without-node",
       of_jetstream("", "without the node, more than half of the meta group's peers are current")},
      {"raft-quorum-without-node",
       of_jetstream(kGroups, "without the node, more than half of each group's peers are current")},
      {"offline-accepted",
       of_jetstream(
           kGroups,
           "the plan accepts that streams with num_replicas 1 or 2 on the node are offline")},
      {"loss-accepted",
       of_jetstream(kGroups,
                    "the plan accepts the loss of streams and consumers whose only replica is in "
                    "memory on the node")}};
}

std::map<std::string, MakeChecks> core_table() {
  return {
      {"healthz-ok", at(target_nodes, "/healthz", "", kHealthy)},
      {"healthz-ok-or-catching-up",
       at(target_nodes,
          "/healthz",
          "",
          std::string(kHealthy) + ", or an error that a stream or consumer is not current yet")},
      {"other-nodes-healthy",
       at(others, "/healthz", "", std::string(kHealthy) + " from every other server")},
      {"full-mesh", mesh_checks},
      {"temp-node-advertised", advertised_checks},
      {"temp-node-joined", joined_checks},
      {"temp-node-removed", removed_checks},
      {"same-auth-config", auth_checks},
      {"gateways-connected",
       at(nodes_with_links,
          "/gatewayz",
          "",
          "outbound_gateways to every other cluster, if the server has gateways")},
      {"leafnodes-connected",
       at(nodes_with_links, "/leafz", R"(grep '"leafnodes"')", "not 0 on a leaf node server")},
      {"identity-matches-plan",
       at(target_nodes,
          "/varz",
          R"re(grep -E '"(server_name|name|port|system_account)"')re",
          "name, cluster and client port of the plan; the same system account as before")},
      {"route-pools-complete",
       at(servers,
          "/routez",
          "grep -c remote_id",
          "for each other server, cluster.pool_size of /varz plus one for the system account; 1 if "
          "one of the two has no pool")},
      {"routes-stable",
       at(servers, "/routez", R"(grep '"rid"')", "the same numbers a second later")},
      {"capacity-for-clients",
       at(servers,
          "/varz",
          R"re(grep -E '"(max_connections|connections)"')re",
          "the other servers have enough free connections for those of the node")},
      {"no-new-auth-failures",
       at(target_nodes,
          "/connz?state=closed",
          R"(grep '"Authentication Failure"')",
          "no clients that were accepted before")},
      {"on-target-version",
       [](const CheckContext& context) {
         return check_at(target_nodes(context),
                         "/varz",
                         R"(grep '"version"')",
                         fmt::format("\"{}\"", context.plan.release.version));
       }},
      {"on-previous-version",
       at(target_nodes, "/varz", R"(grep '"version"')", "the same version as before")},
      {"new-server-id",
       at(target_nodes, "/varz", R"(grep '"server_id"')", "a different ID than before")},
      {"clients-drained",
       at(target_nodes,
          "/varz",
          R"(grep '"connections"')",
          "0, or no response: the server has exited")},
  };
}

const std::map<std::string, MakeChecks>& table() {
  static const auto rows = [] {
    auto all = core_table();
    all.merge(jetstream_table());
    return all;
  }();
  return rows;
}

}  // namespace

std::string all_servers_command(const Plan& plan) {
  std::vector<std::string> addresses;
  const Step any;
  for (const auto* node : servers({plan, any, true})) {
    if (node->monitor) addresses.push_back(node->monitor_url());
  }
  return fmt::format(
      "all() {{ p=$1; shift; for s in {}; do echo \"$s\"; curl -s \"$s$p\" | "
      "\"${{@:-cat}}\"; echo; "
      "done; }}",
      base::join(addresses, " "));
}

std::vector<ManualCheck> manual_checks(const std::string& condition,
                                       const Plan& plan,
                                       const Step& step,
                                       bool has_temp_node) {
  const auto row = table().find(condition);
  return row == table().end() ? Checks{} : row->second(CheckContext{plan, step, has_temp_node});
}

}  // namespace playbook
