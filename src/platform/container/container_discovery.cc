// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_discovery.h"

#include "base/text.h"
#include "net/dialer.h"
#include "net/listeners.h"
#include "net/reachability.h"
#include "platform/container/container_executor.h"
#include "platform/container/container_files.h"
#include "platform/container/container_names.h"
#include "platform/container/container_ports.h"
#include "platform/container/container_start.h"
#include "platform/container/engine.h"
#include "platform/host/host_discovery.h"
#include "platform/platform.h"

#include <algorithm>
#include <regex>
#include <set>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// Points the spec at the engine that the docker or podman CLI would use. The plan records this
// choice, because natsctl may later run in a different environment.
Result<void> choose_engine(plan::ExecutorSpec& spec) {
  static const std::regex ssh_url("ssh://([^/:]+)(:[0-9]+)?(/.*)?");
  const auto address = TRY(inspect_engine_host(spec)).preferred_engine;
  if (std::smatch match; !spec.is_remote() && std::regex_match(address, match, ssh_url)) {
    spec.host = match[2].matched ? "ssh://" + match.str(1) + match.str(2) : match.str(1);
    spec.socket = match.str(3);
    return spec.socket.empty() ? choose_engine(spec) : Result<void>();
  }
  if (constexpr std::string_view kUnix = "unix://"; address.starts_with(kUnix)) {
    if (const auto socket = address.substr(kUnix.size()); socket != engine_socket(spec))
      spec.socket = socket;
    return {};
  }
  if (address.empty()) return {};
  return Error(
      ErrorCode::invalid,
      address +
          ": natsctl needs access to the container runtime's socket; specify its host with --ssh");
}

// Returns the TCP ports that a container declares, with or without a listener.
ContainerPorts exposed_ports(const Container& container) {
  ContainerPorts ports;
  for (const auto* section : {"Config", "NetworkSettings"}) {
    const auto* key = std::string_view(section) == "Config" ? "ExposedPorts" : "Ports";
    for (const auto& [port, unused] : container.response[section][key].fields()) {
      const auto number = base::parse_int(port.substr(0, port.find_first_of("-/")));
      if (number && port.ends_with("/tcp"))
        ports.listeners.push_back({"0.0.0.0", static_cast<int>(*number)});
    }
  }
  return ports;
}

// Returns the container's arguments, environment and config file as one text.
std::string read_settings(const Container& container, const plan::ExecutorSpec& spec) {
  const auto engine = make_engine(spec);
  const auto host = engine_host_executor({.executor = spec});
  auto text = base::join(container.command, " ") + " " +
              base::join(container.response["Config"]["Env"].texts(), " ");
  static const std::regex option(R"((?:^| )--?c(?:onfig)?[= ](\S+))");
  if (std::smatch match; std::regex_search(text, match, option)) {
    const auto file = working_directory_of(container) / match.str(1);
    if (const auto content = ContainerFiles(*engine, *host, container).read(file))
      text += " " + *content;
  }
  return text;
}

ContainerPorts read_listening_ports(const Container& container, const plan::ExecutorSpec& spec) {
  auto ports = spec.is_remote() ? container_listening_ports(container, spec)
                                : container_listening_ports(container);
  if (!ports) return exposed_ports(container);
  // With host networking, the list may include another server's monitoring port. Filter it so that
  // this container is not mistaken for that server.
  if (ports->include_others)
    ports->listeners = mentioned_listeners(ports->listeners, read_settings(container, spec));
  return *std::move(ports);
}

std::vector<plan::Address> reachable_addresses(const Container& container,
                                               const std::string& host,
                                               const plan::ExecutorSpec& spec) {
  const auto ports = read_listening_ports(container, spec);
  std::vector<plan::Address> result;
  const auto add = [&](const plan::Address& bound, const std::string& wildcard_host) {
    const bool is_wildcard = bound.host == "0.0.0.0" || bound.host == "::";
    const plan::Address address{is_wildcard ? wildcard_host : bound.host, bound.port};
    if (!std::ranges::contains(result, address)) result.push_back(address);
  };
  for (const auto& item : published_ports(container)) {
    if (std::ranges::contains(ports.numbers(), item.container_port)) add(item.host_address, host);
  }
  if (!addresses_of(container).empty()) {
    for (const auto port : ports.numbers())
      result.push_back({container.name, port});
  }
  if (!has_host_network(container)) return result;

  // Loopback comes last, because it is only reachable from the container's host.
  for (const auto& wildcard_host : {host, std::string("127.0.0.1")}) {
    for (const auto& listener : ports.listeners)
      add({listener.host, listener.port}, wildcard_host);
  }
  return result;
}

// Orchestrators often put a container into an overlay network or into the network of a sandbox
// container. The preflight checks are then never reached, so this has to name the orchestrator.
std::string find_orchestrator_problem(const Container& container,
                                      const std::vector<plan::Address>& listens,
                                      const plan::ExecutorSpec& spec) {
  const auto orchestrator = orchestrator_of(container);
  const auto is_reachable = [&](const plan::Address& address) {
    add_routes({.client = address, .executor = spec});
    return net::is_reachable(net::with_host_zone(address, spec));
  };
  if (!orchestrator || !container.running || std::ranges::any_of(listens, is_reachable)) return {};
  return fmt::format(
      "managed by {}. {} For `natsctl drain` and `natsctl status`, publish the client and "
      "monitoring ports",
      orchestrator->name,
      orchestrator->remedy);
}

bool runs_nats_server(const Container& container) {
  return std::any_of(
      container.command.begin(), container.command.end(), [](const std::string& word) {
        const auto program = plan::fs::path(word).filename();
        return program == "nats-server" || program == "nats-broker";
      });
}

// `host` is the address of the engine's host as reached from here.
Result<Candidate> candidate_of(Engine& engine,
                               const Container& container,
                               plan::ExecutorSpec spec,
                               const std::string& host) {
  auto listens =
      container.running ? reachable_addresses(container, host, spec) : std::vector<plan::Address>();
  const bool has_address =
      container.running ? !addresses_of(container).empty() : !has_host_network(container);

  spec.container = container.name;
  const auto details = TRY(fetch_podman_details(engine, spec, container));
  if (const auto owner = TRY(find_owning_unit(spec, container, details))) {
    spec.service = owner->unit.name;
    spec.user_unit = owner->unit.is_user_unit;
  }

  Installation installation{.executor = spec,
                            .command = container.command,
                            .working_directory = working_directory_of(container),
                            .host = host,
                            .address = has_address ? container.name : "",
                            .image = container.image_name,
                            .gateway = gateway_of(container)};
  installation.is_down = !container.running;
  installation.is_in_local_network =
      !spec.is_remote() && container_listening_ports(container) &&
      (has_host_network(container) ||
       (!installation.gateway.empty() && net::is_own_host(installation.gateway)));
  for (const auto& port : published_ports(container))
    installation.published.emplace(port.container_port, port.host_address);

  auto problem = find_orchestrator_problem(container, listens, spec);
  return Candidate{.name = "container " + container.name,
                   .installation = std::move(installation),
                   .listens = std::move(listens),
                   .is_server = runs_nats_server(container),
                   .problem = std::move(problem)};
}

// Returns the container under its permanent name, even if it is stopped or being replaced.
Result<Container> find_container(Engine& engine, plan::ExecutorSpec spec, const std::string& name) {
  spec.container = name;
  auto found = TRY(inspect_member(engine, name));
  if (!found) {  // a systemd unit removes its container during a restart
    TRY(ContainerRestart(engine, spec).wait());
    found = TRY(inspect_member(engine, name));
  }
  if (!found) {
    return Error(
        ErrorCode::not_found,
        fmt::format("no container named {}; list the containers with `{} ps -a`", name, spec.type));
  }
  found->name = member_name(found->name);
  return *std::move(found);
}

// Returns the running containers of an orchestrator's task, or else the one that ran last.
Result<std::vector<Container>> find_task_containers(Engine& engine, const std::string& task) {
  const auto is_of_task = [&](const Container& container) {
    const auto orchestrator = orchestrator_of(container);
    return orchestrator && orchestrator->task == task;
  };
  std::vector<Container> found;
  const auto all = TRY(engine.get("/containers/json?all=1"));
  for (const auto& listed : all.items()) {  // newest first
    Container summary{.id = listed["Id"].text()};
    for (const auto& name : listed["Names"].texts())
      summary.name = member_name(name);
    for (const auto& [name, value] : listed["Labels"].fields())
      summary.labels[name] = value.text();
    if (!is_of_task(summary)) continue;
    // The list also has the labels of the image.
    auto container = TRY(inspect_container(engine, summary.id));
    if (container && is_of_task(*container)) found.push_back(*std::move(container));
  }
  if (std::ranges::any_of(found, &Container::running)) {
    std::erase_if(found, [](const Container& container) { return !container.running; });
  } else if (!found.empty()) {
    found.resize(1);
  }
  return found;
}

// A name is that of a container, or else of an orchestrator's task. An orchestrator spreads its
// tasks over the hosts, so a remote host needs to have only one of them.
Result<std::vector<Container>> find_named_containers(Engine& engine,
                                                     const plan::ExecutorSpec& spec,
                                                     const std::vector<std::string>& names) {
  std::vector<Container> found;
  std::optional<Error> missing;
  bool has_task = false;
  for (const auto& name : names) {
    auto container = find_container(engine, spec, name);
    if (container) {
      found.push_back(*std::move(container));
      continue;
    }
    if (container.error().code != ErrorCode::not_found) return container.error();
    const auto of_task = TRY(find_task_containers(engine, name));
    found.insert(found.end(), of_task.begin(), of_task.end());
    has_task = has_task || !of_task.empty();
    if (of_task.empty() && !missing) missing = container.error();
  }
  if (missing && !(has_task && spec.is_remote())) return *missing;
  return found;
}

Result<std::vector<Container>> find_compose_containers(Engine& engine,
                                                       const plan::ExecutorSpec& spec,
                                                       const std::string& project) {
  const auto filter = Json::object(
      {{"label", Json(std::vector<std::string>{"com.docker.compose.project=" + project})}});
  const auto all =
      TRY(engine.get("/containers/json?all=1&filters=" + base::url_encode(filter.dump())));

  std::set<std::string> names;
  for (const auto& listed : all.items()) {
    if (listed["Labels"]["com.docker.compose.oneoff"].text() == "True") continue;
    for (const auto& name : listed["Names"].texts()) {
      if (name.rfind('/') == 0) names.insert(member_name(name));  // skip link aliases
    }
  }

  std::vector<Container> result;
  for (const auto& name : names) {
    auto container = TRY(find_container(engine, spec, name));
    if (compose_of(container) && (container.running || runs_nats_server(container)))
      result.push_back(std::move(container));
  }
  if (!result.empty()) return result;
  return Error(ErrorCode::not_found,
               fmt::format("Compose project {} has no running containers", project));
}

// Adds the containers of the engine that `spec` names.
Result<void> search_engine(std::vector<Candidate>& candidates,
                           const Search& search,
                           plan::ExecutorSpec spec) {
  spec.type = search.podman ? "podman" : "docker";
  if (search.socket.empty()) {
    TRY(choose_engine(spec));
  } else {
    spec.socket = plan::fs::absolute(search.socket);
  }
  if (spec.is_remote() && !spec.sudo) spec.dir = TRY(inspect_engine_host(spec)).directory;

  const auto engine = make_engine(spec);
  const auto host = spec.is_remote() ? TRY(ssh_address(spec)) : std::string("127.0.0.1");
  std::vector<Container> containers;
  if (!search.project.empty())
    containers = TRY(find_compose_containers(*engine, spec, search.project));
  const auto named = TRY(find_named_containers(*engine, spec, search.containers));
  containers.insert(containers.end(), named.begin(), named.end());

  for (const auto& container : containers)
    candidates.push_back(TRY(candidate_of(*engine, container, spec, host)));
  return {};
}

}  // namespace

Result<std::vector<Candidate>> find_containers(const Search& search) {
  std::vector<Candidate> candidates;
  if (search.hosts.empty()) TRY(search_engine(candidates, search, {}));
  for (const auto& host : search.hosts) {
    auto searched = search_engine(candidates, search, ssh_access(search, host));
    if (!searched) return std::move(searched).error().in(host);
  }
  return candidates;
}

}  // namespace platform
