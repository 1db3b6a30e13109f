// SPDX-License-Identifier: Apache-2.0
#include "commands/fleet.h"

#include "base/first_few.h"
#include "base/printable.h"
#include "base/process.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/wait.h"
#include "base/workers.h"
#include "findings/expires_soon.h"
#include "output/table.h"
#include "rules/advisories.h"
#include "rules/catalog.h"
#include "run/recovery_options.h"

#include <algorithm>
#include <limits>
#include <mutex>

#include <fmt/core.h>

namespace commands {

namespace {

constexpr std::size_t kMaxParallelClusters = 32;
constexpr std::size_t kMaxItemsInCell = 2;
// The first rows wait this long for the others, so that a table is usually aligned and in order.
constexpr auto kTimeToCollectRows = std::chrono::seconds(2);

// What the command has reported about one cluster.
struct ClusterReport {
  std::string plan;
  int exit_code = run::kInternalError;
  base::Json json = {};
  std::string errors = {};  // its stderr

  bool has_seen_cluster() const { return json.find("versions") != nullptr; }
};

ClusterReport run_for_plan(const Settings& settings, const std::string& plan) {
  std::error_code failure;
  auto argv = run::without_options(settings.option_arguments, {}, {"--output"});
  argv.insert(argv.begin(), {plan::fs::read_symlink("/proc/self/exe", failure), settings.command});
  argv.insert(argv.end(),
              {"--output", "jsonl", "--state-dir", settings.state_dir, plan::fs::absolute(plan)});
  const auto result =
      base::run_command({.argv = argv, .timeout = base::Wait::kForever, .separate_stderr = true});
  if (!result) return {.plan = plan, .errors = result.error().what};
  const auto json = base::Json::parse(result->output);
  const bool is_valid =
      result->status < std::ssize(run::kExitCodeMeanings) && (json || !result->ok());
  return {.plan = plan,
          .exit_code = is_valid ? result->status : run::kInternalError,
          .json = json ? *json : base::Json(),
          .errors = base::replace_all("\n" + result->errors, "\nnatsctl: ", "\n")};
}

std::vector<const base::Json*> blocking_findings_in(const ClusterReport& report) {
  std::vector<const base::Json*> blocking;
  for (const auto& finding : report.json["findings"].items()) {
    if (finding["severity"].text() != "note" && !finding["accepted"].boolean())
      blocking.push_back(&finding);
  }
  return blocking;
}

std::string health_cell(const ClusterReport& report) {
  if (!report.has_seen_cluster()) return "unknown";
  std::vector<std::string> problems;
  for (const auto& problem : report.json["problems"].items())
    problems.emplace_back(base::trim(problem["name"].text() + " " + problem["state"].text()));
  // Of the findings, `status` lists only damaged streams, certificates and JWTs.
  if (problems.empty() && report.json["reason"].is_null() && report.exit_code != run::kSuccess)
    return "unhealthy";
  const bool expires = std::ranges::any_of(report.json["findings"].items(), [](const auto& one) {
    return one["id"].text() == findings::kExpiresSoon.id;
  });
  return (problems.empty() ? "healthy" : base::first_few(problems, 1)) +
         (expires ? ", " + findings::kExpiresSoon.id : "");
}

std::string advisories_cell(const ClusterReport& report) {
  if (report.json["versions"].items().empty()) return "-";
  rules::Advisories open;
  for (const auto& id : report.json["open_advisories"].texts()) {
    if (const auto* advisory = rules::find_advisory(rules::catalog(), id)) open.push_back(advisory);
  }
  if (open.empty()) return "none";
  const auto serious =
      std::ranges::count_if(open, [](const auto* one) { return rules::is_serious(*one); });
  return fmt::format("{}{}", open.size(), serious > 0 ? fmt::format(" ({} serious)", serious) : "");
}

std::string run_cell(const ClusterReport& report) {
  const auto& record = report.json["unfinished_run"];
  if (record.is_null()) return "-";
  return fmt::format(
      "{} {} by {}",
      record["active"].boolean() ? "active" : "unfinished",
      record["direction"].text() == "rollback" ? "rollback" : record["playbook"].text(),
      record["user"].text());
}

std::string verdict_cell(const ClusterReport& report) {
  std::vector<std::string> ids;
  for (const auto* finding : blocking_findings_in(report)) {
    if (!std::ranges::contains(ids, (*finding)["id"].text()))
      ids.push_back((*finding)["id"].text());
  }
  if (!ids.empty()) return base::first_few(ids, kMaxItemsInCell);
  if (report.exit_code != run::kSuccess) return "failed";
  if (!report.has_seen_cluster()) return "incomplete";
  if (const auto target = report.json["target"].text(); !target.empty())
    return "ready for " + target;
  const auto& advice = report.json["advice"];
  const auto fix = advice["smallest_fix"].text();
  const auto next = advice["recommended"].text(fix);
  if (next.empty()) return "passed";
  return "passed; upgrade to " + next +
         (fix.empty() || fix == next ? "" : " (smallest fix: " + fix + ")");
}

std::vector<std::string> make_fleet_row(const ClusterReport& report, bool has_verdict) {
  std::vector<std::string> row = {report.plan,
                                  report.json["cluster"].text(),
                                  base::join(report.json["versions"].texts(), ", "),
                                  health_cell(report),
                                  advisories_cell(report),
                                  run_cell(report)};
  if (has_verdict) row.push_back(verdict_cell(report));
  for (auto& cell : row)
    cell = cell.empty() ? "-" : base::printable_line(cell);
  return row;
}

// Returns the first reason for which the command has failed.
std::string describe_failure(const ClusterReport& report) {
  if (const auto& problems = report.json["problems"].items(); !problems.empty())
    return problems.front()["cause"].text();
  if (const auto blocking = blocking_findings_in(report); !blocking.empty())
    return (*blocking.front())["what"].text();
  const auto errors = std::string(base::trim(report.errors));
  return errors.empty() ? report.json["text"].text("natsctl gave no result") : errors;
}

base::Json report_json(const ClusterReport& report) {
  auto json = base::Json::object({{"plan", report.plan}, {"exit_code", report.exit_code}});
  if (report.exit_code != run::kSuccess) json.set("error", describe_failure(report));
  for (const auto& [key, value] : report.json.fields())
    json.set(key, value);
  return json;
}

// Prints the reports as they arrive.
class FleetView {
 public:
  explicit FleetView(const Settings& settings) : settings_(settings) {
    if (has_verdict()) table_.heads.emplace_back("RESULT");
  }

  void add(const std::vector<ClusterReport>& reports) {
    for (const auto& report : reports) {
      table_.rows.push_back(make_fleet_row(report, has_verdict()));
      if (settings_.output == output::Output::jsonl) output::print_line(report_json(report).dump());
    }
    if (reports.empty() || settings_.output != output::Output::text) return;
    // Every column matters, so a narrow terminal wraps the lines instead.
    auto terminal = settings_.terminal();
    terminal.width = std::numeric_limits<int>::max();
    const auto lines = format_table(table_, terminal);
    for (; printed_ < lines.size(); ++printed_)
      output::print_line(lines[printed_]);
  }

  int finish(const std::vector<ClusterReport>& reports) const {
    int exit_code = run::kSuccess;
    auto list = base::Json::array();
    std::string failures;
    for (const auto& report : reports) {
      exit_code = std::max(exit_code, report.exit_code);
      list.push(report_json(report));
      if (report.exit_code != run::kSuccess)
        failures +=
            output::wrap(report.plan + ": " + describe_failure(report), settings_.terminal().width);
    }
    if (settings_.output == output::Output::json)
      output::print_line(
          base::Json::object({{"exit_code", exit_code}, {"clusters", list}}).dump_pretty());
    if (settings_.output == output::Output::text && !failures.empty())
      output::print(fmt::format("\n{}Details: natsctl {} PLAN\n", failures, settings_.command));
    return exit_code;
  }

 private:
  bool has_verdict() const { return settings_.command == "check"; }

  const Settings& settings_;
  output::Table table_{{"PLAN", "CLUSTER", "VERSIONS", "HEALTH", "ADVISORIES", "RUN"}, {}};
  std::size_t printed_ = 0;
};

}  // namespace

bool names_fleet(const PlanSource& source) {
  // A directory may have the name of a host.
  const auto is_plan = [](const std::string& word) {
    std::error_code failure;
    return PlanSource{.locations = {word}}.is_file() && !plan::fs::is_directory(word, failure);
  };
  return source.locations.size() > 1 && std::ranges::all_of(source.locations, is_plan);
}

int show_fleet(const Settings& settings, const PlanSource& source) {
  const auto& plans = source.locations;
  const auto is_pipe = [](const std::string& word) { return base::is_pipe(word); };
  if (std::ranges::any_of(plans, is_pipe) ||
      std::ranges::any_of(settings.option_arguments, is_pipe))
    return output::fail(settings.output,
                        run::Reason::usage_error,
                        "a pipe cannot be read for several plans; use a file");

  std::mutex mutex;
  std::vector<ClusterReport> reports(plans.size());
  std::set<std::size_t> arrived;
  const base::Workers workers(plans.size(), kMaxParallelClusters, [&](std::size_t at) {
    auto report = run_for_plan(settings, plans[at]);
    const std::lock_guard lock(mutex);
    reports[at] = std::move(report);
    arrived.insert(at);
  });

  FleetView view(settings);
  std::optional<base::Time> first_result;
  const auto is_done = [&] {
    const auto done = workers.done();
    const auto now = base::current_clock().now();
    if (done == 0 || !base::check_canceled()) return false;
    if (!first_result) first_result = now;
    if (done < plans.size() && now - *first_result < kTimeToCollectRows) return false;
    std::vector<ClusterReport> fresh;
    const std::lock_guard lock(mutex);
    for (const auto at : std::exchange(arrived, {}))
      fresh.push_back(reports[at]);
    view.add(fresh);
    return done == plans.size();
  };
  if (!base::wait_until({.interval = std::chrono::milliseconds(10)}, is_done))
    return output::fail_if_interrupted(settings.output);
  return view.finish(reports);
}

}  // namespace commands
