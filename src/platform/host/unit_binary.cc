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

const findings::Kind kBinaryNotReplaceable(
    {.id = "binary-not-replaceable",
     .severity = findings::Severity::error,
     .why = "The unit would restart with the old version.",
     .explanation =
         "natsctl leaves the systemd unit unchanged and replaces the binary that it runs. This "
         "requires write access to the binary's directory and enough space for a second copy. If "
         "/usr is read-only, point the unit at a binary in a writable location, such as /opt."
         "\n\nRoot writes nothing below a directory that a group can modify, even a group "
         "without members. A unit, a container or a setgid program can give a process that group, "
         "and the process could then redirect root's write to any file."});

const findings::Kind kRestartChangesVersion(
    {.id = "restart-changes-version",
     .severity = findings::Severity::error,
     .why = "A restart would change the server's version without any upgrade checks.",
     .explanation = "The server is running the target version, but its binary has since been "
                    "replaced on disk, for example by apt. natsctl will not reinstall the binary, "
                    "because it skips servers that already run the target version."});

const findings::Kind kBinaryChangesEarly(
    {.id = "binary-changes-early",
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

void check_replaceable(AuditReport& report, const UnitBinary& binary) {
  if (binary.has_own_root) {
    report.add(kBinaryNotReplaceable,
               "The unit runs the server in a separate root directory.",
               "Use executor.install and executor.start instead of executor.service.");
  } else if (binary.is_protected && binary.natsctl_is_root) {
    report.add(kBinaryNotReplaceable,
               fmt::format("{} is immutable, or on a read-only file system.", binary.path),
               "Upgrade with the tool that manages this file, such as nixos-rebuild, or point the "
               "unit at a copy in a writable directory, such as /opt/nats.");
  } else if (!binary.unnamed_path.empty()) {
    report.add(kBinaryNotReplaceable,
               fmt::format("The server claims to run {}, but its unit does not name that binary.",
                           binary.unnamed_path),
               fmt::format("If the path is correct, add `AssertFileIsExecutable={}` to the [Unit] "
                           "section. Otherwise, restart the unit.",
                           binary.unnamed_path));
  } else if (!binary.shared_directories.empty()) {
    report.add(
        kBinaryNotReplaceable,
        fmt::format("Root does not replace {}, because others can write to {}.",
                    binary.path,
                    binary.shared_directories),
        binary.chmod_command.empty()
            ? "Let only root modify the directories in the path, or give them all to one user."
            : fmt::format("Run `{}` on the host.", binary.chmod_command));
  } else if (binary.loses_attributes) {
    report.add(kBinaryNotReplaceable,
               fmt::format("{} is in the directory of another user, who cannot give a new binary "
                           "the same group and capabilities.",
                           binary.path),
               "Move the binary to a directory of root, such as /usr/local/bin.");
  } else if (!binary.foreign_path.empty()) {
    report.add(kBinaryNotReplaceable,
               fmt::format("The server runs {}, which a rollback could not safely install as {}.",
                           binary.foreign_path,
                           binary.path),
               "Restart the unit, so that it runs its own binary.");
  } else if (binary.is_protected || (!binary.package.empty() && !binary.natsctl_is_root)) {
    report.add(kBinaryNotReplaceable,
               fmt::format("Only root can replace {}.", binary.path),
               "Use --sudo, or `sudo: true` in the plan's executor.");
  } else if (const auto required = 2 * binary.bytes; binary.free_bytes < required) {
    report.add(kBinaryNotReplaceable,
               fmt::format("The disk that holds {} is full.", binary.path),
               fmt::format("Make sure that at least {} is free.", base::format_bytes(required)));
  }
}

}  // namespace

UnitBinary UnitBinary::read(const HostResponse& response) {
  return {.path = response.value("program"),
          .bytes = number_in(response, "bytes"),
          .free_bytes = 1024 * number_in(response, "free"),
          .is_protected = response.is_set("protected"),
          .shared_directories = response.value("redirectable"),
          .chmod_command = response.value("chmod"),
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

findings::Findings audit_unit_binary(const UnitBinary& binary,
                                     const plan::Node& node,
                                     const plan::Release& release) {
  AuditReport report{node.name};
  if (binary.path.empty()) return {};  // a missing unit or server is reported elsewhere

  const auto& installed = binary.installed_version;
  const auto& running = binary.running_version;
  const bool was_replaced = !installed.empty() && !running.empty() && installed != running;
  const auto replaced =
      fmt::format("The server is running {}, but its binary {} has been replaced with {}.",
                  running,
                  binary.path,
                  installed);
  if (was_replaced && running == release.version && binary.other_units.empty()) {
    report.add(kRestartChangesVersion,
               replaced,
               fmt::format("Upgrade with `--to {}`, or reinstall {}.", installed, running));
  } else if (was_replaced) {
    report.add(
        kBinaryChangesEarly, replaced, "Do not restart the server manually before the upgrade.");
  }

  if (installed == release.version || running == release.version) return report.found;
  check_replaceable(report, binary);
  if (!binary.other_units.empty()) {
    auto units = binary.other_units;
    units.push_back(node.executor.service);
    std::ranges::sort(units);
    report.add(
        kBinaryChangesEarly,
        fmt::format("The units {} share the binary {}.", base::first_few(units, 3), binary.path),
        "Upgrade all of these units in one run, or give each its own binary.");
  }

  if (binary.link.empty() && !installed.empty() && binary.path.contains(installed))
    report.add(
        kVersionedPath,
        fmt::format("The path of the unit's binary, {}, contains a version number.", binary.path),
        "Point the unit at a symlink to a root-owned directory that contains only the binary.");
  return report.found;
}

std::string describe_binary_change(const UnitBinary& binary, const plan::Release& release) {
  if (!binary.link.empty())
    return fmt::format(
        "{} is installed, and the symlink {} is updated", binary.next_path, binary.link);
  if (release.package.empty()) {
    return fmt::format("{} is replaced{}",
                       binary.path,
                       binary.package.empty() ? "" : "; dpkg-divert stops apt from overwriting it");
  }

  auto package = release.package;
  std::replace(package.begin(), package.end(), '=', ' ');
  const bool is_installed = release.package == binary.package + "=" + binary.package_version;
  return fmt::format("{} {}{}{}",
                     is_installed ? "apt has already installed" : "apt installs",
                     package,
                     binary.is_held ? " (the package stays on hold)" : "",
                     binary.diverted.empty() ? "" : "; the dpkg diversion is removed");
}

std::vector<std::string> binary_follow_ups(const UnitBinary& binary) {
  if (binary.release.empty()) return {};  // not installed by natsctl
  if (!binary.package.empty() && binary.package_version.empty()) {
    return {
        fmt::format("The package {} is only partially installed. Repair it on the affected host:\n "
                    " sudo SYSTEMD_OFFLINE=1 dpkg --configure -a",
                    binary.package)};
  }

  if (!binary.diverted.empty()) {
    return {
        fmt::format("A diversion keeps apt from updating {0}. Once the package {1} is at {2} or "
                    "later, remove the diversion on each host:\n  sudo dpkg-divert --no-rename "
                    "--remove {3} && sudo mv {4} {3}",
                    binary.diverted,
                    binary.package,
                    binary.release,
                    base::shell_word(binary.diverted),
                    base::shell_word(binary.original))};
  }

  if (binary.rpm.empty() || binary.package_version == binary.release) return {};
  return {fmt::format(
      "Updating the package {0} would overwrite {1}, possibly with an older version. Lock the "
      "package on each host until {2} is available:\n  {3}",
      binary.rpm,
      binary.path,
      binary.release,
      base::printed_command({"sudo", "dnf", "versionlock", "add"}, {binary.rpm}))};
}

}  // namespace platform
