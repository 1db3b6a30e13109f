// SPDX-License-Identifier: Apache-2.0
#include "platform/host/host_place.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/host_name.h"
#include "net/ssh_target.h"

#include <string_view>

namespace platform {

namespace {

constexpr std::string_view kMachinePrefix = "machine ";

// A state directory may be shared by several machines, for example in a home directory on NFS.
Place this_host() {
  constexpr std::size_t kDigits = 16;
  std::error_code missing;
  const bool is_transient = plan::fs::equivalent("/etc/machine-id", "/run/machine-id", missing);
  const auto id = is_transient ? "" : base::read_or_empty("/etc/machine-id");
  return {.settings = {{"the local host", base::host_name()}},
          .identity =
              id.empty() ? "" : std::string(kMachinePrefix) + base::sha256(id).substr(0, kDigits)};
}

std::string name_of_host(const plan::ExecutorSpec& spec, const net::SshSettings& settings) {
  auto name = spec.host;
  if (settings.contains("HostName") && settings.at("HostName") != spec.host_name())
    name += " at " + settings.at("HostName");
  if (settings.contains("ProxyJump")) name += " via " + settings.at("ProxyJump");
  return name;
}

}  // namespace

Place locate_host(plan::ExecutorSpec& spec, const Place* earlier) {
  if (!spec.is_remote()) return this_host();
  auto target = net::pinned_ssh_target(spec).value_or(net::SshTarget());
  if (target.settings.empty()) {
    if (auto settings = net::read_ssh_settings(spec)) target.settings = *std::move(settings);
  }
  if (target.machine.boot.empty()) {
    if (auto machine = net::identify_machine(spec)) target.machine = *std::move(machine);
  }

  Place place{.name = name_of_host(spec, target.settings),
              .settings = target.settings,
              .boot = target.machine.boot};
  if (!target.machine.id.empty()) place.identity = std::string(kMachinePrefix) + target.machine.id;
  if (const auto command = place.settings.find("ProxyCommand"); command != place.settings.end())
    command->second = "a command with the fingerprint " + short_fingerprint(command->second);

  // A host that is down must turn out to be the same machine when it returns.
  if (target.machine.id.empty() && earlier != nullptr &&
      earlier->identity.starts_with(kMachinePrefix))
    target.machine.id = earlier->identity.substr(kMachinePrefix.size());
  net::pin_ssh_target(spec, std::move(target));
  return place;
}

}  // namespace platform
