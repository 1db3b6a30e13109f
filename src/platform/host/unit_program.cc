// SPDX-License-Identifier: Apache-2.0
#include "platform/host/unit_program.h"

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
     .why = "The unit would start the old release again.",
     .explanation =
         "natsctl leaves a systemd unit as it is, and replaces the program that it runs. That "
         "needs the right to write in the program's directory, and room for a second copy. On a "
         "host with a read-only /usr, let the unit run a binary in a writable place, such as "
         "/opt."});

const findings::Kind kRestartChangesRelease(
    {.id = "restart-changes-release",
     .severity = findings::Severity::error,
     .why = "Its next start would change its release, without the checks of an upgrade.",
     .explanation =
         "The server runs the planned release, but the program of its unit was replaced after it "
         "started, for example by apt. natsctl installs a release only on servers that run another "
         "one."});

const findings::Kind kProgramMayChange(
    {.id = "program-changes-early",
     .severity = findings::Severity::note,
     .why = "After a crash or a reboot, the server may start with another release.",
     .explanation =
         "Usually a server starts its old binary until natsctl has drained and stopped it. That "
         "does not hold if its program was replaced already, or if several units run one file. The "
         "upgrade of the first of them replaces it for all, also for those that are not in the "
         "plan. natsctl keeps the running binary for a rollback in either case."});

const findings::Kind kVersionedPath(
    {.id = "versioned-path",
     .severity = findings::Severity::note,
     .why = "natsctl replaces that file, so the path will name the wrong release.",
     .explanation =
         "natsctl does not change the unit. If the unit runs its program through a symbolic link "
         "to a versioned directory or file, natsctl installs the new release beside it and moves "
         "the link. It does not if that directory has other files, such as a config or data, or if "
         "the server's user owns the directory but may not move the link."});

std::uint64_t number_in(const HostResponse& response, const char* name) {
  const auto number = base::parse_int(response.value(name));
  return number ? static_cast<std::uint64_t>(*number) : 0;
}

void check_replaceable(AuditReport& report, const UnitProgram& program) {
  if (program.has_own_root) {
    report.add(kProgramNotReplaceable,
               "The unit runs its program in a root directory of its own.",
               "Use executor.install and executor.start instead of executor.service.");
  } else if (program.is_protected && program.natsctl_is_root) {
    report.add(kProgramNotReplaceable,
               fmt::format("{} is immutable, or on a read-only file system.", program.path),
               "Make it writable for the upgrade.");
  } else if (program.is_redirectable) {
    report.add(
        kProgramNotReplaceable,
        fmt::format("The server's user controls the path to {}, but cannot replace the file.",
                    program.path),
        "Give all directories of that path to root, or the last one to that user.");
  } else if (program.is_protected || (!program.package.empty() && !program.natsctl_is_root)) {
    report.add(kProgramNotReplaceable,
               fmt::format("Only root can replace {}.", program.path),
               "Use --sudo, or `sudo: true` in the plan's executor.");
  } else if (const auto required = 2 * program.bytes; program.free_bytes < required) {
    report.add(kProgramNotReplaceable,
               fmt::format("The disk of {} is full.", program.path),
               fmt::format("Make sure that {} are free there.", base::format_bytes(required)));
  }
}

}  // namespace

UnitProgram UnitProgram::read(const HostResponse& response) {
  return {.path = response.value("program"),
          .bytes = number_in(response, "bytes"),
          .free_bytes = 1024 * number_in(response, "free"),
          .is_protected = response.is_set("protected"),
          .is_redirectable = response.is_set("redirectable"),
          .has_own_root = response.is_set("own_root"),
          .natsctl_is_root = response.is_set("root"),
          .installed_version = version_in(response.value("installed")),
          .running_version = version_in(response.value("running")),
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

findings::Findings audit_program(const UnitProgram& program,
                                 const plan::Node& node,
                                 const plan::Release& release) {
  AuditReport report{node.name};
  if (program.path.empty()) return {};  // the unit or its server is missing, which is reported
  const auto& installed = program.installed_version;
  const auto& running = program.running_version;
  const bool was_replaced = !installed.empty() && !running.empty() && installed != running;
  const auto replaced =
      fmt::format("The server runs {}, but {} is now {}.", running, program.path, installed);
  if (was_replaced && running == release.version && program.other_units.empty()) {
    report.add(kRestartChangesRelease,
               replaced,
               fmt::format("Upgrade with `--to {}`, or install {} again.", installed, running));
  } else if (was_replaced) {
    report.add(kProgramMayChange, replaced, "Do not restart it by hand before the upgrade.");
  }
  if (installed == release.version || running == release.version) return report.found;
  check_replaceable(report, program);
  if (!program.other_units.empty()) {
    auto units = program.other_units;
    units.push_back(node.executor.service);
    std::ranges::sort(units);
    report.add(kProgramMayChange,
               fmt::format("{} share {}.", base::first_few(units, 3), program.path),
               "Upgrade all of them in one run, or give each its own file.");
  }
  if (program.link.empty() && !installed.empty() &&
      program.path.find(installed) != std::string::npos)
    report.add(kVersionedPath,
               fmt::format("The unit runs {}.", program.path),
               "Let the unit run a link to a directory of root that has only the program.");
  return report.found;
}

std::string describe_program_change(const UnitProgram& program, const plan::Release& release) {
  if (!program.link.empty())
    return fmt::format(
        "{} is installed, and the link {} is moved", program.next_path, program.link);
  if (release.package.empty()) {
    return fmt::format("{} is replaced{}",
                       program.path,
                       program.package.empty() ? "" : "; dpkg-divert keeps apt from undoing that");
  }
  auto package = release.package;
  std::replace(package.begin(), package.end(), '=', ' ');
  const bool is_installed = release.package == program.package + "=" + program.package_version;
  return fmt::format("{} {}{}{}",
                     is_installed ? "apt has already installed" : "apt installs",
                     package,
                     program.is_held ? ", which stays on hold" : "",
                     program.diverted.empty() ? "" : "; its diversion ends");
}

std::vector<std::string> program_follow_ups(const UnitProgram& program) {
  if (program.release.empty()) return {};  // natsctl has not put it there
  if (!program.package.empty() && program.package_version.empty()) {
    return {
        fmt::format("The package {} is not installed completely. Repair it on its host:\n"
                    "  sudo SYSTEMD_OFFLINE=1 dpkg --configure -a",
                    program.package)};
  }
  if (!program.diverted.empty()) {
    return {
        fmt::format("A diversion keeps apt from updating {0}. Once the package {1} has {2} or "
                    "later, end it on each host:\n"
                    "  sudo dpkg-divert --no-rename --remove {3} && sudo mv {4} {3}",
                    program.diverted,
                    program.package,
                    program.release,
                    base::shell_word(program.diverted),
                    base::shell_word(program.original))};
  }
  if (program.rpm.empty() || program.package_version == program.release) return {};
  return {
      fmt::format("An update of the package {0} overwrites {1}, possibly with an older release. "
                  "Until it has {2}, prevent that on each host:\n  sudo dnf versionlock add {0}",
                  program.rpm,
                  program.path,
                  program.release)};
}

}  // namespace platform
