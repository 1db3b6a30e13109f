// SPDX-License-Identifier: Apache-2.0
#include "platform/host/process_audit.h"

#include "platform/audit.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

const findings::Kind kDirectoryInaccessible(
    {.id = "directory-inaccessible",
     .severity = findings::Severity::error,
     .why = "The server could not start from the new binary.",
     .explanation = "natsctl stores the releases of a node in executor.dir and starts the server "
                    "from there. The server's user and its systemd unit must have access to that "
                    "directory. Home directories are often closed to both."});

const findings::Kind kProcessChanges(
    {.id = "process-changes",
     .severity = findings::Severity::error,
     .why = "The restarted server may lose access to its files, or reach a limit.",
     .explanation =
         "A restarted server must have the user, groups, capabilities, limits and working "
         "directory of the running one. For a plain process, natsctl tries these settings on a "
         "process that does nothing. For a systemd unit, it compares the running process with "
         "the unit."});

namespace {

const findings::Kind kProcessMayChange(
    {.id = "process-may-change",
     .severity = findings::Severity::note,
     .why = "The restarted server may differ from the running one in this respect.",
     .explanation =
         "natsctl cannot give the next process a setting that the running server has. Either the "
         "server does not need this setting, or the plan has a start command, which may have more "
         "permissions than natsctl."});

void add_lost_user(AuditReport& report, const plan::Node& node, const std::string& value) {
  report.add(
      kProcessChanges,
      fmt::format("The server runs as user {}, whose groups and capabilities natsctl cannot set.",
                  value.substr(0, value.find(':'))),
      node.executor.is_remote() ? "Set executor.sudo: true, with a sudoers file that allows env."
                                : "Run natsctl as root, with setpriv from util-linux installed.");
}

// `value` has the form "2 - pipe:[1234]" or "2 64:1234 /var/log/nats.log".
void add_lost_output(AuditReport& report, const std::string& value) {
  const auto id = value.find(' ') + 1;
  const bool is_file = value[id] != '-';
  report.add(kProcessMayChange,
             is_file ? fmt::format("The server's output goes to {}, which natsctl cannot write to.",
                                   value.substr(value.find(' ', id) + 1))
                     : "The server's output goes to a pipe, a terminal or a removed file.",
             "Look for the next server's output in server.log in executor.dir.");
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
    report.add(kProcessChanges,
               fmt::format("A shell cannot export these variables of the server: {}.", value),
               "Install GNU coreutils 8.30 or later on the host, or rename them.");
  } else if (name == "bounding") {  // only a server with capabilities of its own needs it
    report.add(kProcessMayChange,
               "natsctl cannot set the server's capability bounding set.",
               "Run natsctl as root, outside of containers.");
  } else if (name == "limit") {  // "nofile=256:1024"
    report.add(kProcessChanges,
               fmt::format("The server has the limit {}, which natsctl cannot set.", value),
               fmt::format("Run `sudo prlimit --pid $$ --{}` in natsctl's shell.", value));
  } else if (name == "unit") {
    report.add(kExecutorMismatch,
               fmt::format("The systemd unit {} runs the server.", value),
               fmt::format("Add `service: {}` to executor.", value));
  } else if (name == "namespace") {
    report.add(
        kExecutorMismatch,
        fmt::format("The server has its own namespace or root directory ({}), as in a container.",
                    value),
        "Use `executor: { type: docker, container: NAME }`, or run natsctl in that namespace.");
  } else {
    report.add(kProcessChanges,
               fmt::format("The server has {} {}, which natsctl cannot set.", name, value),
               "Run natsctl as root.");
  }
}

}  // namespace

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
                 "Recreate the directory, or restart the server in another one first.");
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
  for (const auto& directory : trial.values("closed")) {
    report.add(kDirectoryInaccessible,
               fmt::format("The server runs as user {}, which has no access to {}.",
                           running.attribute("user"),
                           directory),
               fmt::format("Set executor.dir to /var/lib/natsctl/{{node}}, or run `chmod o+x {}`.",
                           directory));
  }
  if (node.executor.start.empty()) return found;
  for (auto& finding : found)
    finding = kProcessMayChange.at(node.name, finding.what, finding.remedy);
  return found;
}

}  // namespace platform
