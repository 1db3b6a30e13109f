// SPDX-License-Identifier: Apache-2.0

// The schema, completion and version commands.
#include "base/build_info.h"
#include "base/text.h"
#include "cli/command.h"
#include "gates/conditions.h"
#include "plan/plan_reader.h"
#include "playbook/playbook_reader.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

std::string command_names() {
  std::vector<std::string> names;
  for (const auto& command : command_table())
    names.push_back(command.name);
  return base::join(names, " ");
}

std::string bash_completion() {
  return fmt::format(
      "_natsctl() {{\n"
      "  local word=${{COMP_WORDS[COMP_CWORD]}}\n"
      "  if [ \"$COMP_CWORD\" -eq 1 ]; then COMPREPLY=($(compgen -W '{}' -- \"$word\"))\n"
      "  else COMPREPLY=($(compgen -f -- \"$word\")); fi\n"
      "}}\n"
      "complete -o filenames -F _natsctl natsctl\n",
      command_names());
}

std::string zsh_completion() {
  std::string rows;
  for (const auto& command : command_table()) {
    auto summary = command.summary;
    std::erase(summary, '\'');
    rows += fmt::format("    '{}:{}'\n", command.name, summary);
  }
  return fmt::format(
      "#compdef natsctl\n"
      "_natsctl() {{\n"
      "  local -a commands=(\n{}  )\n"
      "  if (( CURRENT == 2 )); then _describe command commands; else _files; fi\n"
      "}}\n"
      "compdef _natsctl natsctl\n",
      rows);
}

std::string fish_completion() {
  std::string rows;
  for (const auto& command : command_table()) {
    auto summary = command.summary;
    std::erase(summary, '\'');
    rows += fmt::format(
        "complete -c natsctl -n __fish_use_subcommand -f -a {} -d '{}'\n", command.name, summary);
  }
  return rows;
}

}  // namespace

Command schema_command() {
  return {"schema", "Print the JSON Schema of plans or playbooks", [](CLI::App& app) -> Run {
            auto what = std::make_shared<std::string>();
            app.add_option("KIND", *what, "Schema to print: plan or playbook")
                ->required()
                ->check(one_of({"plan", "playbook"}))
                ->type_name("");
            return [what](const Globals&) {
              const auto schema = *what == "plan"
                                      ? plan::plan_schema()
                                      : playbook::playbook_schema(gates::condition_words());
              print_line(schema.dump_pretty());
              return run::kSuccess;
            };
          }};
}

Command completion_command() {
  return {
      "completion", "Print a completion script for bash, zsh or fish", [](CLI::App& app) -> Run {
        auto shell = std::make_shared<std::string>();
        app.add_option("SHELL", *shell, "Shell: bash, zsh or fish")
            ->required()
            ->check(one_of({"bash", "zsh", "fish"}))
            ->type_name("");
        return [shell](const Globals&) {
          const auto text = *shell == "bash"  ? bash_completion()
                            : *shell == "zsh" ? zsh_completion()
                                              : fish_completion();
          print(text);
          return run::kSuccess;
        };
      }};
}

Command version_command() {
  return {"version", "Print the version", [](CLI::App&) -> Run {
            return [](const Globals& globals) {
              if (globals.output == output::Output::text) {
                print_line(fmt::format("natsctl {}", base::kNatsctlVersion));
              } else {
                print_line(base::Json::object({{"natsctl", base::kNatsctlVersion}}).dump());
              }
              return run::kSuccess;
            };
          }};
}

}  // namespace cli
