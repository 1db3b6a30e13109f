// SPDX-License-Identifier: Apache-2.0
#include "platform/host/unit_binary.h"

#include "base/first_few.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/units.h"
#include "platform/audit.h"
#include "platform/version_line.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

const findings::Kind kProgramNotReplaceable(
    {.id = "program-not-replaceable",
     .severity = findings::Severity::error,
     .why = "The unit would restart with the old version.",
     .explanation =
         "natsctl leaves the systemd unit unchanged and replaces the binary that it runs. This "
         "requires write access to the binary's directory and enough space for a second copy. If "
         "/usr is read-only, point the unit at a binary in a writable location, such as /opt."});

const findings::Kind kRestartChangesRelease(
    {.id = "restart-changes-release",
     .severity = findings::Severity::error,
     .why = "A restart would change the server's version without any upgrade checks.",
     .explanation = "The server is running the target version, but its binary has since been "
                    "replaced on disk, for example by apt. natsctl will not reinstall the binary, "
                    "because it skips servers that already run the target version."});

const findings::Kind kProgramMayChange(
    {.id = "program-changes-early",
     .severity = findings::Severity::note,
     .why = "After a crash or reboot, the server may start with a different version.",
     .explanation = "Normally, the old binary stays in place until natsctl has drained and stopped "
                    "the server. This is not the case if the binary has already been replaced, or "
                    "if several units share it. Upgrading the first of those units replaces the "
                    "binary for all of them, including units that are not in the plan. In either "
                    "case, natsctl saves the running binary for rollback."});

const findings::Kind kVersionedPath(
    {.id = "versioned-path",
     .severity = findings::Severity::note,
     .why =
         "natsctl replaces the binary in place, so the version number in its path will be wrong.",
     .explanation =
         "natsctl does not change the unit. If the unit runs its binary through a symlink to a "
         "versioned directory or file, natsctl installs the new release alongside and updates the "
         "symlink. This is not possible if the directory contains other files, such as a config or "
         "data, or if the server's user owns the directory but cannot change the symlink."});

std::uint64_t number_in(const HostResponse& response, const char* name) {
  const auto number = base::parse_int(response.value(name));
  return number ? static_cast<std::uint64_t>(*number) : 0;
}

void check_replaceable(AuditReport& report, const UnitBinary& program) {
  if (program.has_own_root) {
    report.add(kProgramNotReplaceable,
               "The unit runs the server in a separate root directory.",
               "Use executor.install and executor.start instead of executor.service.");
  } else if (program.is_protected && program.natsctl_is_root) {
    report.add(kProgramNotReplaceable,
               fmt::format("{} is immutable, or on a read-only file system.", program.path),
               "Upgrade with the tool that manages this file, such as nixos-rebuild, or point the "
               "unit at a copy in a writable directory, such as /opt/nats.");
  } else if (!program.unnamed_path.empty()) {
    report.add(kProgramNotReplaceable,
               fmt::format("The server claims to run {}, but its unit does not name that binary.",
                           program.unnamed_path),
               fmt::format("If the path is correct, add `AssertFileIsExecutable={}` to the [Unit] "
                           "section. Otherwise, restart the unit.",
                           program.unnamed_path));
  } else if (program.is_redirectable) {
    report.add(
        kProgramNotReplaceable,
        fmt::format("Another user controls the path of {}, but cannot replace the file itself.",
                    program.path),
        "Let only root modify the directories in the path, or give them all to one user.");
  } else if (program.loses_attributes) {
    report.add(kProgramNotReplaceable,
               fmt::format("{} is in the directory of another user, who cannot give a new binary "
                           "the same group and capabilities.",
                           program.path),
               "Move the binary to a directory of root, such as /usr/local/bin.");
  } else if (!program.foreign_path.empty()) {
    report.add(kProgramNotReplaceable,
               fmt::format("The server runs {}, which a rollback could not safely install as {}.",
                           program.foreign_path,
                           program.path),
               "Restart the unit, so that it runs its own binary.");
  } else if (program.is_protected || (!program.package.empty() && !program.natsctl_is_root)) {
    report.add(kProgramNotReplaceable,
               fmt::format("Only root can replace {}.", program.path),
               "Use --sudo, or `sudo: true` in the plan's executor.");
  } else if (const auto required = 2 * program.bytes; program.free_bytes < required) {
    report.add(kProgramNotReplaceable,
               fmt::format("The disk that holds {} is full.", program.path),
               fmt::format("Make sure that at least {} is free.", base::format_bytes(required)));
  }
}

}  // namespace

UnitBinary UnitBinary::read(const HostResponse& response) {
  return {.path = response.value("program"),
          .bytes = number_in(response, "bytes"),
          .free_bytes = 1024 * number_in(response, "free"),
          .is_protected = response.is_set("protected"),
          .is_redirectable = !response.value("redirectable").empty(),
          .loses_attributes = response.is_set("unpreserved"),
          .has_own_root = response.is_set("own_root"),
          .natsctl_is_root = response.is_set("root"),
          .unnamed_path = response.value("unnamed"),
          .foreign_path = response.value("foreign"),
          .installed_version = parse_version_output(response.value("installed")),
          .running_version = parse_version_output(response.value("running")),
          .release = response.value("release"),
          .other_units = response.values("shared"),
          .package = response.value("package"),
          .rpm = response.value("rpm"),
          .package_version = response.value("package_version"),
          .is_held = response.is_set("held"),
          .diverted = response.value("diverted"),
          .original = response.value("original"),
          .next_path = response.value("next_program"),
          .link = response.value("link")};
}

findings::Findings audit_unit_binary(const UnitBinary& program,
                                     const plan::Node& node,
                                     const plan::Release& release) {
  AuditReport report{node.name};
  if (program.path.empty()) return {};  // a missing unit or server is reported elsewhere

  const auto& installed = program.installed_version;
  const auto& running = program.running_version;
  const bool was_replaced = !installed.empty() && !running.empty() && installed != running;
  const auto replaced =
      fmt::format("The server is running {}, but its binary {} has been replaced with {}.",
                  running,
                  program.path,
                  installed);
  if (was_replaced && running == release.version && program.other_units.empty()) {
    report.add(kRestartChangesRelease,
               replaced,
               fmt::format("Upgrade with `--to {}`, or reinstall {}.", installed, running));
  } else if (was_replaced) {
    report.add(
        kProgramMayChange, replaced, "Do not restart the server manually before the upgrade.");
  }

  if (installed == release.version || running == release.version) return report.found;
  check_replaceable(report, program);
  if (!program.other_units.empty()) {
    auto units = program.other_units;
    units.push_back(node.executor.service);
    std::ranges::sort(units);
    report.add(
        kProgramMayChange,
        fmt::format("The units {} share the binary {}.", base::first_few(units, 3), program.path),
        "Upgrade all of these units in one run, or give each its own binary.");
  }

  if (program.link.empty() && !installed.empty() &&
      program.path.find(installed) != std::string::npos)
    report.add(
        kVersionedPath,
        fmt::format("The path of the unit's binary, {}, contains a version number.", program.path),
        "Point the unit at a symlink to a root-owned directory that contains only the binary.");
  return report.found;
}

std::string describe_binary_change(const UnitBinary& program, const plan::Release& release) {
  if (!program.link.empty())
    return fmt::format(
        "{} is installed, and the symlink {} is updated", program.next_path, program.link);
  if (release.package.empty()) {
    return fmt::format(
        "{} is replaced{}",
        program.path,
        program.package.empty() ? "" : "; dpkg-divert stops apt from overwriting it");
  }

  auto package = release.package;
  std::replace(package.begin(), package.end(), '=', ' ');
  const bool is_installed = release.package == program.package + "=" + program.package_version;
  return fmt::format("{} {}{}{}",
                     is_installed ? "apt has already installed" : "apt installs",
                     package,
                     program.is_held ? " (the package stays on hold)" : "",
                     program.diverted.empty() ? "" : "; the dpkg diversion is removed");
}

std::vector<std::string> binary_follow_ups(const UnitBinary& program) {
  if (program.release.empty()) return {};  // not installed by natsctl
  if (!program.package.empty() && program.package_version.empty()) {
    return {
        fmt::format("The package {} is only partially installed. Repair it on the affected host:\n "
                    " sudo SYSTEMD_OFFLINE=1 dpkg --configure -a",
                    program.package)};
  }

  if (!program.diverted.empty()) {
    return {
        fmt::format("A diversion keeps apt from updating {0}. Once the package {1} is at {2} or "
                    "later, remove the diversion on each host:\n  sudo dpkg-divert --no-rename "
                    "--remove {3} && sudo mv {4} {3}",
                    program.diverted,
                    program.package,
                    program.release,
                    base::shell_word(program.diverted),
                    base::shell_word(program.original))};
  }

  if (program.rpm.empty() || program.package_version == program.release) return {};
  return {fmt::format(
      "Updating the package {0} would overwrite {1}, possibly with an older version. Lock the "
      "package on each host until {2} is available:\n  sudo dnf versionlock add {0}",
      program.rpm,
      program.path,
      program.release)};
}

}  // namespace platform
