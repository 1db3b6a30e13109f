// SPDX-License-Identifier: Apache-2.0
#include "commands/stored_paths.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/ownership.h"
#include "base/text.h"
#include "commands/run_variables.h"
#include "commands/target.h"
#include "platform/machine.h"
#include "platform/platform.h"
#include "playbook/reload.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

namespace commands {

namespace {

const findings::Kind kUntrustedPath(
    {.id = "untrusted-path",
     .severity = findings::Severity::risk,
     .why = "Whoever controls it could make natsctl run any command as you.",
     .explanation =
         "A run stores its working directory, and paths such as those of a kubeconfig, an ssh "
         "config or a hook's script. Another user can now change one of them, and could not when "
         "the run began. This happens if a temporary directory is deleted, and someone else "
         "creates it again.\n\nRestore the path as your own, or repeat the run's original command, "
         "which takes the run over. Accept the risk only if you trust that user."});

class PathList {
 public:
  explicit PathList(const StoredTarget& target) : target_(target), directory_(target.directory) {}

  void change_directory(plan::fs::path directory) { directory_ = std::move(directory); }

  void add(const plan::fs::path& path, IfMissing if_missing = IfMissing::harmless) {
    const auto absolute = directory_ / path;
    // A terminal or a pipe, such as /dev/stderr, differs with each command.
    const bool is_device =
        base::is_below(absolute, "/proc") ||
        (base::is_below(absolute, "/dev") && !base::is_below(absolute, "/dev/shm"));
    if (path.empty() || !absolute.is_absolute() || is_device) return;
    paths_[absolute] = std::max(paths_[absolute], if_missing);
  }

  // Any word or quoted text may be a script, or a file of commands for another tool.
  void add_words_of(std::string command) {
    // In reverse order, $AB comes before $A.
    for (const auto& name : target_.fingerprints | std::views::keys | std::views::reverse) {
      const auto value = base::environment_variable(name.c_str());
      if (!value.starts_with('/')) continue;
      for (const auto& spelling : {"\"$" + name + "\"", "${" + name + "}", "$" + name})
        command = base::replace_all(command, spelling, value);
    }
    for (const char quote : {'\'', '"'}) {
      for (const auto& text : base::split(command, quote))
        add(text);
    }
    constexpr std::string_view kSeparators = "\t\n;&|<>()`'\"=";
    std::ranges::replace_if(command, [&](char c) { return kSeparators.contains(c); }, ' ');
    for (const auto& word : base::split(command, ' '))
      add(word.starts_with("~/") ? base::environment_variable("HOME") + word.substr(1) : word);
  }

  const Paths& paths() const { return paths_; }

 private:
  const StoredTarget& target_;
  plan::fs::path directory_;
  Paths paths_;
};

void add_paths_of_node(PathList& list, const plan::Node& node) {
  const auto& executor = node.executor;
  list.add(executor.ssh_config, IfMissing::unsafe);
  list.add(executor.kubeconfig, IfMissing::unsafe);
  if (executor.kubectl.contains('/')) list.add(executor.kubectl);
  const auto traits = platform::traits_of(executor);
  if (traits.is_behind_ssh || traits.starts_from_template) return;
  list.add(executor.socket);
  list.add(executor.dir);
  if (!traits.uses_images) list.add(node.config);
  for (const auto& command : platform::custom_commands(node))
    list.add_words_of(command);
}

void add_paths_of_plan(PathList& list, const plan::Plan& plan) {
  for (const auto* nodes : {&plan.nodes, &plan.excluded_nodes}) {
    for (const auto& node : *nodes)
      add_paths_of_node(list, node);
  }
  if (plan.temp_node) {
    add_paths_of_node(list, plan.temp_node->node);
    list.add(plan.temp_node->binary);
  }
  const auto& release = plan.release;
  for (const auto& path :
       {release.binary, release.archive, release.image_archive, plan.policy.jetstream.backup})
    list.add(path);
  if (plan.policy.playbook.starts_with('/')) list.add(plan.policy.playbook);

  const auto probe = plan.probe.value_or(plan::Probe());
  for (const auto& auth : {plan.auth, plan.system_auth.value_or(plan::Auth()), probe.auth}) {
    for (const auto& secret : {auth.password, auth.token, auth.nkey})
      list.add(secret.file);
    for (const auto& file : {auth.creds, auth.ca, auth.cert, auth.key})
      list.add(file);
  }
  for (const auto& command : local_commands_of(plan))
    list.add_words_of(command);
}

std::vector<base::OtherWriter> writers_of(const plan::fs::path& path, IfMissing if_missing) {
  auto writers = base::find_other_writers(path);
  std::erase_if(writers, [&](const base::OtherWriter& writer) {
    return writer.right == base::OtherWriter::Right::may_create &&
           if_missing == IfMissing::harmless;
  });
  return writers;
}

// Whoever could write a directory could also replace everything below it.
bool is_recorded(const StoredTarget& target, const base::OtherWriter& writer) {
  if (!target.writers) return base::writers_of_workplace().contains(writer.who);
  return std::ranges::any_of(*target.writers, [&](const auto& entry) {
    return base::is_below(writer.path, entry.first) && entry.second.contains(writer.who);
  });
}

}  // namespace

Paths paths_of_run(const StoredTarget& target,
                   const plan::Plan& plan,
                   const playbook::Steps& steps,
                   const run::RunControls& controls) {
  PathList list(target);
  if (target.contexts) list.add(target.directory);
  const bool runs_tools = target.contexts || std::ranges::any_of(plan.nodes, [](const auto& node) {
                            return platform::traits_of(node.executor).uses_images;
                          });
  for (const auto& path : paths_in_variables(target))
    list.add(path, runs_tools ? IfMissing::unsafe : IfMissing::harmless);

  add_paths_of_plan(list, plan);
  for (const auto& command : local_commands_of(plan, steps))
    list.add_words_of(command);
  for (const auto& node : plan.nodes)
    list.add(base::replace_all(playbook::file_source_of(steps).path, "{node}", node.name));
  list.add(controls.notify_file);

  list.change_directory(controls.hold_directory);
  list.add(controls.hold_directory, IfMissing::unsafe);
  list.add_words_of(controls.hold_while);
  return list.paths();
}

bool is_trusted(const StoredTarget& target, const plan::fs::path& path) {
  return check_writers(target, {{path, IfMissing::harmless}}).empty();
}

void record_writers(StoredTarget& target, const Paths& paths) {
  if (!target.writers) target.writers.emplace();
  for (const auto& [path, if_missing] : paths) {
    for (const auto& writer : writers_of(path, if_missing))
      (*target.writers)[writer.path].insert(writer.who);
  }
}

findings::Findings check_writers(const StoredTarget& target, const Paths& paths) {
  findings::Findings found;
  for (const auto& [path, if_missing] : paths) {
    for (const auto& writer : writers_of(path, if_missing)) {
      if (is_recorded(target, writer)) continue;
      if (!std::ranges::contains(found, writer.path.string(), &findings::Finding::subject)) {
        found.push_back(
            kUntrustedPath.at(writer.path,
                              fmt::format("The run uses this path, but {}.", writer.text()),
                              "Restore it as your own, or repeat the run's original command."));
      }
      break;
    }
  }
  return found;
}

}  // namespace commands
