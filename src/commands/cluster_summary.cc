// SPDX-License-Identifier: Apache-2.0
#include "commands/cluster_summary.h"

#include "base/text.h"
#include "cluster/cluster_diagnosis.h"
#include "commands/unfinished_run.h"
#include "rules/advisories.h"
#include "rules/catalog.h"
#include "run/recovery_options.h"

#include <algorithm>

namespace commands {

namespace {

base::Json problems_json(const Settings& settings,
                         const std::vector<cluster::Diagnosis>& problems,
                         const cluster::Snapshot& now) {
  auto list = base::Json::array();
  for (const auto& problem : problems) {
    auto json = base::Json::object({{"name", problem.node},
                                    {"state", name_of(problem.health)},
                                    {"cause", problem.cause},
                                    {"symptoms", base::Json(cluster::find_symptoms(now, problem))},
                                    {"remedy", problem.remedy},
                                    {"transient", problem.is_transient()}});
    for (const auto& option : run::remedy_options(cluster::commands_of({problem}),
                                                  settings.cluster_arguments,
                                                  settings.state_dir_option()))
      json.set("command", option.command);
    if (problem.command) json.set("arguments", problem.command->arguments);
    list.push(std::move(json));
  }
  return list;
}

base::Json unfinished_run_json(const Settings& settings, const run::Leases::Status& unfinished) {
  auto json = to_json(*unfinished.record);
  json.set("active", !unfinished.obstacle.empty());
  for (const auto& option : run::remedy_options(
           rollback_commands(unfinished), settings.cluster_arguments, settings.state_dir_option()))
    json.set("command", option.command);
  return json;
}

}  // namespace

base::Json cluster_summary_json(const Session& session,
                                const cluster::Snapshot& now,
                                const std::vector<cluster::Diagnosis>& problems,
                                const run::Leases::Status& unfinished) {
  std::set<nats::Version> running;
  std::set<std::string> clusters;
  for (const auto& node : session.plan.nodes) {
    const auto* sample = now.find(node.name);
    if (const auto version =
            nats::Version::parse(sample && sample->varz ? sample->varz->version : ""))
      running.insert(*version);
    clusters.insert(session.plan.cluster_of(node));
  }
  clusters.erase("");
  std::vector<std::string> versions;
  std::vector<std::string> open;
  for (const auto& version : running) {
    versions.push_back(version.text());
    for (const auto* advisory : rules::advisories_of(rules::catalog(), version)) {
      if (!std::ranges::contains(open, advisory->id)) open.push_back(advisory->id);
    }
  }
  auto json = base::Json::object({{"cluster", base::join({clusters.begin(), clusters.end()}, ", ")},
                                  {"versions", versions},
                                  {"open_advisories", open},
                                  {"problems", problems_json(session.settings, problems, now)}});
  if (unfinished.record)
    json.set("unfinished_run", unfinished_run_json(session.settings, unfinished));
  return json;
}

}  // namespace commands
