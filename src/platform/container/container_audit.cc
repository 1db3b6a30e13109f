// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_audit.h"

#include "base/text.h"
#include "plan/secret_arguments.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

constexpr base::nanoseconds kStopTimeout =
    std::chrono::seconds(10);  // default. Source: docker stop --help

// `compose up` recreates changed containers immediately.
constexpr const char* kComposeStopHint =
    "set stop_signal: SIGUSR2 and stop_grace_period: 150s in its Compose file, then recreate one "
    "service at a time: `docker compose up -d --no-deps SERVICE` (disconnects its clients)";
constexpr const char* kEngineStopHint = "recreate it with --stop-signal SIGUSR2 --stop-timeout 150";

std::string network_mode(const Container& container) {
  return container.response["HostConfig"]["NetworkMode"].text();
}

// Reports settings with which natsctl cannot guarantee a safe upgrade.
void check_lifecycle(std::vector<AuditFinding>& findings,
                     const Container& container,
                     const plan::ExecutorSpec& executor) {
  const auto unit = unit_of(container);
  if (container.response["HostConfig"]["AutoRemove"].boolean() && unit.empty()) {
    findings.push_back({fmt::format("{} was started with --rm: it is deleted with all its settings "
                                    "when the server exits, so a rollback is impossible",
                                    container.name),
                        "restart it without --rm (disconnects its clients)"});
  }
  const auto mode = network_mode(container);
  if (mode.starts_with("container:") || mode.starts_with("ns:")) {
    findings.push_back({fmt::format("{} shares the network of another container or pod ({})",
                                    container.name,
                                    mode.substr(0, 30)),
                        "natsctl supports containers with their own network or host networking"});
  }
  const auto state = container.response["State"]["Status"].text();
  if (state == "paused")
    findings.push_back(
        {container.name + " is paused", executor.type + " unpause " + container.name});
  if (unit != executor.service) {
    findings.push_back(
        {unit.empty()
             ? fmt::format("no systemd unit creates {}", container.name)
             : fmt::format(
                   "the systemd unit {} creates {} and would recreate it with the old image",
                   unit,
                   container.name),
         unit.empty() ? "remove service from executor" : "add service: " + unit + " to executor"});
  }
}

// Reports addresses that may change: engines assign a new address to a new container unless a fixed
// one is requested.
void check_address(std::vector<AuditFinding>& findings,
                   const Container& container,
                   const plan::Node& node) {
  const bool is_podman = node.executor.type == "podman";  // assigns the same address on request
  for (const auto& [name, network] : container.response["NetworkSettings"]["Networks"].fields()) {
    const auto address = network["IPAddress"].text();
    const auto& requested = network["IPAMConfig"]["IPv4Address"];
    std::vector<std::string> suggestions;
    for (const auto& [key, planned] : {std::pair("client", node.client),
                                       std::pair("route", node.route),
                                       std::pair("monitor", node.monitor)}) {
      if (!address.empty() && planned.host == address)
        suggestions.push_back(fmt::format("{}: {}:{}", key, container.name, planned.port));
    }
    if (suggestions.empty() || requested.text() == address ||
        (is_podman && is_user_defined_network(name)))
      continue;
    findings.push_back(
        {fmt::format("the plan uses the address {}, which the engine assigned: a new container may "
                     "get a different one",
                     address),
         "use its name; natsctl resolves it through the engine: " + base::join(suggestions, ", ")});
  }
}

// Reports containers that share the network of this one and lose it when this one is replaced.
void check_dependent_containers(std::vector<AuditFinding>& findings,
                                const Container& container,
                                const base::Json& containers) {
  std::vector<std::string> names;
  for (const auto& other : containers.items()) {
    if (other["HostConfig"]["NetworkMode"].text() != "container:" + container.id) continue;
    const auto container_names = other["Names"].texts();
    names.push_back(container_names.empty() ? short_id(other["Id"].text())
                                            : container_names.front());
  }
  if (names.empty()) return;
  findings.push_back(
      {fmt::format("{} shares its network and loses it when the container is replaced",
                   base::join(names, ", ")),
       "restart it after the upgrade",
       false});
}

void check_stop(std::vector<AuditFinding>& findings,
                const Container& container,
                const plan::Node& node) {
  const auto signal = stop_signal_of(container);
  // see start_lame_duck() in container_executor.cc
  const bool is_supported = signal == "SIGUSR2" || signal == "SIGTERM";
  if (!is_supported && node.executor.type == "podman" && has_restart_policy(container)) {
    findings.push_back(
        {fmt::format("{} cannot be drained: Podman restarts it as soon as it exits, unless Podman "
                     "itself stops it, which sends {}",
                     container.name,
                     signal),
         "recreate it with --stop-signal SIGUSR2 (stop_signal in its Compose file), one server at "
         "a time: this disconnects its clients"});
    return;
  }
  if (signal != "SIGUSR2") {
    findings.push_back({fmt::format("a stop by the engine or a reboot disconnects all clients at "
                                    "once: the stop signal is {}",
                                    signal),
                        std::string("natsctl drains it during an upgrade; for other stops: ") +
                            (compose_of(container) ? kComposeStopHint : kEngineStopHint),
                        false});
    return;
  }
  const auto configured = container.response["Config"].find("StopTimeout");
  const base::nanoseconds stop_timeout = configured && configured->is_number()
                                             ? std::chrono::seconds(configured->integer())
                                             : kStopTimeout;
  const plan::Policy::Drain defaults;
  if (stop_timeout >= defaults.duration) return;
  findings.push_back(
      {fmt::format("a stop by the engine kills it after {}, during lame duck mode",
                   base::format_duration(stop_timeout)),
       fmt::format("stop_grace_period must be longer than lame_duck_duration (default: {})",
                   base::format_duration(defaults.duration)),
       false});
}

void check_restart(std::vector<AuditFinding>& findings,
                   const Container& container,
                   const plan::ExecutorSpec& executor,
                   bool is_held) {
  if (is_held) {
    findings.push_back(
        {fmt::format("{} is held by an interrupted natsctl run: the engine does not restart it",
                     container.name),
         "natsctl resume",
         false});
  } else if (!has_restart_policy(container) && executor.service.empty()) {
    findings.push_back(
        {fmt::format("{} stays down after a reboot: it has no restart policy", container.name),
         executor.type == "podman" ? "recreate it with --restart always, or use a systemd unit"
                                   : "docker update --restart unless-stopped " + container.name,
         false});
  }
}

void check_command(std::vector<AuditFinding>& findings,
                   const Container& container,
                   const plan::Node& node) {
  const auto words = plan::without_secrets(container.command);
  std::vector<std::string> missing;
  const auto require = [&](const std::string& word) {
    const bool is_present =
        std::any_of(words.begin(), words.end(), [&](const std::string& argument) {
          return argument == word || argument.ends_with("=" + word);
        });
    if (!is_present) missing.push_back(word);
  };
  if (!node.config.empty()) require(node.config.string());
  for (const auto& argument : plan::without_secrets(node.args))
    require(argument);
  if (missing.empty()) return;
  findings.push_back({fmt::format("the plan has {}, but the container runs {}",
                                  base::join(missing, " "),
                                  base::join(words, " ")),
                      "a container keeps its own command; use the same arguments in the plan, as "
                      "natsctl discover does",
                      false});
}

void check_compose(std::vector<AuditFinding>& findings,
                   const Container& container,
                   const std::optional<std::string>& error) {
  const auto compose = compose_of(container);
  if (!compose || error == "") return;
  if (error) {
    findings.push_back({*error, "update image: in that file after the upgrade", false});
    return;
  }
  findings.push_back(
      {fmt::format(
           "{} is service {} of the Compose project {}: natsctl does not update its image in {}",
           container.name,
           compose->service,
           compose->project,
           compose->file),
       "update image: in that file after the upgrade, or let natsctl do it (update_compose: true "
       "in executor); until then, `compose up` restores the old image",
       false});
}

}  // namespace

std::vector<AuditFinding> audit(const Container& container,
                                const plan::Node& node,
                                const AuditContext& context) {
  std::vector<AuditFinding> findings;
  check_lifecycle(findings, container, node.executor);
  check_address(findings, container, node);
  check_dependent_containers(findings, container, context.containers);
  check_stop(findings, container, node);
  check_restart(findings, container, node.executor, context.is_held);
  check_command(findings, container, node);
  check_compose(findings, container, context.compose_error);
  return findings;
}

std::string describe(const Container& container, const std::string& engine) {
  auto text = fmt::format("{}: container {} ({}), image {} ({})",
                          engine,
                          container.name,
                          short_id(container.id),
                          container.response["Config"]["Image"].text(),
                          short_id(container.image));
  if (container.running) text += ", since " + container.started_text.substr(0, 19);
  text += ", restart " + restart_policy_of(container)["Name"].text();
  if (const auto compose = compose_of(container)) text += ", Compose project " + compose->project;
  return text;
}

}  // namespace platform
