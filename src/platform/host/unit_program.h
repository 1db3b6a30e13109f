// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/host/host_response.h"

#include <cstdint>
#include <string>
#include <vector>

// The program that a systemd unit runs. natsctl does not change the unit. It makes that program the new
// release, so that the owner's commands tell the truth afterwards (I26):
//
// - If a Debian package owns it and apt offers the release, dpkg installs that package.
// - If a link leads to it whose target names its version, the release is installed beside it, and one
//   rename moves the link. Nothing but the program and its documents may be behind that link.
// - Otherwise one rename replaces the file. If a Debian package owns it, a diversion keeps the package
//   from bringing its own binary back. The diversion ends when the package has the active release.
//
// program.sh does this on the host. The functions here describe it, and are pure.
namespace platform {

// The response to the verb `program` of host_script.sh.
struct UnitProgram {
  std::string path = {};  // without symbolic links; empty if it is unknown
  std::uint64_t bytes = 0;
  std::uint64_t free_bytes = 0;  // on its file system
  bool is_protected = false;     // natsctl cannot replace the file
  bool is_redirectable = false;  // the server's user controls its path, but cannot replace it
  bool has_own_root = false;     // the unit has RootDirectory= or RootImage=
  bool natsctl_is_root = false;  // directly or with sudo
  // The versions of the file and of the server's process; empty if they are unknown.
  std::string installed_version = {};
  std::string running_version = {};
  std::string release = {};                   // the staged release with the content of the file
  std::vector<std::string> other_units = {};  // they run the same file
  std::string package = {};                   // the Debian package that owns it
  std::string rpm = {};                       // the RPM package that owns it
  std::string package_version = {};           // of either; empty if it is broken
  bool is_held = false;                       // apt-mark hold
  // With a diversion: the path in the package, and where dpkg puts that file instead.
  std::string diverted = {};
  std::string original = {};
  // If the planned release is installed beside the program: its place, and the link that then moves.
  std::string next_path = {};
  std::string link = {};

  static UnitProgram read(const HostResponse& response);
};

// Finds what keeps the program from becoming the release, and what the operator should know before.
findings::Findings audit_program(const UnitProgram& program,
                                 const plan::Node& node,
                                 const plan::Release& release);

// Returns the phrase for Executor::describe_change().
std::string describe_program_change(const UnitProgram& program, const plan::Release& release);

// Returns what is left to do as long as the program and its package differ. The sentences name
// neither the node nor its host, so that equal ones are shown once.
std::vector<std::string> program_follow_ups(const UnitProgram& program);

}  // namespace platform
