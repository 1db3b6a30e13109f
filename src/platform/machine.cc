// SPDX-License-Identifier: Apache-2.0
#include "platform/machine.h"

#include "base/files.h"
#include "base/shell.h"
#include "base/surroundings.h"
#include "base/text.h"
#include "net/transport.h"
#include "platform/host/host_executor.h"

#include <fmt/core.h>

namespace platform {

const findings::Kind kCannotReboot(
    {.id = "cannot-reboot",
     .severity = findings::Severity::error,
     .why = "A reboot would leave a server down, lose its data, or interrupt the run.",
     .explanation = "natsctl can reboot a host over ssh if systemd starts the servers at boot and "
                    "their JetStream stores are persistent. The meta group and every replicated "
                    "stream must keep quorum while the host is down. For other machines, pass your "
                    "own command to --run-local."});

namespace {

base::Result<HostResponse> run_machine_verb(const plan::Node& node,
                                            const std::vector<std::string>& arguments,
                                            const base::Command& options = {}) {
  const auto& spec = node.executor;
  const auto transport = spec.is_remote() ? net::ssh_transport(spec) : net::local_transport();
  return run_host_script(*transport, spec, arguments, options);
}

bool has_own_unit(const plan::Node& node) {
  return !node.executor.service.empty() && !node.executor.runs_image();
}

// Source: tmpfiles.d(5); most distributions empty /tmp at boot.
bool is_volatile(const HostResponse& boot) {
  const auto type = boot.value("file_system");
  return type == "tmpfs" || type == "ramfs" || base::is_below(boot.value("store"), "/tmp");
}

std::string explain_unknown_need(const std::string& answer) {
  if (answer == "failed") return "`needs-restarting -r` failed";
  if (answer == "no-tool") return "needs-restarting is not installed (package dnf-utils)";
  if (answer == "no-hook")
    return "nothing creates /run/reboot-required for a new kernel (package unattended-upgrades or "
           "update-notifier-common)";
  return "it has neither apt, dnf nor zypper";
}

}  // namespace

std::string find_command_blocker(const plan::Node& node) {
  return node.executor.is_pod() ? "natsctl has no shell access to the Pod's Kubernetes node" : "";
}

std::vector<std::string> custom_commands(const plan::Node& node) {
  return {node.executor.start, node.executor.stop, node.executor.install};
}

base::Result<base::CommandResult> run_on_machine(const plan::Node& node,
                                                 const std::string& command,
                                                 base::nanoseconds timeout) {
  base::Command options{.argv = {}, .timeout = timeout};
  // On this host, the command keeps to the run's contexts, as a hook does.
  if (!node.executor.is_remote()) options.environment = base::operator_command(command).environment;
  const auto response = TRY(run_machine_verb(node, {"maintain", command}, options));
  return base::CommandResult{
      .status = static_cast<int>(TRY(base::parse_int(response.value("status")))),
      .output = base::join(response.values("output"), "\n")};
}

base::Result<std::string> installed_version(const plan::Node& node) {
  if (!has_own_unit(node)) return std::string();
  return TRY(run_machine_verb(node,
                              {"installed", node.executor.dir.string(), node.executor.service}))
      .value("version");
}

base::Result<Boot> read_boot(const plan::Node& node) {
  const auto response = TRY(run_machine_verb(node, {"boot", "", ""}));
  const auto id = response.value("id");
  const auto answer = response.value("requested");
  if (answer == "yes") return Boot{id, RebootNeed::required};
  if (answer == "no") return Boot{id, RebootNeed::not_required};
  return Boot{id, RebootNeed::unknown, explain_unknown_need(answer)};
}

base::Result<findings::Findings> audit_reboot(const plan::Node& node, const plan::fs::path& store) {
  const auto& spec = node.executor;
  findings::Findings found;
  const auto add = [&](const std::string& what, const std::string& remedy) {
    found.push_back(kCannotReboot.at(node.name, what, remedy));
    return found;
  };

  if (spec.runs_image())
    return add("The server runs in a container or a Pod.",
               "Pass your own drain command to --run-local instead.");

  const auto boot = TRY(run_machine_verb(node, {"boot", spec.service, store.string()}));
  if (boot.value("id") == base::trim(base::read_or_empty("/proc/sys/kernel/random/boot_id")))
    return add("natsctl itself is running on the server's host.",
               "Run natsctl from another machine, using --ssh.");

  const auto state = boot.value("UnitFileState");
  if (spec.service.empty() || spec.user_unit) {
    add("The server has no system-wide systemd unit to start it at boot.",
        "Run the server as a systemd service.");
  } else if (state == "enabled-runtime" || state == "transient" ||
             (state != "enabled" && (boot.value("WantedBy") + boot.value("RequiredBy")).empty())) {
    add("The server's unit would not start at boot.",
        "Run `" + base::printed_command({"systemctl", "enable"}, {spec.service}) +
            "` on the host.");
  }

  if (!store.empty() && is_volatile(boot))
    add(fmt::format("The store {} would not survive a reboot.", store.string()),
        "Move the JetStream store to a persistent disk, outside /tmp.");
  return found;
}

std::string find_retirement_blocker(const plan::Node& node) {
  if (node.executor.runs_image()) return "it runs in a container";
  return node.executor.start.empty() ? "" : "its process supervisor would start it again";
}

base::Result<void> retire_unit(const plan::Node& node) {
  if (has_own_unit(node)) TRY(run_machine_verb(node, {"retire", node.executor.service}));
  return {};
}

base::Result<void> reinstate_unit(const plan::Node& node) {
  if (has_own_unit(node)) TRY(run_machine_verb(node, {"reinstate", node.executor.service}));
  return {};
}

}  // namespace platform
