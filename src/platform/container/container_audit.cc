// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_audit.h"

#include "base/text.h"
#include "plan/secret_arguments.h"
#include "platform/audit.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

constexpr base::nanoseconds kStopTimeout =
    std::chrono::seconds(10);  // default. Source: docker stop --help

const findings::Kind kContainerUnsupported(
    {.id = "container-unsupported",
     .severity = findings::Severity::error,
     .why = "natsctl cannot safely drain and replace this container.",
     .explanation =
         "natsctl drains the server and creates the new container from the stopped one. The "
         "container must therefore still exist after its process exits, and must use either its "
         "own network or the host's. Podman restarts a container that has a restart policy unless "
         "Podman itself stopped it, so the stop signal must be SIGUSR2 or SIGTERM. Recreating a "
         "container manually disconnects its clients, so do it one server at a time."});

const findings::Kind kContainerPaused(
    {.id = "container-paused",
     .severity = findings::Severity::error,
     .why = "A paused server cannot serve clients or be drained.",
     .explanation = "All processes in a paused container are frozen. natsctl does not unpause the "
                    "container, because it may have been paused on purpose."});

const findings::Kind kSharedNetwork(
    {.id = "shared-network",
     .severity = findings::Severity::note,
     .why = "These containers lose their network when the server's container is replaced.",
     .explanation = "A container that was started with --network container:NAME stays attached to "
                    "the old container. Exporters and other sidecars are often run in this way."});

const findings::Kind kContainerArguments(
    {.id = "container-arguments",
     .severity = findings::Severity::note,
     .why = "natsctl reuses the container's command line and ignores the plan's arguments.",
     .explanation =
         "natsctl changes only a container's image. The preflight checks use `config` and `args` "
         "from the plan, so their results are only meaningful if both match the container."});

std::string network_mode(const Container& container) {
  return container.response["HostConfig"]["NetworkMode"].text();
}

// Reports settings with which natsctl cannot guarantee a safe upgrade.
void check_lifecycle(AuditReport& report,
                     const Container& container,
                     const plan::ExecutorSpec& executor) {
  if (container.response["HostConfig"]["AutoRemove"].boolean() && executor.service.empty()) {
    report.add(kContainerUnsupported,
               "The container was started with --rm, so it is deleted when the server exits, and "
               "natsctl knows no systemd unit that would recreate it.",
               "Recreate the container without --rm.");
  }

  const auto mode = network_mode(container);
  if (mode.starts_with("container:") || mode.starts_with("ns:")) {
    report.add(kContainerUnsupported,
               "The container uses the network of another container or pod.",
               "Recreate the container with its own network or with host networking.");
  }

  if (container.response["State"]["Status"].text() == "paused")
    report.add(kContainerPaused,
               "The container is paused.",
               fmt::format("Run `{} unpause CONTAINER`.", executor.type));
}

// Reports addresses that may change: engines assign a new address to a new container unless a fixed
// one is requested.
void check_address(AuditReport& report, const Container& container, const plan::Node& node) {
  const bool is_podman = node.executor.type == "podman";  // can reassign the same address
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
    report.add(
        kUnstableAddress,
        fmt::format("The plan uses the container's dynamically assigned address {}.", address),
        fmt::format("Use the container's name: {}.", base::join(suggestions, ", ")));
  }
}

// Reports containers that share the network of this one and lose it when this one is replaced.
void check_dependent_containers(AuditReport& report,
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
  report.add(kSharedNetwork,
             fmt::format("Other containers share the server's network namespace: {}.",
                         base::join(names, ", ")),
             "Restart these containers after the upgrade.");
}

void check_stop(AuditReport& report, const Container& container, const plan::Node& node) {
  const auto signal = stop_signal_of(container);
  // See restart.sh.
  const bool is_supported = signal == "SIGUSR2" || signal == "SIGTERM";
  if (!is_supported && node.executor.type == "podman" && has_restart_policy(container)) {
    report.add(
        kContainerUnsupported,
        fmt::format("The Podman container has a restart policy, so its stop signal cannot be {}.",
                    signal),
        "Recreate the container with --stop-signal SIGUSR2, or set stop_signal in its Compose "
        "file.");
    return;
  }

  // A plain `compose up` would recreate all changed containers at once.
  const auto* remedy =
      compose_of(container)
          ? "Set stop_signal: SIGUSR2 and stop_grace_period: 150s in the Compose "
            "file, and run `natsctl restart`."
          : "Recreate the container with --stop-signal SIGUSR2 --stop-timeout 150.";
  if (signal != "SIGUSR2") {
    report.add(kAbruptStop, fmt::format("The container's stop signal is {}.", signal), remedy);
    return;
  }

  const auto configured = container.response["Config"].find("StopTimeout");
  const base::nanoseconds stop_timeout = configured && configured->is_number()
                                             ? std::chrono::seconds(configured->integer())
                                             : kStopTimeout;
  const plan::Policy::Drain defaults;
  if (stop_timeout >= defaults.duration) return;
  report.add(kAbruptStop,
             fmt::format("The container runtime would kill the server after {} in lame duck mode.",
                         base::format_duration(stop_timeout)),
             remedy);
}

void check_command(AuditReport& report, const Container& container, const plan::Node& node) {
  const auto words = plan::without_secrets(container.command);
  std::vector<std::string> missing;
  const auto require = [&](const std::string& word) {
    const bool is_present =
        std::any_of(words.begin(), words.end(), [&](const std::string& argument) {
          const auto value = argument.substr(argument.find('=') + 1);
          return argument == word || value == word ||
                 (working_directory_of(container) / value).lexically_normal() == word;
        });
    if (!is_present) missing.push_back(word);
  };
  if (!node.config.empty()) require(node.config.string());
  for (const auto& argument : plan::without_secrets(node.args))
    require(argument);
  if (missing.empty()) return;

  report.add(kContainerArguments,
             fmt::format("The plan specifies `{}`, but the container runs `{}`.",
                         base::join(missing, " "),
                         base::join(words, " ")),
             "Update the plan to match the container's arguments.");
}

}  // namespace

findings::Findings audit_container(const Container& container,
                                   const plan::Node& node,
                                   const AuditContext& context) {
  // audit_orchestrator() refuses this container, and none of the remedies below apply to it.
  if (orchestrator_of(container)) return {};
  AuditReport report{node.name};
  check_lifecycle(report, container, node.executor);
  if (!context.has_cli) {
    report.add(kContainerUnsupported,
               fmt::format("The container's host is missing `{}`, `setsid` or `timeout`.",
                           node.executor.type),
               "Install these tools on the host. natsctl needs them to restart the container.");
  }
  check_address(report, container, node);
  check_dependent_containers(report, container, context.containers);
  check_stop(report, container, node);
  check_command(report, container, node);
  return report.found;
}

}  // namespace platform
