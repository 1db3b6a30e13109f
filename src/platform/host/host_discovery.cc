// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_discovery.h"

#include "base/injected.h"
#include "base/proc.h"
#include "base/shell.h"
#include "base/text.h"
#include "net/listeners.h"
#include "net/ssh_target.h"
#include "net/transport.h"
#include "platform/host/host_executor.h"
#include "platform/host/host_response.h"
#include "platform/host/systemd_unit.h"
#include "platform/hosts.h"
#include "platform/machine.h"

#include <algorithm>
#include <regex>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

// Fails for a unit of another user's service manager, which natsctl's user cannot control.
Result<void> set_runner(Installation& installation, const Runner& runner) {
  auto& spec = installation.executor;
  installation.user = runner.user;
  installation.is_service = runner.is_service;
  installation.temp_node_config = runner.temp_node_config;
  if (!runner.other_user.empty()) {
    const auto host = spec.host.substr(spec.host.find('@') + 1);
    return Error(
        ErrorCode::refused,
        fmt::format("the server runs as the systemd user unit {}, which belongs to {}; {}",
                    runner.unit,
                    runner.other_user,
                    host.empty() ? "run natsctl as " + runner.other_user
                                 : fmt::format("log in as {}: {}",
                                               runner.other_user,
                                               base::printed_command(
                                                   {"--ssh", runner.other_user + "@" + host}))));
  }
  spec.service = runner.unit;
  spec.user_unit = runner.is_user_unit;
  return {};
}

// Returns the ports reachable from here, followed by those reachable only from the server's host.
std::vector<plan::Address> listening_addresses(const DiscoveredProcess& server,
                                               const std::string& host) {
  std::vector<plan::Address> result;
  for (const auto* wildcard_host : {host.c_str(), "127.0.0.1"}) {
    for (const auto& listener : server.listens) {
      const plan::Address address{listener.is_wildcard() ? wildcard_host : listener.host,
                                  listener.port};
      if (!std::ranges::contains(result, address)) result.push_back(address);
    }
  }
  return result;
}

Candidate candidate_of(const DiscoveredProcess& server,
                       plan::ExecutorSpec spec,
                       const std::string& address) {
  if (server.is_unprivileged) spec.dir = server.home / ".local/state/natsctl";
  Candidate candidate{
      .name = spec.host + ": " + (server.binary.empty() ? "a process" : server.binary.string()),
      .installation = {.executor = spec,
                       .command = server.command,
                       .binary = server.binary,
                       .working_directory = server.directory,
                       .host = address,
                       .busy = server.busy_ports},
      .listens = listening_addresses(server, address)};
  candidate.installation.listeners = candidate.listens;
  if (const auto owned = set_runner(candidate.installation, server.runner); !owned)
    candidate.problem = owned.error().what;
  if (server.binary.empty() && !server.runner.user.empty())
    candidate.problem = "the server runs as another user; log in as that user, or pass --sudo";
  return candidate;
}

}  // namespace

Result<std::vector<Candidate>> find_remote_processes(const Search& search) {
  std::vector<Candidate> candidates;
  for (const auto& host : search.hosts) {
    const auto spec = ssh_access(search, host);
    const auto address = TRY(ssh_address(spec));
    const auto servers =
        read_servers(TRY(run_host_script(*net::ssh_transport(spec), spec, {"servers"})));
    for (const auto& server : servers)
      candidates.push_back(candidate_of(server, spec, address));
  }
  return candidates;
}

Result<Installation> inspect_unit_like(Installation model, const std::string& host) {
  auto& spec = model.executor;
  if (spec.type != "ssh" || spec.service.empty())
    return Error(ErrorCode::not_found, "no systemd unit found");
  spec.host = host;
  model.host = TRY(ssh_address(spec));
  model.listeners.clear();
  const auto response =
      TRY(run_host_script(*net::ssh_transport(spec), spec, {"unit", spec.service}));
  const auto unit = SystemdUnit::read(spec.service, response.values("property"));

  static const std::regex command(R"(argv\[\]=(.*?) ;)");
  std::smatch match;
  if (!std::regex_search(unit["ExecStart"], match, command))
    return Error(ErrorCode::not_found, "no systemd unit found");
  model.is_retired = unit["DropInPaths"].contains(kRetiredDropIn);
  // If ExecStart uses variables, keep the command of `model`, which probably has the same values.
  if (!match.str(1).contains('$')) model.command = base::split(match.str(1), ' ');
  return model;
}

Result<Installation> inspect_local_server(const plan::Address& listens) {
  if (auto* hosts = base::Injected<Hosts>::get()) return hosts->inspect_local_server(listens);
  const auto pid = net::is_own_host(listens.host) ? net::listener_on(listens) : std::nullopt;
  if (!pid) return Installation();

  Installation installation{.command = base::read_command_line(*pid),
                            .binary = base::read_binary_path(*pid),
                            .working_directory = base::read_working_directory(*pid),
                            .host = listens.host};
  const auto sockets = net::read_sockets(*pid);
  for (const auto& listener : net::all_listeners()) {
    if (sockets.contains(listener.inode))
      installation.listeners.push_back(
          {listener.is_wildcard() ? listens.host : listener.host, listener.port});
  }

  const auto text = std::to_string(*pid);
  const auto response =
      run_host_script(*net::local_transport(), {}, {"unit-of", text, installation.binary.string()});
  installation.is_binary_trusted = response && response->is_set("trusted");
  if (response) TRY(set_runner(installation, read_runner(*response, text)));
  return installation;
}

Result<std::string> ssh_address(const plan::ExecutorSpec& spec) {
  return TRY(net::read_ssh_settings(spec)).at("HostName");
}

}  // namespace platform
