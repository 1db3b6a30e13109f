// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_target.h"

#include "base/process.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/transport.h"

#include <array>
#include <mutex>
#include <utility>

#include <fmt/format.h>

namespace net {

namespace {

constexpr std::array kTargetOptions = {
    "HostName", "Port", "User", "HostKeyAlias", "ProxyJump", "ProxyCommand"};

// Sets `id`. A host whose /etc is read-only draws a new machine ID at each boot, and mounts it from
// /run. Source: machine-id(5)
constexpr const char* kMachineIdScript =
    "id=$({ for type in ed25519 ecdsa rsa; do cat /etc/ssh/ssh_host_${type}_key.pub && break; "
    "done; "
    "[ /etc/machine-id -ef /run/machine-id ] || cat /etc/machine-id; } 2>/dev/null | sha256sum); "
    "id=${id%% *}";

struct PinnedTargets {
  std::mutex mutex;
  std::map<std::pair<std::string, plan::fs::path>, SshTarget> by_destination;
};

PinnedTargets& pinned_targets() {
  static auto* const kAll = new PinnedTargets();  // tunnels may reconnect during exit()
  return *kAll;
}

}  // namespace

base::Result<SshSettings> read_ssh_settings(const plan::ExecutorSpec& spec) {
  base::Command command{.argv = {"ssh", "-G"}, .separate_stderr = true};
  if (!spec.ssh_config.empty())
    command.argv.insert(command.argv.end(), {"-F", spec.ssh_config.string()});
  command.argv.insert(command.argv.end(), {"--", spec.host});
  // Disable keep_alive, because renewing a lease may need the connection that is being opened.
  const base::WaitScope scope({.stop = base::wait_context().stop});
  const auto result = TRY(base::run_command(command));
  if (!result.ok())
    return base::Error(base::ErrorCode::invalid,
                       "ssh: " + std::string(base::trim(result.errors + result.output)));

  SshSettings settings;
  for (const auto& line : base::split(result.output, '\n')) {
    for (const auto* option : kTargetOptions) {
      const auto prefix = base::lower(option) + " ";
      if (line.starts_with(prefix)) settings[option] = line.substr(prefix.size());
    }
  }
  if (settings.contains("HostName")) return settings;
  return base::Error(base::ErrorCode::protocol, spec.host + ": ssh -G reports no hostname");
}

base::Result<Machine> identify_machine(const plan::ExecutorSpec& spec) {
  const auto script = std::string(kMachineIdScript) +
                      "; read -r boot </proc/sys/kernel/random/boot_id; "
                      "printf '\\nnatsctl-machine %s %s' \"$id\" \"$boot\"";
  const auto result = TRY(ssh_transport(spec)->run({.argv = {"sh", "-c", script}}));
  // Earlier lines come from the login shell.
  const auto words = base::split(result.output.substr(result.output.rfind('\n') + 1), ' ');
  if (words.size() == 3 && words[0] == "natsctl-machine") return Machine{words[1], words[2]};
  return base::Error(base::ErrorCode::protocol, spec.host + ": the host did not identify itself");
}

void pin_ssh_target(const plan::ExecutorSpec& spec, SshTarget target) {
  auto& all = pinned_targets();
  const std::lock_guard lock(all.mutex);
  all.by_destination[{spec.host, spec.ssh_config}] = std::move(target);
}

std::optional<SshTarget> pinned_ssh_target(const plan::ExecutorSpec& spec) {
  auto& all = pinned_targets();
  const std::lock_guard lock(all.mutex);
  const auto at = all.by_destination.find({spec.host, spec.ssh_config});
  return at == all.by_destination.end() ? std::nullopt : std::optional(at->second);
}

// The login shell may not be a POSIX shell, so it gets only a simple command.
std::string guard_command_line(const std::string& machine_id, const std::string& line) {
  const auto script =
      fmt::format(R"({}; [ "$id" = "$0" ] || {{ echo {} >&2; exit 255; }}; exec "$@")",
                  kMachineIdScript,
                  kOtherMachine);
  return base::shell_line({"sh", "-c", script, machine_id}) + " " + line;
}

}  // namespace net
