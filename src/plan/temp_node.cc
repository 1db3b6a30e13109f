// SPDX-License-Identifier: Apache-2.0
#include "plan/temp_node.h"

#include <algorithm>

namespace plan {

namespace {

bool is_port_in_plan(const Plan& plan, int port) {
  const auto uses_it = [&](const Node& node) {
    return node.client.port == port || node.route.port == port || node.monitor.port == port;
  };
  return std::ranges::any_of(plan.nodes, uses_it) ||
         std::ranges::any_of(plan.excluded_nodes, uses_it) ||
         (plan.temp_node && uses_it(plan.temp_node->node));
}

// Places the temporary node on the host of `model`, with each port at the address of the same
// listener. config::settle_temp_addresses() corrects those that the member does not bind.
void place_process(const Plan& plan, Node& temp, const Node& model) {
  temp.executor = process_on_host_of(model.executor);
  temp.executor.dir = model.executor.dir.parent_path() / temp.name;
  const auto next_to = [&](const Address& address) {
    int port = address.port + kTempPortOffset;
    while (is_port_in_plan(plan, port))
      ++port;
    return Address{address.host, port};
  };
  temp.client = next_to(model.client);
  temp.route = next_to(model.route);
  if (model.monitor && !temp.monitor) temp.monitor = next_to(model.monitor);
}

// Places the temporary node in a Pod with its own Service. For nats-0.nats-headless.shop.svc, its
// host name is natsctl-nats-temp.shop.svc.
void place_pod(Node& temp, const Node& model) {
  const auto& pod = model.executor.pod;
  temp.executor = model.executor;
  temp.executor.copy_from = pod;
  temp.executor.pod = temp_pod_name(pod.substr(0, pod.rfind('-')));
  temp.executor.dir = kTemporaryPodDirectory;
  const auto& own = model.route.host;
  const auto domain =
      own.starts_with(pod + ".") ? own.find('.', pod.size() + 1) : std::string::npos;
  const auto host = temp.executor.pod + (domain == std::string::npos ? "" : own.substr(domain));
  temp.client = {host, model.client.port};
  temp.route = {host, model.route.port};
  if (model.monitor && !temp.monitor) temp.monitor = {host, model.monitor.port};
}

}  // namespace

std::string temp_pod_name(const std::string& stateful_set) {
  return "natsctl-" + stateful_set + "-temp";
}

bool place_temp_node(Plan& plan) {
  const auto named = plan.temp_node ? plan.temp_node->copy_from : "";
  const auto model = std::ranges::find_if(plan.nodes, [&](const Node& node) {
    return named.empty() ? !plan.excludes(node.name) : node.name == named;
  });
  if (model == plan.nodes.end() || !model->route || model->executor.is_container()) return false;

  std::string name = kTempNodeName;
  while (plan.find(name) != nullptr)
    name += "-node";
  auto& temp = plan.temp_node ? *plan.temp_node : plan.temp_node.emplace();
  if (temp.node.name.empty()) temp.node.name = name;
  temp.copy_from = model->name;
  temp.node.monitor_tls = model->monitor_tls;
  if (!temp.node.monitor) temp.node.line = 0;  // none of its addresses comes from the plan file

  if (model->executor.is_pod()) {
    place_pod(temp.node, *model);
  } else {
    place_process(plan, temp.node, *model);
  }
  return true;
}

bool detach_temp_node(Plan& plan, const Node& leaving) {
  if (!plan.temp_node || plan.temp_node->copy_from != leaving.name) return false;
  auto& temp = *plan.temp_node;
  const auto shares_host = [&](const Node& node) {
    return node.executor.host == temp.node.executor.host;
  };
  // A config may name files, such as certificates, that exist only on its own host.
  const auto neighbor = std::ranges::find_if(plan.nodes, shares_host);
  const bool has_neighbor = neighbor != plan.nodes.end();
  const auto& model = has_neighbor ? *neighbor : plan.nodes.front();
  temp.copy_from = model.name;
  temp.node.monitor_tls = model.monitor_tls;

  const bool is_placed_by_plan = temp.node.line != 0 && !temp.node.executor.is_pod();
  const bool keeps_place = is_placed_by_plan && (has_neighbor || !shares_host(leaving));
  return !keeps_place && place_temp_node(plan);
}

bool is_watched_through_temp_node(const Plan& plan) {
  return !plan.system_auth && plan.temp_node && plan.temp_node->use != TempNode::Use::never &&
         std::ranges::any_of(plan.nodes, [](const Node& node) { return !node.monitor; });
}

ExecutorSpec process_on_host_of(const ExecutorSpec& spec) {
  if (!spec.is_remote()) return {};
  return {.type = "ssh", .host = spec.host, .ssh_config = spec.ssh_config, .sudo = spec.sudo};
}

}  // namespace plan
