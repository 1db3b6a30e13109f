// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "platform/executor.h"

#include <map>
#include <string>
#include <vector>

// Checks a systemd unit that runs a NATS server. No I/O.
namespace platform {

// A systemd unit and its properties as reported by `systemctl show`, such as KillSignal=2.
// Source: org.freedesktop.systemd1(5).
struct SystemdUnit {
  std::string name;
  std::map<std::string, std::string> properties;
  bool is_user_unit = false;           // managed by `systemctl --user`
  bool ends_with_session = false;      // its service manager stops when the user logs out
  ServerContext running_context = {};  // context of the running server; empty if not running
  std::string environment_files = {};  // concatenated contents of all EnvironmentFile= files
  std::vector<std::string> unreadable_files = {};     // EnvironmentFile= files that cannot be read
  std::vector<std::string> inherited_variables = {};  // names of the service manager's variables

  static SystemdUnit read(std::string name, const std::vector<std::string>& lines);
  const std::string& operator[](const std::string& property) const;

  // Returns the variables that the unit sets. Its files override Environment=.
  std::map<std::string, std::string> variables() const;
  // Returns the words of ExecStart=, with the variables of `context`. systemd omits quotes, so an
  // argument with spaces looks like several arguments.
  std::vector<std::string> arguments(const ServerContext& context) const;

  // Returns the systemctl command line that applies `verb` to this unit. For example, "enable"
  // yields "sudo systemctl enable nats.service".
  std::string command(const std::string& verb) const;
  // Returns instructions for adding `lines` to the unit's [Service] section.
  std::string change(const std::vector<std::string>& lines) const;
};

// Reports unit settings that would cause problems during an upgrade or a reboot.
findings::Findings audit_unit(const SystemdUnit& unit, const plan::Node& node);

}  // namespace platform
