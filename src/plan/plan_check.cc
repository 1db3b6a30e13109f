// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_check.h"

#include "base/text.h"
#include "plan/temp_node.h"

#include <algorithm>

#include <fmt/format.h>

namespace plan {

namespace {

using base::Problems;

struct Port {
  std::string path;  // "nodes[0].client"
  std::string what;  // "A's client port"
  Address address;
  // "10.0.0.1"; for a loopback address of a remote host: "deploy@h1 127.0.0.1"
  std::string host_key;
};

// Identifies the host of an address. Loopback addresses and container names are distinct for each
// remote host.
std::string make_host_key(const Address& address, const ExecutorSpec& executor) {
  const auto& host = address.host;
  const auto own = base::lower(host) == "localhost" || host == "::1" ? "127.0.0.1" : host;
  return executor.is_local_to_remote_host(address) ? executor.host + " " + own : own;
}

bool is_wildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::" || host == "*";
}

bool ports_conflict(const Port& a, const Port& b) {
  if (a.address.port != b.address.port) return false;
  return a.host_key == b.host_key || is_wildcard(a.host_key) || is_wildcard(b.host_key);
}

void add_ports(const Node& node, const std::string& path, std::vector<Port>& ports) {
  const auto add = [&](const char* field, const Address& address) {
    if (address)
      ports.push_back({path + "." + field,
                       fmt::format("{}'s {} port", node.name, field),
                       address,
                       make_host_key(address, node.executor)});
  };
  add("client", node.client);
  add("route", node.route);
  add("monitor", node.monitor);
}

void check_ports(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  std::vector<Port> ports;
  for (std::size_t i = 0; i < plan.nodes.size(); ++i)
    add_ports(plan.nodes[i], fmt::format("nodes[{}]", i), ports);
  if (plan.temp_node) add_ports(plan.temp_node->node, "temp_node", ports);
  for (std::size_t i = 0; i < ports.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      if (!ports_conflict(ports[i], ports[j])) continue;
      problems.push_back(locations.problem(
          ports[i].path,
          fmt::format("{} is already used by {}", ports[i].address.text(), ports[j].what),
          "use a different port for each address"));
      break;
    }
  }
}

void check_names(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
    for (std::size_t j = 0; j < i; ++j) {
      if (plan.nodes[i].name.empty() || plan.nodes[i].name != plan.nodes[j].name) continue;
      problems.push_back(locations.problem(
          fmt::format("nodes[{}].name", i),
          fmt::format("duplicate name '{}', already used by nodes[{}]", plan.nodes[i].name, j),
          "servers with the same name close each other's routes; give each server a unique name"));
      break;
    }
  }
}

void check_temp_node(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  if (!plan.temp_node || plan.nodes.empty()) return;
  const auto& temp = *plan.temp_node;
  std::vector<std::string> members;
  for (const auto& node : plan.nodes)
    members.push_back(node.name);
  const auto is_member = [&](const std::string& name) {
    return std::ranges::contains(members, name);
  };

  if (!temp.node.name.empty() && is_member(temp.node.name)) {
    problems.push_back(
        locations.problem("temp_node.name",
                          fmt::format("'{}' is already the name of a node", temp.node.name),
                          "the temporary node is an additional server and needs a unique name"));
  }

  if (is_member(temp.copy_from) && plan.excludes(temp.copy_from)) {
    problems.push_back(
        locations.problem("temp_node.copy_from",
                          fmt::format("'{}' is excluded", temp.copy_from),
                          "specify a node that the plan upgrades, or remove the key"));
  }
  if (!temp.copy_from.empty() && !members.empty() && !is_member(temp.copy_from)) {
    const auto suggestion = base::nearest(temp.copy_from, members);
    problems.push_back(locations.problem("temp_node.copy_from",
                                         fmt::format("unknown node '{}'", temp.copy_from),
                                         suggestion.empty()
                                             ? "known nodes: " + base::join(members, ", ")
                                             : fmt::format("did you mean '{}'?", suggestion)));
  }

  if (temp.node.executor.is_pod() && !temp.node.executor.is_temporary_pod() &&
      (temp.copy_from.empty() || is_member(temp.copy_from))) {
    problems.push_back(locations.problem(
        "temp_node.executor",
        "a temporary Pod can only be copied from a node that runs in a Pod",
        "set temp_node.copy_from to a node that runs in a Pod, or use type: process"));
  }
  if (temp.node.executor.is_pod() && !temp.binary.empty()) {
    problems.push_back(locations.problem("temp_node.binary",
                                         "a Pod runs an image, not a local binary",
                                         "remove the key; the Pod runs release.image"));
  }

  for (const auto& [key, is_set] : {std::pair("name", !temp.node.name.empty()),
                                    std::pair("client", bool(temp.node.client)),
                                    std::pair("route", bool(temp.node.route))}) {
    if (!is_set && !locations.contains(std::string("temp_node.") + key))
      problems.push_back(locations.problem("temp_node", fmt::format("missing key '{}'", key), ""));
  }
  if (temp.ttl <= base::nanoseconds(0)) {
    problems.push_back(
        locations.problem("temp_node.ttl", "must be greater than 0", "4h is the default"));
  }
}

// Checks the keys of the release that depend on another key.
void check_release(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  const auto& release = plan.release;
  if (locations.contains("release.sha256") && !locations.contains("release.version") &&
      !locations.contains("release.binary"))
    problems.push_back(locations.problem(
        "release.sha256", "requires release.version or release.binary", "add one of them"));
  if (!release.image.empty() || (release.image_id.empty() && release.image_archive.empty())) return;
  problems.push_back(locations.problem(
      "release", "image_id and image_archive require image", "add image: NAME:TAG"));
}

void check_routes(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
    const auto& cluster = plan.cluster_of(plan.nodes[i].name);
    const bool has_temp_node =
        plan.temp_node && plan.cluster_of(plan.temp_node->node.name) == cluster;
    const bool is_standalone = plan.nodes_of_cluster(cluster).size() < 2 && !has_temp_node;
    if (plan.nodes[i].route || is_standalone) continue;
    problems.push_back(
        locations.problem(fmt::format("nodes[{}].route", i),
                          "missing",
                          "the other nodes in the cluster need this address to connect"));
  }
}

// Checks that every node can be monitored: over HTTP, or through the system account.
void check_monitoring(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  if (plan.system_auth || is_watched_through_temp_node(plan)) return;
  std::vector<std::string> paths;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < plan.nodes.size(); ++i) {
    const auto path = fmt::format("nodes[{}]", i);
    const auto& node = plan.nodes[i];
    if (node.monitor || locations.contains(path + ".monitor") || plan.excludes(node.name)) continue;
    paths.push_back(path);
    names.push_back(node.name);
  }

  for (const auto& path : paths) {
    problems.push_back(locations.problem(
        path,
        "missing key 'monitor'",
        fmt::format("alternatively, add `temp_node: {{ use: auto }}` or `system_auth`, or exclude "
                    "the servers that have no monitoring port with {}",
                    plan.line_excluding(names))));
  }
}

void check_policy(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  const auto& policy = plan.policy;
  if (policy.drain.grace >= policy.drain.duration) {
    problems.push_back(locations.problem(
        locations.contains("policy.drain.grace") ? "policy.drain.grace" : "policy.drain.duration",
        fmt::format("the grace period ({}) must be shorter than the duration ({})",
                    base::format_duration(policy.drain.grace),
                    base::format_duration(policy.drain.duration)),
        "these values correspond to lame_duck_duration and lame_duck_grace_period, and nats-server "
        "rejects this combination"));
  }

  if (policy.gates.stable_for >= policy.gates.timeout) {
    problems.push_back(locations.problem(
        locations.contains("policy.gates.stable_for") ? "policy.gates.stable_for"
                                                      : "policy.gates.timeout",
        fmt::format(
            "a health gate that must be stable for {} can never pass within a timeout of {}",
            base::format_duration(policy.gates.stable_for),
            base::format_duration(policy.gates.timeout)),
        "stable_for must be shorter than timeout"));
  }
  if (policy.gates.max_sample_age <= base::nanoseconds(0)) {
    problems.push_back(locations.problem(
        "policy.gates.max_sample_age", "must be greater than 0", "2s is the default"));
  }
}

// `where` is the map that has the keys NAME_file, NAME_env and NAME_command.
void check_secret(const Secret& secret,
                  const std::string& where,
                  const std::string& name,
                  const FieldLocations& locations,
                  Problems& problems) {
  std::vector<std::string> given;
  if (!secret.file.empty()) given.push_back(name + "_file");
  if (!secret.variable.empty()) given.push_back(name + "_env");
  if (!secret.command.empty()) given.push_back(name + "_command");
  if (given.size() < 2) return;
  problems.push_back(
      locations.problem(where + "." + given.back(),
                        fmt::format("{} are mutually exclusive", base::join(given, " and ")),
                        "set only one of these keys"));
}

void check_auth(const Auth& auth,
                const std::string& where,
                const FieldLocations& locations,
                Problems& problems) {
  check_secret(auth.password, where, "password", locations, problems);
  check_secret(auth.token, where, "token", locations, problems);
  check_secret(auth.nkey, where, "nkey", locations, problems);
  if (!auth.password.empty() && auth.user.empty() && auth.context.empty()) {
    problems.push_back(
        locations.problem(where, "a password is set, but no user", "add user: NAME"));
  }
  if (auth.cert.empty() != auth.key.empty()) {
    problems.push_back(locations.problem(where + (auth.key.empty() ? ".cert" : ".key"),
                                         "cert and key must be set together",
                                         "set both or neither"));
  }
}

// Checks the system account credentials, which must not be empty.
void check_system_auth(const Plan& plan, const FieldLocations& locations, Problems& problems) {
  if (!plan.system_auth) return;
  check_auth(*plan.system_auth, "system_auth", locations, problems);
  if (plan.system_auth->empty()) {
    problems.push_back(locations.problem("system_auth",
                                         "no credentials specified",
                                         "set system account credentials, or remove the key"));
  }
}

}  // namespace

base::Problems check_plan(const Plan& plan, const FieldLocations& locations) {
  Problems problems;
  if (plan.nodes.empty() && locations.contains("nodes")) {
    problems.push_back(locations.problem("nodes", "at least one node is required"));
  }
  for (const std::string key : {"nodes", "defaults"}) {
    if (locations.contains(key) && locations.contains("discover"))
      problems.push_back(
          locations.problem(key,
                            "cannot be combined with `discover`",
                            "to edit the nodes, write a complete plan with natsctl discover"));
  }
  for (const std::string key :
       {"discover.namespace", "discover.kube_context", "discover.kubeconfig"}) {
    if (locations.contains(key) && !locations.contains("discover.statefulset"))
      problems.push_back(
          locations.problem(key, "requires discover.statefulset", "add statefulset: NAME"));
  }
  const bool has_upgrades =
      std::any_of(plan.nodes.begin(), plan.nodes.end(), [&](const Node& node) {
        return !plan.excludes(node.name);
      });
  if (!plan.nodes.empty() && !has_upgrades)
    problems.push_back(locations.problem(
        "excluded_servers", "every node is excluded", "leave at least one node to upgrade"));

  check_names(plan, locations, problems);
  check_ports(plan, locations, problems);
  check_temp_node(plan, locations, problems);
  check_release(plan, locations, problems);
  check_routes(plan, locations, problems);
  check_monitoring(plan, locations, problems);
  check_policy(plan, locations, problems);
  check_auth(plan.auth, "auth", locations, problems);
  check_system_auth(plan, locations, problems);
  if (plan.probe) check_auth(plan.probe->auth, "probe.auth", locations, problems);
  return problems;
}

}  // namespace plan
