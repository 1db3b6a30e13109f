// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_start.h"

#include "base/first_few.h"
#include "base/text.h"
#include "net/transport.h"
#include "platform/audit.h"
#include "platform/host/script_call.h"

#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>

namespace platform {

const findings::Kind kStartUnknown(
    {.id = "container-start",
     .severity = findings::Severity::error,
     .why = "The server would stay down, or come back without some of its settings.",
     .explanation =
         "natsctl stops a container only if it knows how the container will start. A systemd unit "
         "must be loaded and active, run only this container, and be one that natsctl may start. "
         "For an upgrade, its ExecStart= must name the image. A unit creates a new container at "
         "each start, so the server must not depend on files that were copied into the current "
         "one.\n\nOnly Compose can run the hooks of a service. Without a unit or Compose, an "
         "upgrade replaces the container with a copy, to which Podman's Docker API cannot attach "
         "secrets."});

namespace {

using base::Result;

constexpr std::size_t kMaxListedNames = 3;

std::vector<std::string> blank_separated(const std::string& text) {
  auto words = base::split(text, ' ');
  std::erase(words, "");
  return words;
}

// systemd reports "{ path=/usr/bin/podman ; argv[]=/usr/bin/podman run ... ; ignore_errors=no ; ... }".
std::vector<std::string> exec_start_words(const SystemdUnit& unit) {
  constexpr std::string_view kArguments = "argv[]=";
  const auto& text = unit["ExecStart"];
  const auto at = text.find(kArguments);
  if (at == text.npos) return {};
  const auto begin = at + kArguments.size();
  return blank_separated(text.substr(begin, text.find(" ; ignore_errors=", begin) - begin));
}

bool is_podman_run(const std::vector<std::string>& words) {
  return !words.empty() && plan::fs::path(words.front()).filename() == "podman" &&
         std::ranges::contains(words, "run");
}

bool creates_container(const SystemdUnit& unit, const Container& container) {
  const auto words = exec_start_words(unit);
  const auto line = base::join(words, " ") + " ";
  return is_podman_run(words) && (line.contains(" --name " + container.name + " ") ||
                                  line.contains(" --name=" + container.name + " "));
}

// Returns the line of systemd's hierarchy, with a final slash.
std::string systemd_cgroup(const std::string& cgroups) {
  for (const auto& line : base::split(cgroups, '\n')) {
    if ((line.starts_with("0::") || line.contains(":name=systemd:")) && line.contains(".service"))
      return line + "/";
  }
  return {};
}

std::string innermost_service(const std::string& cgroup) {
  std::string service;
  for (const auto& part : base::split(cgroup, '/')) {
    if (part.ends_with(".service") && !part.starts_with("user@")) service = part;
  }
  return service;
}

void check_unit_matches_plan(AuditReport& report,
                             const StartFacts& facts,
                             const plan::ExecutorSpec& spec) {
  if (!facts.owner) {
    report.add(kPlanMismatch,
               fmt::format("The systemd unit {} does not start the container.", spec.service),
               "Remove executor.service.");
    return;
  }
  const auto& unit = facts.owner->unit;
  report.add(
      kPlanMismatch,
      fmt::format("The container is started by the systemd {} unit {}.",
                  unit.is_user_unit ? "user" : "system",
                  unit.name),
      fmt::format(
          "Set `service: {}` and `user_unit: {}` in executor.", unit.name, unit.is_user_unit));
}

// Returns whether systemd would start the unit at natsctl's request.
bool check_unit_startable(AuditReport& report, const StartFacts& facts) {
  const auto& unit = facts.owner->unit;
  const auto& state = unit["LoadState"];
  const bool is_down = unit["ActiveState"] == "inactive" || unit["ActiveState"] == "failed";
  if (unit.is_user_unit && state != "loaded" && unit["ActiveState"] != "active") {
    report.add(kStartUnknown,
               "The container's systemd unit belongs to another user.",
               "Run natsctl as that user, or log in as that user with --ssh.");
  } else if (state != "loaded" || unit["UnitFileState"].contains("masked")) {
    report.add(kStartUnknown,
               fmt::format(
                   "systemd cannot start the container's unit, which is {}.",
                   state == "loaded" ? "masked" : base::replace_all(state, "not-found", "missing")),
               fmt::format("See `{}`.", unit.command("status")));
  } else if (is_down && facts.container.running) {
    report.add(kStartUnknown,
               fmt::format("The container runs, but its systemd unit is {}.", unit["ActiveState"]),
               fmt::format("For one server at a time, stop the container and run `{}`.",
                           unit.command("start")));
  } else if (!facts.owner->may_control) {
    report.add(kStartUnknown,
               "Only root can start the container's systemd unit.",
               "Pass --sudo, or set executor.sudo.");
  } else {
    return true;
  }
  return false;
}

void check_unit_is_exclusive(AuditReport& report, const StartFacts& facts) {
  const auto& unit = facts.owner->unit;
  if (creates_container(unit, facts.container)) return;
  std::vector<std::string> others;
  for (const auto& listed : facts.containers.items()) {
    const auto names = listed["Names"].texts();
    if (listed["Labels"][kUnitLabel].text() == unit.name && listed["State"].text() == "running" &&
        listed["Id"].text() != facts.container.id && !names.empty())
      others.push_back(plan::fs::path(names.front()).filename().string());
  }
  if (others.empty()) return;
  report.add(kStartUnknown,
             fmt::format("The unit {} also runs {}, and can only restart them all at once.",
                         unit.name,
                         base::first_few(others, kMaxListedNames)),
             "Give each server a unit of its own, for example with Quadlet.");
}

bool is_mounted_by_unit(const SystemdUnit& unit, plan::fs::path file) {
  const auto line = base::join(exec_start_words(unit), " ") + " ";
  for (; file.has_relative_path(); file = file.parent_path()) {
    for (const auto* before : {":", "target=", "dst=", "destination="}) {
      for (const auto* after : {":", ",", " ", "/:", "/ "}) {
        if (line.contains(before + file.string() + after)) return true;
      }
    }
  }
  return false;
}

void check_unit_keeps_files(AuditReport& report, const StartFacts& facts, const plan::Node& node) {
  if (!is_recreated_at_start(facts.container, node.executor)) return;
  std::vector<std::string> lost;
  for (const auto& file : facts.added) {
    if (!is_generated_at_start(facts.container, file) &&
        !std::ranges::contains(facts.details.secret_files, plan::fs::path(file.name)) &&
        !is_mounted_by_unit(facts.owner->unit, file.name))
      lost.push_back(file.name);
  }
  if (lost.empty()) return;
  report.add(kStartUnknown,
             fmt::format("The unit's next container would lack what was copied into this one or "
                         "edited there: {}.",
                         base::first_few(lost, kMaxListedNames)),
             "Copy these files to the host with `podman cp`, and mount them in the unit.");
}

void check_unit_image(AuditReport& report, const StartFacts& facts, const std::string& image) {
  const auto is_image = [&](const std::string& word) {
    return is_same_image(word, facts.container.image_name) || is_same_image(word, image);
  };
  if (std::ranges::none_of(exec_start_words(facts.owner->unit), is_image)) {
    report.add(
        kStartUnknown,
        "natsctl cannot change the image, because ExecStart= of the container's systemd unit "
        "does not name it.",
        "Let Quadlet create the container, with the image in Image=.");
  } else if (const auto& drop_ins = facts.owner->overriding_drop_ins; !drop_ins.empty()) {
    report.add(kStartUnknown,
               fmt::format("natsctl cannot change the image, because {} overrides ExecStart=.",
                           drop_ins.front()),
               "Move that command into the unit file.");
  }
}

void check_unit_command(AuditReport& report, const StartFacts& facts) {
  const auto& unit = facts.owner->unit;
  const auto next = exec_start_words(unit);
  const auto current = blank_separated(base::join(facts.details.create_command, " "));
  const auto is_same = [](const std::string& one, const std::string& other) {
    return one == other || is_same_image(one, other);
  };
  // systemd expands variables only at the start.
  if (!is_podman_run(next) || current.empty() || unit["ExecStart"].contains('$') ||
      std::ranges::equal(next | std::views::drop(1), current | std::views::drop(1), is_same))
    return;
  report.add(kCommandLineChanges,
             "ExecStart= of the container's systemd unit has changed since the container started.",
             fmt::format("Review `{}`.", unit.command("cat")));
}

}  // namespace

// Podman leaves conmon in the cgroup of the service that has started it. That can be any service,
// such as cron or Podman's own, so it counts only together with the label or as the main process.
// Source: podman libpod/oci_conmon_linux.go, moveConmonToCgroupAndSignal.
bool is_started_by(const SystemdUnit& unit,
                   const Container& container,
                   const PodmanDetails& details,
                   const std::string& cgroups) {
  if (details.monitor_pid > 0 && unit["MainPID"] == std::to_string(details.monitor_pid))
    return true;
  if (unit_of(container) != unit.name) return false;
  // The service manager of natsctl's user does not know the unit of another user.
  return creates_container(unit, container) ||
         (innermost_service(systemd_cgroup(cgroups)) == unit.name &&
          (unit["ActiveState"] == "active" || unit["LoadState"] != "loaded"));
}

Result<std::optional<OwningUnit>> find_owning_unit(const plan::ExecutorSpec& spec,
                                                   const Container& container,
                                                   const PodmanDetails& details) {
  const std::optional<OwningUnit> none;
  if (spec.type != "podman") return none;
  const auto transport = spec.is_remote() ? net::ssh_transport(spec) : net::local_transport();
  std::string cgroups;
  if (container.running && details.monitor_pid > 0) {
    const auto monitor = TRY(
        run_host_script(*transport, spec, {"unit-of", std::to_string(details.monitor_pid), "/"}));
    cgroups = base::join(monitor.values("cgroup"), "\n");
  }
  const auto cgroup = systemd_cgroup(cgroups);
  const auto running_in = innermost_service(cgroup);

  std::set names = {unit_of(container), running_in};
  names.erase("");
  for (const auto& name : names) {
    auto manager = spec;
    // Rootless Podman uses a per-user socket and systemd user units.
    manager.user_unit = name == running_in
                            ? cgroup.contains("/user@")
                            : (name == spec.service && spec.user_unit) ||
                                  engine_socket(spec).string().contains("/run/user/");
    const auto response = run_host_script(*transport, manager, {"unit", name, "drop-ins"});
    if (!response && response.error().what.contains("systemd not found")) return none;
    if (!response) return response.error();
    OwningUnit owner{SystemdUnit::read(name, response->values("property"))};
    owner.unit.is_user_unit = manager.user_unit;
    owner.unit.properties["MainPID"] = response->value("pid");
    if (!is_started_by(owner.unit, container, details, cgroups)) continue;
    owner.overriding_drop_ins = response->values("overriding");
    std::erase_if(owner.overriding_drop_ins,
                  [](const std::string& file) { return file.ends_with("/50-natsctl.conf"); });
    owner.may_control = manager.user_unit || spec.sudo || response->is_set("root");
    return std::optional(std::move(owner));
  }
  return none;
}

Result<StartFacts> fetch_start_facts(Engine& engine,
                                     const plan::Node& node,
                                     const Container& container) {
  StartFacts facts{container};
  facts.details = TRY(fetch_podman_details(engine, node.executor, container));
  facts.owner = TRY(find_owning_unit(node.executor, container, facts.details));
  if (!facts.owner) return facts;
  facts.added = TRY(find_added_files(engine, container, node.config));
  facts.containers = TRY(engine.get("/containers/json?all=1"));
  return facts;
}

findings::Findings audit_start(const StartFacts& facts,
                               const plan::Node& node,
                               const std::string& image) {
  // audit_orchestrator() refuses this container.
  if (orchestrator_of(facts.container)) return {};
  AuditReport report{node.name};
  const auto& spec = node.executor;
  const auto* unit = facts.owner ? &facts.owner->unit : nullptr;
  if (unit ? unit->name != spec.service || unit->is_user_unit != spec.user_unit
           : !spec.service.empty() && facts.container.running) {
    check_unit_matches_plan(report, facts, spec);
  } else if (unit && check_unit_startable(report, facts)) {
    check_unit_is_exclusive(report, facts);
    check_unit_keeps_files(report, facts, node);
    if (image.empty()) check_unit_command(report, facts);
    if (!image.empty()) check_unit_image(report, facts, image);
  } else if (spec.service.empty() && !image.empty() && !facts.details.secrets.empty()) {
    report.add(
        kStartUnknown,
        fmt::format("The container has Podman secrets ({}), which natsctl cannot attach to a "
                    "copy with the new image.",
                    base::first_few(facts.details.secrets, kMaxListedNames)),
        "Let Quadlet create the container, with Secret=, or mount the secrets as files.");
  }
  return report.found;
}

Result<void> start_refusal(const findings::Findings& found) {
  const auto error =
      std::ranges::find(found, findings::Severity::error, &findings::Finding::severity);
  if (error == found.end()) return {};
  return base::Error(base::ErrorCode::refused, findings::to_line(*error));
}

}  // namespace platform
