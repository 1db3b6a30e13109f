// SPDX-License-Identifier: Apache-2.0
#include "commands/acceptance.h"

#include "base/files.h"
#include "base/text.h"
#include "commands/advisory_text.h"
#include "commands/stored_paths.h"
#include "output/findings_text.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "rules/behavior.h"
#include "rules/catalog.h"
#include "rules/descriptions.h"

#include <algorithm>

#include <fmt/format.h>

namespace commands {

namespace {

std::vector<std::string> known_ids() {
  std::vector<std::string> ids;
  for (const auto& kind : finding_catalog())
    ids.push_back(kind.id);
  return ids;
}

std::string unknown_id_error(const std::string& id) {
  const auto similar = base::nearest(id, known_ids());
  return fmt::format(
      "unknown ID '{}'; {}",
      id,
      similar.empty() ? "natsctl explain lists all IDs" : "did you mean '" + similar + "'?");
}

// Serializes the plan without the fields that command-line options or starting the run may add.
std::string text_without_additions(plan::Plan plan) {
  plan.policy.accept = {};
  plan.release.sha256.clear();
  plan.auth = {};
  plan.system_auth.reset();
  return plan::write_plan(plan);
}

bool is_edited_since(const plan::fs::path& file, base::WallTime time) {
  std::error_code missing;
  const auto written = plan::fs::last_write_time(file, missing);
  return !missing && std::chrono::file_clock::to_sys(written) > time;
}

base::Json description_json(const findings::Description& kind) {
  return base::Json::object({{"id", kind.id},
                             {"severity", name_of(kind.severity)},
                             {"why", kind.why},
                             {"explanation", kind.explanation},
                             {"source", kind.source}});
}

void explain_reason(const Settings& settings, const run::ReasonDescription& reason) {
  if (settings.output == output::Output::text) {
    output::print(
        output::wrap(fmt::format("{} The exit code is {}.", reason.meaning, reason.exit_code),
                     settings.terminal().width));
    return;
  }
  output::print_line(
      base::Json::object(
          {{"id", reason.id}, {"exit_code", reason.exit_code}, {"explanation", reason.meaning}})
          .dump_pretty());
}

void list_findings(const Settings& settings) {
  auto list = base::Json::array();
  std::string text;
  for (const auto& kind : finding_catalog()) {
    list.push(description_json(kind));
    text += fmt::format("{:5} {}\n", name_of(kind.severity), kind.id);
  }
  output::print(settings.output == output::Output::text ? text : list.dump_pretty() + "\n");
}

}  // namespace

std::vector<findings::Description> finding_catalog() {
  auto catalog = findings::all_kinds();
  for (auto& kind : catalog)
    kind.explanation = rules::with_releases(std::move(kind.explanation));
  std::ranges::copy(rules::descriptions(), std::back_inserter(catalog));
  std::ranges::sort(catalog, {}, &findings::Description::id);
  return catalog;
}

bool has_known_ids(const findings::Acceptances& accepted, const std::string& origin) {
  const auto ids = known_ids();
  bool are_known = true;
  for (const auto& entry : accepted.entries) {
    const auto id = findings::id_of(entry);
    if (std::ranges::contains(ids, id)) continue;
    output::print_error(origin + ": " + unknown_id_error(id));
    are_known = false;
  }
  return are_known;
}

bool add_acceptances_of_file(const Settings& settings, plan::Plan& plan, const run::RunState& run) {
  // Every run without a plan file writes its discovered plan to the same place.
  const bool is_discovered = run.plan_file.starts_with((settings.state_dir / "clusters/").string());
  if (is_discovered || !is_edited_since(run.plan_file, run.started)) return true;
  const auto target = read_target(settings.store(), run.run);
  if (!is_trusted(target ? target->value_or(StoredTarget()) : StoredTarget(), run.plan_file)) {
    output::print_error(
        fmt::format("ignoring {}, because another user has gained control of it", run.plan_file));
    return true;
  }

  base::Problems problems;
  const auto file = plan::read_plan_file(run.plan_file, plan::NamedFiles::unchecked, problems);
  const auto* edited = file ? &file->plan : nullptr;
  for (const auto& problem : problems)
    output::print_error(problem.text());
  if (!edited || text_without_additions(*edited) != text_without_additions(plan)) {
    output::print_error(
        fmt::format("{} was edited. The run keeps using its original plan; only policy.accept is "
                    "read from the edited file, provided the file is valid.",
                    run.plan_file));
  }

  if (!edited) return true;
  plan.policy.accept.add_all(edited->policy.accept.entries);
  return has_known_ids(edited->policy.accept, file->locations.origin("policy.accept"));
}

int explain_finding(const Settings& settings, const std::string& id) {
  if (id.empty()) {
    list_findings(settings);
    return run::kSuccess;
  }

  if (const auto* advisory = rules::find_advisory(rules::catalog(), id)) {
    output::print(settings.output == output::Output::text
                      ? explain_advisory(*advisory, settings)
                      : advisory_json(*advisory).dump_pretty() + "\n");
    return run::kSuccess;
  }
  if (const auto name = base::lower(id);
      name.starts_with("cve-") || name.starts_with("ghsa-") || name.starts_with("go-")) {
    output::print_error(
        fmt::format("{} is not in natsctl's catalog ({}); for newer advisories, pass an OSV file "
                    "with --advisories",
                    id,
                    rules::catalog().reviewed));
    return run::kUsageError;
  }

  const auto catalog = finding_catalog();
  const auto kind = std::ranges::find(catalog, findings::id_of(id), &findings::Description::id);
  if (const auto reason = run::parse_reason(id); reason && kind == catalog.end()) {
    explain_reason(settings, description_of(*reason));
    return run::kSuccess;
  }
  if (kind == catalog.end()) {
    output::print_error(unknown_id_error(id));
    return run::kUsageError;
  }
  output::print(settings.output == output::Output::text
                    ? output::explanation_text(*kind, settings.terminal())
                    : description_json(*kind).dump_pretty() + "\n");
  return run::kSuccess;
}

}  // namespace commands
