// SPDX-License-Identifier: Apache-2.0
#include "commands/target.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/first_few.h"
#include "base/text.h"
#include "commands/kubeconfig_copy.h"
#include "commands/review.h"
#include "commands/run_variables.h"
#include "commands/stored_paths.h"
#include "output/console.h"
#include "plan/nats_context.h"
#include "plan/variables.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "playbook/maintenance.h"
#include "run/journal.h"
#include "run/state_owner.h"

#include <algorithm>
#include <mutex>

#include <fmt/format.h>

namespace commands {

namespace {

using PlacesByNode = std::map<std::string, platform::Place>;

const findings::Kind kTargetChanged(
    {.id = "target-changed",
     .severity = findings::Severity::error,
     .why = "A run changes only the cluster that was confirmed when it began.",
     .explanation =
         "A run stores where its servers are: the machine behind each ssh host, the container "
         "engine, or the kubectl context, namespace and StatefulSet. Its plan now leads somewhere "
         "else, for example because an ssh config or a context was redefined.\n\nRestore the "
         "earlier "
         "setting. If the cluster has really moved, or a machine was reinstalled, repeat the run's "
         "original command instead. It checks the cluster again, asks for confirmation, and takes "
         "the run over."});

constexpr const char* kKubeconfigVariable = "KUBECONFIG";

// A temporary node on this host may be started from any machine, so it is not part of the target.
std::vector<std::string> nodes_of_target(const plan::Plan& plan) {
  std::vector<std::string> names;
  for (const auto& node : plan.nodes)
    names.push_back(node.name);
  if (plan.temp_node && platform::traits_of(plan.temp_node->node.executor).is_behind_ssh)
    names.push_back(plan.temp_node->node.name);
  return names;
}

PlacesByNode locate_nodes(plan::Plan& plan,
                          const std::vector<std::string>& names,
                          const PlacesByNode& earlier) {
  std::map<std::string, plan::Node*> by_name;
  for (auto* list : {&plan.nodes, &plan.excluded_nodes}) {
    for (auto& node : *list)
      by_name[node.name] = &node;
  }
  if (plan.temp_node) by_name[plan.temp_node->node.name] = &plan.temp_node->node;
  std::vector<const plan::Node*> nodes;
  for (const auto& name : names) {
    if (by_name.contains(name)) nodes.push_back(by_name.at(name));
  }

  std::mutex mutex;
  PlacesByNode places;
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto before = earlier.find(node.name);
    auto place = platform::locate(*by_name.at(node.name),
                                  before == earlier.end() ? nullptr : &before->second);
    const std::lock_guard lock(mutex);
    places[node.name] = std::move(place);
  });
  return places;
}

findings::Findings check_places(const PlacesByNode& earlier, const PlacesByNode& now) {
  findings::Findings found;
  for (const auto& [node, place] : now) {
    const auto move = platform::describe_move(earlier.at(node), place);
    if (move.empty()) continue;
    found.push_back(
        kTargetChanged.at(node,
                          fmt::format("The server is not where the run began: {}.", move),
                          "Restore the earlier setting, or repeat the run's original command if "
                          "the server has moved."));
  }
  return found;
}

// Source: docs.docker.com/reference/cli/docker, "Configuration files"
std::string selected_docker_context() {
  auto directory = base::environment_variable("DOCKER_CONFIG");
  if (directory.empty()) directory = base::environment_variable("HOME") + "/.docker";
  const auto config = base::Json::parse(base::read_or_empty(directory + "/config.json"));
  const auto name = config ? (*config)["currentContext"].text() : "";
  return name.empty() ? "default" : name;
}

std::map<std::string, std::string> selected_contexts() {
  std::map<std::string, std::string> variables;
  if (base::environment_variable("DOCKER_HOST").empty() &&
      base::environment_variable("DOCKER_CONTEXT").empty())
    variables["DOCKER_CONTEXT"] = selected_docker_context();
  if (auto name = plan::selected_nats_context(); !name.empty()) variables["NATS_CONTEXT"] = name;
  return variables;
}

// Returns the stored variables that differ from natsctl's own. Tools such as kubie delete their
// kubeconfig with the shell, and the stored context must then come from the current one.
auto variables_to_restore(const StoredTarget& stored) {
  auto variables = stored.variables;
  std::erase_if(variables, [&](const auto& variable) {
    const auto& [name, value] = variable;
    return value == plan::process_environment()(name) ||
           (name == kKubeconfigVariable && value && !has_kubeconfig_file(*value, stored.directory));
  });
  return variables;
}

base::Result<findings::Findings> check_paths_of_run(const run::RunStore& store,
                                                    const std::string& run,
                                                    const StoredTarget& stored,
                                                    const plan::Plan& plan) {
  const auto state = run::fold(TRY(run::load_journal(store.journal_of(run))));
  return check_writers(stored, paths_of_run(stored, plan, state.steps, state.controls));
}

// A run without commands can do without its directory.
bool can_use_directory(const StoredTarget& stored) {
  std::error_code failure;
  return plan::fs::is_directory(stored.directory, failure) &&
         (stored.contexts || is_trusted(stored, stored.directory));
}

}  // namespace

std::shared_ptr<Target> Target::resolve(plan::Plan& plan) {
  std::error_code failure;
  StoredTarget stored{.directory = plan::fs::current_path(failure).string()};
  capture_selectors(stored);
  // A resume can do without these two, so they are not among the paths that it requires.
  record_writers(stored,
                 {{stored.directory, IfMissing::harmless}, {plan.file, IfMissing::harmless}});
  auto target = std::make_shared<Target>(std::move(stored));
  target->locate(plan, nodes_of_target(plan));
  target->add_commands(plan, local_commands_of(plan));
  return target;
}

Target::Restored Target::restore(const Settings& settings,
                                 const std::string& run,
                                 plan::Plan& plan) {
  const auto refuse = [&](const std::string& why) {
    return Restored{.exit_code = output::fail(settings.output, run::Reason::usage_error, why)};
  };
  // The next hop reads its run long after natsctl has started.
  if (const auto own = run::check_state_owner(settings.store()); !own)
    return refuse(own.error().what);
  const auto read = read_target(settings.store(), run);
  if (!read) return refuse(read.error().what);
  const auto stored = read->value_or(StoredTarget());

  // This comes first, because locating a node runs kubectl or ssh.
  auto accepted = plan.policy.accept;
  accepted.add_all(settings.accept.entries);
  const auto untrusted = check_paths_of_run(settings.store(), run, stored, plan);
  if (!untrusted) return refuse(untrusted.error().what);
  if (!findings::blocking(*untrusted, accepted).empty())
    return {.exit_code = print_verdict(settings, *untrusted, accepted)};
  if (!*read) return {.target = resolve(plan)};

  const bool has_directory = can_use_directory(stored);
  if (!has_directory && stored.contexts && !stored.directory.empty()) {
    return refuse(
        fmt::format("the commands of run {} need its working directory {}, which no "
                    "longer exists; restore or create it",
                    run,
                    stored.directory));
  }
  auto target = std::make_shared<Target>(stored);
  auto& surroundings = target->surroundings_;
  surroundings = {.directory = has_directory ? stored.directory : "",
                  .variables = variables_to_restore(stored)};
  for (const auto& [name, value] : surroundings.variables) {
    output::print_error(
        value ? fmt::format("using {}={}, as when the run began", name, *value)
              : fmt::format("ignoring ${}, which was not set when the run began", name));
  }
  target->publish();

  std::vector<std::string> nodes;
  for (const auto& [node, place] : stored.places)
    nodes.push_back(node);
  const auto places = locate_nodes(plan, nodes, stored.places);
  if (const int exit_code = output::fail_if_interrupted(settings.output))
    return {.exit_code = exit_code};
  auto found = check_places(stored.places, places);
  findings::append(found, check_fingerprints(stored));
  if (!findings::blocking(found, accepted).empty())
    return {.exit_code = print_verdict(settings, found, accepted)};

  if (const auto& contexts = stored.contexts) {
    const auto files = target->kubeconfig_files(plan);
    const auto& name = contexts->kube_context;
    auto context =
        name.empty() ? platform::KubeContext() : platform::read_kube_context(files, name);
    // The commands may not use kubectl at all, so a context that is gone fails only those that do.
    if (context.server != contexts->kube_server &&
        target->setting(platform::kContextSetting).empty())
      context = platform::missing_kube_context(name);
    target->pin_kube_context(files, context);
  }
  return {.target = std::move(target)};
}

void Target::locate(plan::Plan& plan, const std::vector<std::string>& nodes) {
  auto unknown = nodes;
  std::erase_if(unknown, [&](const std::string& node) {
    return stored_.places.contains(node) && !stored_.places.at(node).identity.empty();
  });
  for (auto& [node, place] : locate_nodes(plan, unknown, {})) {
    capture_fingerprints(stored_, std::exchange(place.variables, {}));
    stored_.places[node] = std::move(place);
  }
}

void Target::add_commands(const plan::Plan& plan, std::vector<std::string> commands) {
  std::erase(commands, "");
  if (commands.empty()) return;
  if (!stored_.contexts) {
    const auto files = kubeconfig_files(plan);
    const auto context =
        has_kubeconfig_file(files, surroundings_.directory)
            ? platform::read_kube_context(files, setting(platform::kContextSetting))
            : platform::KubeContext();
    stored_.contexts = {.variables = selected_contexts(),
                        .kube_context = context.name,
                        .kube_server = context.server};
    pin_kube_context(files, context);
  }
  capture_fingerprints(stored_, base::variables_named_in(base::join(commands, "\n")));
}

void Target::add_paths(const plan::Plan& plan,
                       const playbook::Steps& steps,
                       const run::RunControls& controls) {
  record_writers(stored_, paths_of_run(stored_, plan, steps, controls));
}

std::string Target::setting(const std::string& name) const {
  for (const auto& [node, place] : stored_.places) {
    if (place.settings.contains(name)) return place.settings.at(name);
  }
  return {};
}

// Returns the run's own kubeconfig, or else what kubectl reads by default.
std::string Target::kubeconfig_files(const plan::Plan& plan) const {
  if (const auto& own = plan.nodes.front().executor.kubeconfig; !own.empty()) return own.string();
  const auto restored = surroundings_.variables.find(kKubeconfigVariable);
  const auto files = restored == surroundings_.variables.end()
                         ? base::environment_variable(kKubeconfigVariable)
                         : restored->second.value_or("");
  return files.empty() ? base::environment_variable("HOME") + "/.kube/config" : files;
}

void Target::pin_kube_context(const std::string& files, const platform::KubeContext& context) {
  std::shared_ptr<KubeconfigCopy> copy;
  if (auto pinned = base::Json::parse(context.kubeconfig)) {
    std::error_code failure;
    const auto directory = plan::fs::current_path(failure) / surroundings_.directory;
    copy = std::make_shared<KubeconfigCopy>(files, directory, *std::move(pinned));
  }
  surroundings_.command_variables =
      [copy, contexts = stored_.contexts.value_or(StoredTarget::Contexts())] {
        auto variables = contexts.variables;
        if (!copy) return variables;
        const auto copies = copy->update();
        if (!copies) output::print_error("your command cannot use kubectl: " + copies.error().what);
        variables[kKubeconfigVariable] = copies ? *copies : "/dev/null";
        return variables;
      };
  publish();
}

void Target::publish() {
  // The new entry must exist before the old one goes, because other threads start commands.
  published_ = std::make_unique<base::ScopedEntry<base::Surroundings>>(surroundings_);
}

std::string Target::describe(std::size_t max_places) const {
  std::vector<std::string> names;
  for (const auto& [node, place] : stored_.places) {
    if (!place.name.empty() && !std::ranges::contains(names, place.name))
      names.push_back(place.name);
  }
  return base::first_few(names, max_places);
}

std::vector<std::string> Target::with_explicit_options(std::vector<std::string> arguments) const {
  const auto has = [&](const std::string& option) {
    return std::ranges::any_of(arguments, [&](const std::string& word) {
      return word == option || word.starts_with(option + "=");
    });
  };
  const auto context = setting(platform::kContextSetting);
  if (context.empty() || !has("--statefulset")) return arguments;
  if (!has("--kube-context")) arguments.insert(arguments.end(), {"--kube-context", context});
  if (!has("--namespace") && !has("-n"))
    arguments.insert(arguments.end(), {"--namespace", setting(platform::kNamespaceSetting)});
  return arguments;
}

std::vector<std::string> local_commands_of(const plan::Plan& plan) {
  auto commands = plan.hooks.before_node;
  commands.insert(commands.end(), plan.hooks.after_node.begin(), plan.hooks.after_node.end());
  const auto probe = plan.probe.value_or(plan::Probe());
  for (const auto& auth : {plan.auth, plan.system_auth.value_or(plan::Auth()), probe.auth})
    commands.insert(commands.end(), {auth.password.command, auth.token.command, auth.nkey.command});
  return commands;
}

std::vector<std::string> local_commands_of(const plan::Plan& plan, const playbook::Steps& steps) {
  std::vector<std::string> commands;
  const auto add = [&](const std::vector<playbook::Step>& list) {
    for (const auto& step : list) {
      if (step.type().effect != playbook::Effect::runs_command) continue;
      commands.push_back(step.argument("command") + step.argument(playbook::kRunLocal));
      if (const auto* node = plan.find(step.node);
          node != nullptr && !platform::traits_of(node->executor).is_behind_ssh)
        commands.push_back(step.argument(playbook::kRun));
    }
  };
  add(steps.list);
  for (const auto& [node, recovery] : steps.recovery)
    add(recovery);
  return commands;
}

std::string with_target(const std::string& action, const Target* target) {
  const auto places = target != nullptr ? target->describe(1) : "";
  return places.empty() ? action : fmt::format("{} ({})", action, places);
}

}  // namespace commands
