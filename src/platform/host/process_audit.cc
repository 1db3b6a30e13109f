// SPDX-License-Identifier: Apache-2.0
#include "platform/host/process_audit.h"

#include "base/printable.h"
#include "base/shell.h"
#include "platform/audit.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

const findings::Kind kProcessChanges(
    {.id = "process-changes",
     .severity = findings::Severity::error,
     .why = "The restarted server may lose access to its files or hit a resource limit.",
     .explanation =
         "A server must restart with the same user, groups, capabilities, limits and working "
         "directory. If the server has no service manager, natsctl tests these settings on a dummy "
         "process. For a systemd unit, it compares the running process with the unit's settings."});

const findings::Kind kSupervised(
    {.id = "supervised",
     .severity = findings::Severity::error,
     .why = "The supervisor would lose track of the server or restart the old version.",
     .explanation =
         "natsctl restarts a supervised server only through its supervisor. For systemd, set "
         "executor.service to the unit name. For other supervisors, add two commands to the node's "
         "executor. `install` copies the binary $NATSCTL_BINARY to where the supervisor expects "
         "it, while the old server is still running: `install $NATSCTL_BINARY "
         "/usr/local/bin/nats-server`. `start` runs after the old server has exited.\n\nFor "
         "supervisord, `start` is `supervisorctl start nats`. Use `sv up` for runit, `s6-svc -u` "
         "for s6, and `svc -u` for daemontools."});

namespace {

const findings::Kind kStalePidFile(
    {.id = "stale-pid-file",
     .severity = findings::Severity::risk,
     .why = "A watcher of that file would start a second server on the same store.",
     .explanation =
         "The script that started the server has written its PID to a file. natsctl starts the "
         "next "
         "server itself, so the file would name a process that has exited. A watcher such as Monit "
         "then starts the old version again and again, and an init script can no longer stop the "
         "server.\n\nGive the node an `install` and a `start` command, as for a supervisor; see "
         "`natsctl explain supervised`. If nothing reads the file, delete it or accept the risk."});

const findings::Kind kRestartLoop(
    {.id = "restart-loop",
     .severity = findings::Severity::risk,
     .why = "The shell's restart loop would restart the old version as soon as the server exits.",
     .explanation =
         "The server's parent is a shell script that starts a server in a `while` or `until` loop. "
         "If you kill the shell, the server keeps running but is no longer restarted after a "
         "crash. Accept this risk if the loop does not restart the server."});

const findings::Kind kProcessMayChange(
    {.id = "process-may-change",
     .severity = findings::Severity::note,
     .why = "This setting may change when the server restarts.",
     .explanation =
         "natsctl cannot carry over one of the running server's settings to the new process. This "
         "is only a note because either the server does not need the setting, or the plan has a "
         "start command, which may have more privileges than natsctl."});

void add_lost_user(AuditReport& report, const plan::Node& node, const std::string& value) {
  report.add(
      kProcessChanges,
      fmt::format("The server runs as user {}, whose groups and capabilities natsctl cannot set.",
                  value.substr(0, value.find(':'))),
      node.executor.is_remote() ? "Use --sudo, or `sudo: true` in the plan's executor."
                                : "Run natsctl as root, with setpriv from util-linux installed.");
}

// `value` has the form "2 - pipe:[1234]" or "2 64:1234 /var/log/nats.log".
void add_lost_output(AuditReport& report, const std::string& value) {
  const auto id = value.find(' ') + 1;
  const bool is_file = value[id] != '-';
  report.add(
      kProcessMayChange,
      is_file ? fmt::format("The server's output goes to {}, which the server's user cannot open.",
                            value.substr(value.find(' ', id) + 1))
              : "The server's output goes to a pipe, a terminal or a deleted file.",
      "After the restart, look for the output in server.log in executor.dir.");
}

void add_lost_attribute(AuditReport& report,
                        const plan::Node& node,
                        const std::string& name,
                        const std::string& value) {
  if (name == "output") {
    add_lost_output(report, value);
  } else if (name == "user") {
    add_lost_user(report, node, value);
  } else if (name == "environment") {
    report.add(
        kProcessChanges,
        fmt::format("The server has environment variables that a shell cannot export: {}.", value),
        "Install GNU coreutils 8.30 or later on the host, or rename the variables.");
  } else if (name == "bounding") {  // only matters if the server has capabilities
    report.add(kProcessMayChange,
               "natsctl cannot set the server's capability bounding set.",
               "Run natsctl as root and outside any container.");
  } else if (name == "file-capabilities") {
    report.add(kProcessChanges,
               "The server's binary has file capabilities, which natsctl does not preserve.",
               "Start the server with ambient capabilities, or set executor.start.");
  } else if (name == "limit") {  // "nofile=256:1024"
    report.add(kProcessChanges,
               fmt::format("natsctl cannot preserve the server's resource limit {}.", value),
               fmt::format("Run `sudo prlimit --pid $$ {}` in natsctl's shell.",
                           base::shell_word("--" + value)));
  } else if (name == "namespace") {
    report.add(
        kPlanMismatch,
        fmt::format("The server has its own namespace or root directory ({}), as in a container.",
                    value),
        "Use `executor: { type: docker, container: NAME }`, or run natsctl in that namespace.");
  } else {
    report.add(kProcessChanges,
               fmt::format("natsctl cannot preserve the server's {} setting ({}).", name, value),
               "Run natsctl as root.");
  }
}

}  // namespace

findings::Finding directory_in_use(const plan::Node& node, const std::string& pid) {
  return kDirectoryUnusable.at(
      node.name,
      fmt::format(
          "{} is already in use by another server (process {}).", node.executor.dir.string(), pid),
      "Give each node its own executor.dir.");
}

findings::Finding directory_not_executable(const plan::Node& node, const std::string& mount) {
  return kDirectoryUnusable.at(
      node.name,
      fmt::format("natsctl keeps its binaries in {}, but {} is mounted with noexec.",
                  node.executor.dir.parent_path().string(),
                  mount),
      "Set executor.dir to a path on another file system, such as /opt/natsctl/{node}.");
}

findings::Finding directory_inaccessible(const plan::Node& node,
                                         const ServerContext& running,
                                         const std::string& directory) {
  return kDirectoryUnusable.at(
      node.name,
      fmt::format("The server runs as user {}, which has no access to {}.",
                  running.attribute("user"),
                  directory),
      fmt::format("Use a --state-dir or an executor.dir under /var/lib/natsctl, or run `{}`.",
                  base::printed_command({"chmod", "o+x"}, {directory})));
}

findings::Findings audit_supervisor(const HostResponse& parents, const plan::Node& node) {
  const auto report = [&](const std::string& what, const std::string& remedy) {
    return findings::Findings{kSupervised.at(node.name, what, remedy)};
  };
  const auto supervisor = parents.value("supervisor");
  if (!node.executor.start.empty() && (supervisor.empty() || !node.executor.install.empty()))
    return {};

  const auto* set_commands =
      "Set executor.install and executor.start; see `natsctl explain supervised`.";
  if (!supervisor.empty())
    return report(fmt::format("The server runs under {}.", supervisor), set_commands);

  for (const auto& pid : parents.values("process")) {
    const auto runner = read_runner(parents, pid);
    if (runner.unit.empty() || !runner.other_user.empty()) continue;
    if (pid != parents.value("process")) {
      return report(
          fmt::format("The systemd unit {} runs the server through a wrapper.", runner.unit),
          set_commands);
    }
    return report(fmt::format("The server is managed by the systemd unit {}.", runner.unit),
                  fmt::format("Add `service: {}{}` to executor.",
                              runner.unit,
                              runner.is_user_unit ? ", user_unit: true" : ""));
  }

  const auto shell = parents.value("loop");
  if (shell.empty()) return {};
  return {kRestartLoop.at(node.name,
                          "The server appears to be running in a shell restart loop.",
                          fmt::format("Stop the loop by running `{}` on the host.",
                                      base::printed_command({"kill", "-9"}, {shell})))};
}

findings::Findings audit_pid_files(const std::vector<std::string>& files,
                                   const plan::fs::path& own_file,
                                   const plan::Node& node) {
  const auto foreign = std::ranges::find_if(
      files, [&](const plan::fs::path& file) { return file.filename() != own_file.filename(); });
  if (foreign == files.end()) return {};
  return {kStalePidFile.at(
      node.name,
      fmt::format("{} names the server's process, and natsctl would not update it.",
                  base::printable_line(*foreign)),
      "Set executor.install and executor.start, so that your own script starts the server.")};
}

findings::Findings audit_process(const HostResponse& trial,
                                 const plan::Node& node,
                                 const ServerContext& running) {
  AuditReport report{node.name};
  for (const auto& line : trial.values("lost")) {
    const auto space = line.find(' ');
    if (line == "directory") {
      report.add(kProcessChanges,
                 fmt::format("The server's working directory {} was removed or is not accessible.",
                             running.directory.string()),
                 "Recreate the directory, or first restart the server from a different directory.");
    } else if (line == "access") {
      report.add(kProcessMayChange,
                 fmt::format("The server's user cannot access the working directory {}.",
                             running.directory.string()),
                 "Make sure that the server uses no relative paths, because it will restart in /.");
    } else {
      add_lost_attribute(
          report, node, line.substr(0, space), space == line.npos ? "" : line.substr(space + 1));
    }
  }

  // stdout and stderr usually go to the same place.
  auto& found = report.found;
  found.erase(std::unique(found.begin(), found.end()), found.end());
  // The script did not run and reported no reason: sudo denied it.
  if (found.empty() && trial.value("status") != "0")
    add_lost_user(report, node, running.attribute("user"));
  for (const auto& directory : trial.values("closed"))
    found.push_back(directory_inaccessible(node, running, directory));

  if (node.executor.start.empty()) return found;
  for (auto& finding : found)
    finding = kProcessMayChange.at(node.name, finding.what, finding.remedy);
  return found;
}

}  // namespace platform
