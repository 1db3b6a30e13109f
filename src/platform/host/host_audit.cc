// SPDX-License-Identifier: Apache-2.0

// The part of HostExecutor that examines a host before a change. Read-only.
#include "base/shell.h"
#include "base/text.h"
#include "platform/host/host_executor.h"
#include "platform/host/process_audit.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Result;

// Prints the directory in the path $1 that the user cannot enter, if any.
constexpr const char* kCheckAccessScript =
    R"sh(at=$1; until [ -e "$at" ]; do at=$(dirname "$at"); done; [ -x "$at" ] || echo "closed $at")sh";

}  // namespace

Result<findings::Findings> HostExecutor::audit_server(const base::ProcessId& id) {
  const auto parents = TRY(run_script({"supervisor", std::to_string(id.pid)}));
  auto found = audit_supervisor(parents, node_);
  if (!findings::with_id(found, kSupervised.id).empty()) return found;
  // Start a dummy process with the server's context, and report the attributes that cannot be set.
  auto running_context = TRY(context_of(id));
  if (const auto files = parents.values("pid_file");
      !files.empty() && node_.executor.start.empty()) {
    const auto own = find_server_file(running_context, {"P", "pid"}, {"pid_file", "pidfile"});
    findings::append(found, audit_pid_files(files, own, node_));
  }
  has_capabilities_ =
      running_context.attribute("user") != "0" &&
      running_context.attribute("capabilities").find_first_not_of('0') != std::string::npos;
  if (!node_.executor.start.empty()) running_context = TRY(start_command_context(running_context));
  const auto script = start_script(
      running_context, {"/bin/sh", "-c", kCheckAccessScript, "sh", dir_.string()}, Output::tried);
  const auto trial =
      TRY(run_script({"try", running_context.attributes}, {.argv = {}, .input = script}));
  findings::append(found, audit_process(trial, node_, running_context));
  return found;
}

Result<findings::Findings> HostExecutor::audit(const ConfigSummary& /*config*/) {
  const auto& unit = node_.executor.service;
  const auto server = unit.empty() ? TRY(facts()).running : std::nullopt;
  if (is_caching_facts() && (server || !unit.empty())) {
    TRY(run_verbs({server_search_arguments("directory"),
                   server ? HostQuery{"supervisor", std::to_string(server->id.pid)}
                          : HostQuery{"unit", unit}}));
  }
  auto found = TRY(audit_directory());
  if (!unit.empty()) findings::append(found, TRY(audit_unit_and_directory()));
  if (server) findings::append(found, TRY(audit_server(server->id)));
  return found;
}

Result<findings::Findings> HostExecutor::audit_directory() {
  const auto response = TRY(run_script(server_search_arguments("directory")));
  findings::Findings found;
  if (const auto other = response.value("other"); !other.empty())
    found.push_back(directory_in_use(node_, other));
  if (const auto mount = response.value("mount"); !mount.empty())
    found.push_back(directory_not_executable(node_, mount));
  return found;
}

SystemdUnit HostExecutor::parse_unit(const HostResponse& response) const {
  auto unit = SystemdUnit::read(node_.executor.service, response.values("property"));
  unit.is_user_unit = node_.executor.user_unit;
  unit.ends_with_session = response.is_set("ends_with_session");
  unit.environment_files = base::join(response.values("environment"), "\n");
  unit.unreadable_files = response.values("unreadable");
  unit.inherited_variables = response.values("inherited");
  return unit;
}

Result<findings::Findings> HostExecutor::audit_unit_and_directory() {
  const auto response = TRY(run_script({"unit", node_.executor.service}));
  auto unit = parse_unit(response);
  const auto server = response.process();
  if (!server) return audit_unit(unit, node_);
  unit.running_context = TRY(context_of(*server));
  auto found = audit_unit(unit, node_);

  const auto trial = TRY(
      run_with(unit.running_context, {{"/bin/sh", "-c", kCheckAccessScript, "sh", dir_.string()}}));
  for (const auto& line : base::split(trial.output, '\n')) {
    if (line.starts_with("closed "))
      found.push_back(directory_inaccessible(node_, unit.running_context, line.substr(7)));
  }
  return found;
}

Result<UnitBinary> HostExecutor::unit_binary(const std::string& planned_version) {
  return UnitBinary::read(
      TRY(run_script({"program", dir_.string(), node_.executor.service, planned_version})));
}

Result<findings::Findings> HostExecutor::audit_release(const plan::Release& release) {
  if (node_.executor.service.empty()) return findings::Findings();
  return audit_unit_binary(TRY(unit_binary(release.version)), node_, release);
}

std::vector<std::string> HostExecutor::describe_change(const plan::Release& release) {
  if (!node_.executor.start.empty())
    return {"the new binary is passed to the plan's executor commands"};
  if (node_.executor.service.empty()) {
    // The placeholder makes the text identical for all nodes, so that it can be merged.
    const auto directory = dir_.filename() == node_.name ? dir_.parent_path() / "{node}" : dir_;
    return {fmt::format("update your start scripts to run {}{}",
                        (directory / "current/nats-server").string(),
                        has_capabilities_ ? ", and repeat any `setcap` for that file" : "")};
  }
  const auto program = unit_binary(release.version);
  if (!program || program->path.empty()) return {};  // reported by the audit
  return {describe_binary_change(*program, release)};
}

std::vector<std::string> HostExecutor::manual_follow_ups() {
  if (node_.executor.service.empty()) return {};
  const auto program = unit_binary();
  return program ? binary_follow_ups(*program) : std::vector<std::string>();
}

void HostExecutor::add_runbook_details(plan::ExecutorSpec& spec) {
  if (const auto server = context()) {
    const auto own_user = spec.sudo ? "0" : login_;
    spec.launcher = manual_launch_command(*server, own_user);
    // The operator's shell will open the log, so use its path only if no other user can redirect
    // it.
    const auto file = server->output_file(1);
    if (file && server->attribute("user") == own_user) spec.log = file->path;
  }

  if (spec.service.empty()) return;
  const auto program = unit_binary();
  if (!program) return;
  spec.program = program->path;
  spec.is_diverted = !program->diverted.empty();
  spec.package = program->package;
}

}  // namespace platform
