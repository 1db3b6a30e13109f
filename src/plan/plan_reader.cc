// SPDX-License-Identifier: Apache-2.0
#include "plan/plan_reader.h"

#include "base/text_file.h"
#include "plan/plan_check.h"
#include "plan/plan_schema.h"
#include "plan/temp_node.h"

#include <algorithm>
#include <array>
#include <tuple>

#include <fmt/format.h>

namespace plan {

namespace {

// Sorts problems and removes duplicates: an error in `defaults` is found once for each node.
void sort_and_deduplicate(base::Problems& problems) {
  const auto as_tuple = [](const base::Problem& p) {
    return std::tie(p.file, p.line, p.column, p.what, p.hint);
  };
  std::stable_sort(problems.begin(), problems.end(), [&](const auto& a, const auto& b) {
    return as_tuple(a) < as_tuple(b);
  });
  problems.erase(
      std::unique(problems.begin(),
                  problems.end(),
                  [&](const auto& a, const auto& b) { return as_tuple(a) == as_tuple(b); }),
      problems.end());
}

// Detects files that are not plans, to report a single error instead of a list of unknown keys.
bool is_other_document(const base::Yaml& yaml) {
  if (yaml.kind() != base::Yaml::Kind::map) {
    yaml.add_problem("expected a ClusterPlan: a map that starts with apiVersion and kind");
    return true;
  }
  for (const auto& [key, field] : yaml.fields()) {
    if (key != "kind" || field.kind() != base::Yaml::Kind::scalar || field.text() == "ClusterPlan")
      continue;
    const bool playbook = field.text() == "Playbook";
    field.add_problem(fmt::format("this file is a {}, not a ClusterPlan", field.text()),
                      playbook ? "pass the plan file instead, and set policy.playbook to this file"
                               : "set kind: ClusterPlan");
    return true;
  }
  return false;
}

// Returns "client" for "nodes[1].client: …" and for "defaults.client: …".
std::string problem_field_name(const base::Problem& problem) {
  const auto path = problem.what.substr(0, problem.what.find(": "));
  return path.substr(path.find_last_of('.') + 1);
}

// Suppresses follow-up errors about fields that could not be read.
void check_after_reading(const Plan& plan,
                         const FieldLocations& locations,
                         base::Problems& problems) {
  const auto unreadable = problems;
  for (auto& problem : check_plan(plan, locations)) {
    const bool is_reported =
        std::any_of(unreadable.begin(), unreadable.end(), [&](const base::Problem& p) {
          return p.line == problem.line && p.column == problem.column &&
                 problem_field_name(p) == problem_field_name(problem);
        });
    if (!is_reported) problems.push_back(std::move(problem));
  }
}

struct ReadPlan {
  std::optional<Plan> plan;  // set even if there are problems, with all readable fields
  FieldLocations locations;
  std::optional<Discovery> discovery = {};
};

// Completes a temporary node in a Pod from the first member in a Pod.
void complete_pod(TempNode& temp, const std::vector<Node>& members) {
  const auto model = std::find_if(members.begin(), members.end(), [&](const Node& node) {
    return node.executor.is_pod() && (temp.copy_from.empty() || temp.copy_from == node.name);
  });
  if (model == members.end()) return;
  temp.copy_from = model->name;
  auto& executor = temp.node.executor;
  const auto& model_executor = model->executor;
  executor.copy_from = model_executor.pod;
  executor.container = model_executor.container;
  for (const auto part :
       {&ExecutorSpec::name_space, &ExecutorSpec::context, &ExecutorSpec::kubectl}) {
    if ((executor.*part).empty()) executor.*part = model_executor.*part;
  }
  if (executor.kubeconfig.empty()) executor.kubeconfig = model_executor.kubeconfig;
}

// The temporary node's monitoring port is never more exposed than that of `copy_from`.
void complete_monitoring(Node& temp, const Node& model) {
  temp.monitor_tls = model.monitor_tls;
  if (!temp.monitor && temp.client && model.monitor)
    temp.monitor.port = (temp.client.port + kMonitorPortOffset - 1) % 65535 + 1;
  if (!temp.monitor || !temp.monitor.host.empty()) return;
  const bool is_next_to_clients = model.monitor && model.monitor.host == model.client.host;
  const bool shares_host = temp.executor.host == model.executor.host &&
                           !model.executor.runs_image() && temp.client.host == model.client.host;
  if (temp.executor.is_pod() || temp.client.is_loopback() ||
      (is_next_to_clients && !model.monitor.is_loopback())) {
    temp.monitor.host = temp.client.host;
  } else if (model.monitor && (shares_host || model.monitor.is_loopback())) {
    temp.monitor.host = model.monitor.host;
  } else {
    temp.monitor.host = "127.0.0.1";
  }
}

// Gives the temporary node the place that discovery chose, where the ports are free or the node is
// already running. Returns false if the plan asks for a different one.
bool adopt_discovered_place(Plan& plan, const std::optional<TempNode>& discovered) {
  auto& temp = *plan.temp_node;
  if (!discovered || plan.excludes(discovered->copy_from) || temp.node.monitor ||
      (!temp.copy_from.empty() && temp.copy_from != discovered->copy_from) ||
      (!temp.node.name.empty() && temp.node.name != discovered->node.name))
    return false;
  temp.node = discovered->node;
  temp.copy_from = discovered->copy_from;
  return true;
}

// Fills in fields of the temporary node that are derived from the members.
void complete_temp_node(Plan& plan,
                        const FieldLocations& locations,
                        const std::optional<TempNode>& discovered) {
  const bool has_place = std::ranges::any_of(
      std::array{"client", "route", "executor"},
      [&](auto* key) { return locations.contains(std::string("temp_node.") + key); });
  if (!has_place && (adopt_discovered_place(plan, discovered) || place_temp_node(plan))) return;
  auto& temp = *plan.temp_node;
  if (!has_place && (temp.use == TempNode::Use::never || !locations.contains("temp_node")))
    return plan.temp_node.reset();
  const auto& members = plan.nodes;
  if (temp.node.executor.is_pod()) complete_pod(temp, members);
  const auto model = std::find_if(
      members.begin(), members.end(), [&](const Node& node) { return !plan.excludes(node.name); });
  if (temp.copy_from.empty() && model != members.end()) temp.copy_from = model->name;
  if (const auto* copied = plan.find(temp.copy_from)) complete_monitoring(temp.node, *copied);
}

// Moves excluded servers out of the members, and keeps those that can be monitored.
void separate_excluded_nodes(Plan& plan) {
  const auto first =
      std::stable_partition(plan.nodes.begin(), plan.nodes.end(), [&](const auto& node) {
        return !plan.excludes(node.name);
      });
  std::copy_if(
      first, plan.nodes.end(), std::back_inserter(plan.excluded_nodes), [&](const auto& node) {
        return node.monitor || plan.system_auth;
      });
  plan.nodes.erase(first, plan.nodes.end());
}

ReadPlan read_document(const fs::path& file,
                       const base::Yaml& yaml,
                       base::Problems& problems,
                       const Environment& environment,
                       const Plan& discovered = {}) {
  ReadPlan result{std::nullopt, FieldLocations(file.string())};
  if (!yaml || is_other_document(yaml)) return result;
  auto plan = discovered;
  if (plan.temp_node) plan.temp_node.emplace();
  plan.file = fs::absolute(base::is_pipe(file) ? file.filename() : file).lexically_normal();
  Source source{plan.file.parent_path(), FieldLocations(file.string()), {{}, environment}, {}, ""};
  read_map(plan_map(), plan, yaml, source);
  if (source.is_past_limit()) return result;
  if (!source.discovery && !source.locations.contains("nodes"))
    yaml.add_problem("missing key 'discover' or 'nodes'",
                     "for example discover: { ssh: [h1, h2, h3] }");
  if (plan.temp_node) complete_temp_node(plan, source.locations, discovered.temp_node);
  // The temporary node presents the certificate of the member that it copies.
  if (const auto* copied = plan.temp_node ? plan.find(plan.temp_node->copy_from) : nullptr)
    plan.temp_node->node.tls_name = copied->tls_name;
  check_after_reading(plan, source.locations, problems);
  separate_excluded_nodes(plan);
  return {std::move(plan), std::move(source.locations), std::move(source.discovery)};
}

}  // namespace

std::optional<Plan> parse_plan(const fs::path& file,
                               const std::string& text,
                               base::Problems& problems,
                               const Environment& environment) {
  return complete_plan(file, text, {}, problems, environment);
}

std::optional<Plan> complete_plan(const fs::path& file,
                                  const std::string& text,
                                  const Plan& discovered,
                                  base::Problems& problems,
                                  const Environment& environment) {
  const auto yaml = base::Yaml::read(file.string(), text, problems, base::YamlRules::saved);
  auto result = read_document(file, yaml, problems, environment, discovered);
  sort_and_deduplicate(problems);
  if (!problems.empty()) return std::nullopt;
  return std::move(result.plan);
}

std::optional<Plan> read_plan(const fs::path& file,
                              base::Problems& problems,
                              const Environment& environment) {
  auto read = read_plan_file(file, NamedFiles::checked, problems, environment);
  return read ? std::optional(std::move(read->plan)) : std::nullopt;
}

std::optional<PlanFile> read_plan_file(const fs::path& file,
                                       NamedFiles files,
                                       base::Problems& problems,
                                       const Environment& environment) {
  auto text = base::read_text_file(file, base::limits::kYamlFile);
  if (!text) {
    const bool is_missing = text.error().code == base::ErrorCode::not_found;
    problems.push_back(
        {"", 0, 0, text.error().what, is_missing ? "create a plan with natsctl discover" : ""});
    return std::nullopt;
  }

  const auto yaml = base::Yaml::read(file.string(), *text, problems, base::YamlRules::typed);
  auto result = read_document(file, yaml, problems, environment);
  if (result.plan && files == NamedFiles::checked) {
    const auto read_problems = problems;
    for (auto& problem : check_files(*result.plan, result.locations)) {
      // Report one problem per location. A path with an unknown variable is also a missing file.
      const bool is_consequence =
          std::any_of(read_problems.begin(), read_problems.end(), [&](const base::Problem& known) {
            return known.line != 0 && known.line == problem.line && known.column == problem.column;
          });
      if (!is_consequence) problems.push_back(std::move(problem));
    }
  }

  sort_and_deduplicate(problems);
  if (!problems.empty()) return std::nullopt;
  return PlanFile{*std::move(result.plan),
                  *std::move(text),
                  std::move(result.locations),
                  std::move(result.discovery)};
}

base::Json plan_schema() {
  auto schema =
      base::Json::object({{"$schema", "https://json-schema.org/draft/2020-12/schema"},
                          {"title", "natsctl ClusterPlan"},
                          {"description", "Desired state of a NATS cluster, for natsctl upgrade"}});
  schema.merge(map_schema(plan_map()));
  schema.set("patternProperties", base::Json::object({{"^x-", base::Json::object()}}));
  auto alternatives = base::Json::array();
  for (const std::string key : {"discover", "nodes"})
    alternatives.push(base::Json::object({{"required", base::Json(std::vector{key})}}));
  schema.set("oneOf", std::move(alternatives));
  return schema;
}

}  // namespace plan
