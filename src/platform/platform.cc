// SPDX-License-Identifier: Apache-2.0
#include "platform/platform.h"

#include "base/files.h"
#include "base/injected.h"
#include "net/dialer.h"
#include "net/server_name.h"
#include "platform/hosts.h"
#include "platform/platform_table.h"

#include <algorithm>

namespace platform {

Traits traits_of(const plan::ExecutorSpec& spec) {
  return platform_of(spec).traits(spec);
}

void add_routes(const plan::Node& node) {
  for (const auto& address : {node.client, node.route, node.monitor}) {
    if (!address) continue;
    auto route = platform_of(node.executor).route(node.executor, address.host);
    if (!route.id.empty())
      net::add_route(net::with_host_zone(address, node.executor).host, std::move(route));
  }
  for (const auto& address : {node.client, node.monitor}) {
    if (address && !node.tls_name.empty())
      net::expect_server_name(net::with_host_zone(address, node.executor), node.tls_name);
  }
}

std::unique_ptr<Executor> make_executor(const plan::Node& node) {
  if (auto* hosts = base::Injected<Hosts>::get()) return hosts->make_executor(node);
  add_routes(node);
  return platform_of(node.executor).make_executor(node);
}

base::Result<std::unique_ptr<TestServers>> make_test_servers(Executor& executor,
                                                             const plan::Node& member,
                                                             const TestReleases& releases) {
  return platform_of(member.executor).make_test_servers(executor, member, releases);
}

std::function<base::Result<std::string>(const plan::fs::path&)> reader_for(const plan::Node& node) {
  const std::shared_ptr<Executor> executor = make_executor(node);
  return [executor](const plan::fs::path& file) { return executor->read_file(file); };
}

StartSpec start_spec(const plan::Node& node) {
  StartSpec spec;
  if (!node.config.empty()) spec.args = {"-c", node.config.string()};
  spec.args.insert(spec.args.end(), node.args.begin(), node.args.end());
  return spec;
}

bool refuses_clients(const plan::Node& node, int reported_port, const Facts& facts) {
  if (traits_of(node.executor).has_own_network)
    return facts.running && !std::ranges::contains(facts.running->listens, node.client.port);
  // A server that natsctl has not adopted is found by its client port only.
  return !std::ranges::contains(facts.running ? facts.running->listens : facts.busy_ports,
                                reported_port);
}

bool uses_pod_template(const plan::Node& node) {
  return traits_of(node.executor).starts_from_template;
}

bool uses_pod_template(const plan::Plan& plan) {
  return !plan.nodes.empty() && uses_pod_template(plan.nodes.front());
}

std::string missing_server_remedy(const plan::Plan& plan) {
  return uses_pod_template(plan)
             ? "If the StatefulSet was scaled down, scale it back up; the Pod's volume still holds "
               "its streams. Otherwise, wait for the Pod to start."
             : "Start the server.";
}

findings::Finding server_not_found(const plan::Node& node) {
  return platform_of(node.executor).server_not_found(node);
}

base::Result<void> copy_server_binary(Executor& executor,
                                      const plan::Node& node,
                                      const plan::fs::path& to) {
  const auto facts = TRY(executor.facts());
  if (!facts.running) return base::Error(base::ErrorCode::not_found, "no server is running");
  return platform_of(node.executor).copy_binary(executor, node, *facts.running, to);
}

}  // namespace platform
