// SPDX-License-Identifier: Apache-2.0
#include "platform/machine.h"

#include "base/files.h"
#include "base/text.h"
#include "net/transport.h"
#include "platform/host/host_executor.h"

#include <fmt/core.h>

namespace platform {

const findings::Kind kCannotReboot(
    {.id = "cannot-reboot",
     .severity = findings::Severity::error,
     .why = "The reboot would lose a server, its data, or the run.",
     .explanation = "natsctl reboots a host that it reaches over ssh, if systemd starts its "
                    "servers at boot and their stores survive. The meta group and every replicated "
                    "stream must keep a quorum without the servers of that host. For other "
                    "machines, pass your own command to --run-local."});

namespace {

base::Result<HostResponse> ask_machine(const plan::Node& node,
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

}  // namespace

std::string why_no_commands(const plan::Node& node) {
  return node.executor.is_pod() ? "natsctl has no shell on the Kubernetes node of its Pod" : "";
}

base::Result<base::CommandResult> run_on_machine(const plan::Node& node,
                                                 const std::string& command,
                                                 base::nanoseconds timeout) {
  const auto response =
      TRY(ask_machine(node, {"maintain", command}, {.argv = {}, .timeout = timeout}));
  return base::CommandResult{
      .status = static_cast<int>(TRY(base::parse_int(response.value("status")))),
      .output = base::join(response.values("output"), "\n")};
}

base::Result<std::string> installed_version(const plan::Node& node) {
  if (!has_own_unit(node)) return std::string();
  return TRY(ask_machine(node, {"installed", node.executor.dir.string(), node.executor.service}))
      .value("version");
}

base::Result<Boot> read_boot(const plan::Node& node) {
  const auto response = TRY(ask_machine(node, {"boot", "", ""}));
  return Boot{.id = response.value("id"), .is_requested = response.is_set("requested")};
}

base::Result<findings::Findings> audit_reboot(const plan::Node& node, const plan::fs::path& store) {
  const auto& spec = node.executor;
  findings::Findings found;
  const auto add = [&](const std::string& what, const std::string& remedy) {
    found.push_back(kCannotReboot.at(node.name, what, remedy));
    return found;
  };
  if (spec.runs_image())
    return add("It runs in a container or a Pod.", "Drain its machine with --run-local instead.");
  const auto boot = TRY(ask_machine(node, {"boot", spec.service, store.string()}));
  if (boot.value("id") == base::trim(base::read_or_empty("/proc/sys/kernel/random/boot_id")))
    return add("natsctl itself runs on its host.", "Run natsctl on another machine, with --ssh.");
  const auto state = boot.value("UnitFileState");
  if (spec.service.empty() || spec.user_unit) {
    add("No system unit starts it at boot.", "Run the server as a unit of systemd.");
  } else if (state == "enabled-runtime" || state == "transient" ||
             (state != "enabled" && (boot.value("WantedBy") + boot.value("RequiredBy")).empty())) {
    add("Its unit would not start at boot.", "Run `systemctl enable " + spec.service + "` there.");
  }
  if (!store.empty() && is_volatile(boot))
    add(fmt::format("Its store {} does not survive a reboot.", store.string()),
        "Move the store to a disk, and out of /tmp.");
  return found;
}

std::string why_no_retirement(const plan::Node& node) {
  if (node.executor.runs_image()) return "it runs in a container";
  return node.executor.start.empty() ? "" : "your own supervisor would start it again";
}

base::Result<void> retire_unit(const plan::Node& node) {
  if (has_own_unit(node)) TRY(ask_machine(node, {"retire", node.executor.service}));
  return {};
}

base::Result<void> reinstate_unit(const plan::Node& node) {
  if (has_own_unit(node)) TRY(ask_machine(node, {"reinstate", node.executor.service}));
  return {};
}

}  // namespace platform
