// SPDX-License-Identifier: Apache-2.0
#include "base/yaml_writer.h"
#include "checks/cluster_checks.h"
#include "checks/for_each_host.h"
#include "checks/host_checks.h"
#include "cluster/diagnosis.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "net/dialer.h"
#include "net/port_check.h"
#include "net/reachability.h"
#include "plan/secret_arguments.h"
#include "platform/audit.h"
#include "platform/platform.h"

#include <algorithm>
#include <chrono>

#include <fmt/core.h>

namespace checks {

namespace {

constexpr auto kGreetingTimeout = std::chrono::milliseconds(500);

const findings::Kind kNotAcceptingClients(
    {.id = "not-accepting-clients",
     .severity = findings::Severity::error,
     .why = "Another operator or tool may be restarting the server.",
     .explanation = "The client port is closed in lame duck mode and during most of startup, while "
                    "the monitoring port keeps responding. If two tools restart the same server, "
                    "it could be started twice."});

constexpr const char* kCorrectAddresses =
    "Fix the node's `client` or `monitor` address in the plan.";

std::string describe_process(const platform::RunningServer& server) {
  const auto binary = server.command.empty() ? server.binary.string() : server.command.front();
  return fmt::format("Process {} ({})", server.id.pid, binary);
}

findings::Finding not_accepting_clients(const plan::Node& node) {
  return kNotAcceptingClients.at(
      node.name,
      "The server is not listening on its client port.",
      "Wait until the server accepts clients, or fix its `client` address in the plan.");
}

// Checks the listening ports of a server whose monitoring endpoint responds.
void check_listeners(findings::Findings& found,
                     const plan::Node& node,
                     const platform::Facts& facts,
                     const nats::Varz& varz) {
  if (!facts.running) {
    found.push_back(platform::refuses_clients(node, varz.port, facts)
                        ? not_accepting_clients(node)
                        : platform::server_not_found(node));
    return;
  }

  const auto& server = *facts.running;
  if (!std::ranges::contains(server.listens, node.client.port))
    found.push_back(not_accepting_clients(node));
  if (node.monitor && !std::ranges::contains(server.listens, node.monitor.port)) {
    found.push_back(kWrongServer.at(
        node.name,
        fmt::format("{} is not listening on {}.", describe_process(server), node.monitor.text()),
        kCorrectAddresses));
  }
}

// Checks the server ID at the client address, since servers on different IPs can share a port.
void check_client_address(findings::Findings& found,
                          const plan::Node& node,
                          const cluster::Snapshot& now) {
  const auto info = net::fetch_server_info(net::client_address(node), kGreetingTimeout);
  if (!info) return;
  for (const auto& [other, sample] : now.nodes) {
    if (other == node.name || !sample.varz || sample.varz->server_id != info->server_id) continue;
    found.push_back(kWrongServer.at(
        node.name,
        fmt::format("The server at {} belongs to node {}.", node.client.text(), other),
        kCorrectAddresses));
  }
}

// `file` comes from the server's command line, so it may be relative or contain symlinks.
bool is_same_config(const plan::Node& node,
                    platform::Executor& executor,
                    const plan::fs::path& file,
                    const plan::fs::path& planned) {
  if (file == planned) return true;
  if (file.empty() || planned.empty()) return false;
  const auto same = executor.run({{"test",
                                   config::absolute_path(node, file).string(),
                                   "-ef",
                                   config::absolute_path(node, planned).string()}});
  return same && same->ok();
}

// Checks that a supervised server runs with the config file that the plan names.
findings::Findings check_config_path(const plan::Node& node,
                                     const platform::RunningServer& server,
                                     platform::Executor& executor) {
  const auto file = config::read_command_line(server.command, {}).config;
  if (is_same_config(node, executor, file, node.config)) return {};
  return {platform::kPlanMismatch.at(
      node.name,
      fmt::format("The server is running with {}, which does not match the plan.",
                  file.empty() ? "no config file" : file.string()),
      "Correct `config` in the plan.")};
}

findings::Findings check_command(const plan::Node& node,
                                 const platform::Facts& facts,
                                 platform::Executor& executor) {
  const auto traits = platform::traits_of(node.executor);
  if (traits.uses_images) return {};
  if (!traits.takes_plan_arguments)
    return facts.running ? check_config_path(node, *facts.running, executor) : findings::Findings();

  auto command = platform::start_spec(node).args;
  if (command.empty()) {
    return {platform::kPlanMismatch.at(
        node.name,
        "The plan has neither `config` nor `args` for the server.",
        "Set `config` or `args`, or run `natsctl discover` with access to the server's host.")};
  }
  if (!facts.running) return {};

  command.insert(command.begin(), "nats-server");
  const auto planned = config::read_command_line(plan::without_secrets(command), {});
  const auto running = config::read_command_line(plan::without_secrets(facts.running->command), {});
  findings::Findings found;
  if (!is_same_config(node, executor, running.config, planned.config)) {
    found.push_back(platform::kCommandLineChanges.at(
        node.name,
        fmt::format("The server is running with {}, which does not match the plan.",
                    running.config.empty() ? "no config file" : running.config.string()),
        "Correct `config` in the plan."));
  }
  if (running.args != planned.args) {
    found.push_back(platform::kCommandLineChanges.at(
        node.name,
        "The server's arguments differ from those in the plan.",
        fmt::format("Set `args: {}` in the plan.", base::yaml_list(running.args))));
  }
  return found;
}

// Diagnoses a process that listens on the client port while the monitoring endpoint is down.
findings::Findings check_silent_process(const plan::Node& node,
                                        const platform::RunningServer& process) {
  if (!std::ranges::contains(process.listens, node.monitor.port)) {
    return {kWrongServer.at(
        node.name,
        fmt::format("{} is listening on {}, but the monitoring endpoint is not responding.",
                    describe_process(process),
                    node.client.text()),
        "Stop that process if it is not nats-server. Otherwise, fix `monitor` in the plan.")};
  }
  // Other checks report slow servers and hosts with no reachable ports.
  if (!net::is_out_of_reach(net::with_host_zone(node.monitor, node.executor))) return {};
  return {port_closed(node, node.monitor.port)};
}

findings::Findings check_process(const plan::Node& node,
                                 const platform::Facts& facts,
                                 const cluster::Snapshot& now) {
  findings::Findings found;
  const auto* sample = now.find(node.name);
  const bool is_responsive = sample && sample->varz;
  // The diagnosis explains the closed ports of a server that is starting or shutting down.
  if (const auto diagnosis = cluster::diagnose(now, node.name);
      diagnosis.is_unavailable() && diagnosis.is_transient())
    return found;
  if (is_responsive) check_listeners(found, node, facts, *sample->varz);
  if (platform::traits_of(node.executor).has_own_network) return found;  // identified by name
  // The system account may return no data for any server. A lack of access has its own finding.
  if (!is_responsive && facts.running && node.monitor &&
      !(sample && sample->contact == cluster::Contact::no_access))
    findings::append(found, check_silent_process(node, *facts.running));
  check_client_address(found, node, now);
  return found;
}

}  // namespace

findings::Finding port_closed(const plan::Node& node, int port) {
  return kTunnelFailed.at(
      node.name,
      fmt::format("Port {} is unreachable from this host, and sshd does not allow tunnels.", port),
      "Open the port, or set AllowTcpForwarding to `local` in sshd_config.");
}

findings::Findings check_processes(const Input& input) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& facts) {
    return check_process(node, facts, input.now);
  });
}

findings::Findings check_commands(const Input& input) {
  return for_each_host(input, [&](const plan::Node& node, const platform::Facts& facts) {
    return check_command(node, facts, *input.executors.at(node.name));
  });
}

}  // namespace checks
