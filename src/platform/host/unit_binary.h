// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/host/host_response.h"

#include <cstdint>
#include <string>
#include <vector>

// The binary that a systemd unit runs. natsctl upgrades this binary in place instead of editing the
// unit, so that the operator's usual tools report the correct version afterwards (invariant I26):
//
// - If the binary belongs to a Debian package and apt offers the new version, dpkg installs that
//   package.
// - If the unit uses a symlink to a versioned path, the release is installed alongside and the
//   symlink is switched atomically. The target may contain only the binary and its documentation.
// - Otherwise the file is replaced atomically. If it belongs to a Debian package, a diversion
//   prevents dpkg from overwriting it until the package catches up with the active release.
//
// unit_binary.sh makes these changes on the host. The functions here only check and describe them.
// No I/O.
namespace platform {

// Describes the binary that a systemd unit runs, as reported by the `program` subcommand of
// host_script.sh.
struct UnitBinary {
  std::string path = {};  // with symlinks resolved; empty if unknown
  std::uint64_t bytes = 0;
  std::uint64_t free_bytes = 0;  // free space on the binary's file system
  bool is_protected = false;     // natsctl cannot replace the file
  // The directories in the path that others can modify, if none of them can replace the file:
  // "/usr/local (group staff)". `chmod_command` revokes that access, and is empty if it cannot.
  std::string shared_directories = {};
  std::string chmod_command = {};
  bool loses_attributes = false;  // the path's owner cannot keep the file's group or capabilities
  bool has_own_root = false;      // the unit has RootDirectory= or RootImage=
  bool natsctl_is_root = false;   // directly or with sudo
  // The path that the process reports, if the unit names another one, or only root can replace it.
  std::string unnamed_path = {};
  // The running binary, if a rollback must not install it because it does not come from the unit.
  std::string foreign_path = {};
  // The versions of the file on disk and of the running process. Empty if unknown.
  std::string installed_version = {};
  std::string running_version = {};
  std::string release = {};                   // the staged release that is identical to the file
  std::vector<std::string> other_units = {};  // other units that run the same file
  std::string package = {};                   // the Debian package that owns the file
  std::string rpm = {};                       // the RPM package that owns the file
  std::string package_version = {};  // Debian or RPM version; empty if the package is broken
  bool is_held = false;              // apt-mark hold
  // The binary's path in its Debian package, and the path that dpkg writes to instead. Both are set
  // only if the binary is diverted with dpkg-divert.
  std::string diverted = {};
  std::string original = {};
  // The path of the new binary, and the symlink that will be updated to select it. Both are set
  // only if the new release is installed alongside the old one instead of replacing it.
  std::string next_path = {};
  std::string link = {};

  static UnitBinary read(const HostResponse& response);
};

// Reports problems that prevent replacing the binary with `release`, and side effects that the
// operator should know about.
findings::Findings audit_unit_binary(const UnitBinary& binary,
                                     const plan::Node& node,
                                     const plan::Release& release);

// Describes how the binary will be replaced, for Executor::describe_change().
std::string describe_binary_change(const UnitBinary& binary, const plan::Release& release);

// Returns the steps that the operator must take later if the installed binary no longer matches its
// Debian or RPM package. The sentences omit node and host names so that duplicates can be merged.
std::vector<std::string> binary_follow_ups(const UnitBinary& binary);

}  // namespace platform
