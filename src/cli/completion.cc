// SPDX-License-Identifier: Apache-2.0
#include "cli/completion.h"

#include "base/text.h"
#include "commands/acceptance.h"
#include "playbook/playbook_reader.h"
#include "run/state_owner.h"

#include <map>
#include <memory>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

constexpr std::string_view kBashScript = R"sh(_natsctl() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    if [ "$line" = :files ]; then
      compopt -o filenames 2>/dev/null
      mapfile -t -O ${#COMPREPLY[@]} COMPREPLY < <(compgen -f -- "$2")
    else
      COMPREPLY+=("${line%%$'\t'*}")
    fi
  done < <("${1/#\~/$HOME}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _natsctl natsctl
)sh";

constexpr std::string_view kZshScript = R"sh(#compdef natsctl
_natsctl() {
  local line result=1
  local -a candidates
  for line in ${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)"}; do
    if [[ $line == :files ]]; then
      _files && result=0
    else
      candidates+=("${${${line//:/\\:}/$'\t'/:}%:}")
    fi
  done
  _describe natsctl candidates || return result
}
if [[ $funcstack[1] == _natsctl ]]; then _natsctl; else compdef _natsctl natsctl; fi
)sh";

constexpr std::string_view kFishScript = R"sh(function __natsctl_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program (string replace -r -- '^~' $HOME $words[1])
    for line in ($program __complete $words[2..] "$current" 2>/dev/null)
        if test "$line" = :files
            __fish_complete_path "$current"
        else
            printf '%s\n' $line
        end
    end
end
complete -c natsctl -f -a '(__natsctl_complete)'
)sh";

struct Completions {
  std::map<std::string, std::string> descriptions = {};  // by candidate
  bool has_files = false;
};

// The parsed words before the cursor.
struct TypedWords {
  CLI::App* command = nullptr;
  CLI::Option* open_option = nullptr;  // still needs a value
  std::size_t argument_count = 0;
  run::fs::path state_directory = run::RunStore::default_directory();
};

CLI::Option* option_named(CLI::App& app, CLI::App* command, const std::string& name) {
  auto* own = command ? command->get_option_no_throw(name) : nullptr;
  return own ? own : app.get_option_no_throw(name);
}

TypedWords read_typed_words(CLI::App& app, const std::vector<std::string>& words) {
  TypedWords typed;
  for (const auto& word : words) {
    if (typed.open_option) {
      if (typed.open_option->check_name("--state-dir")) typed.state_directory = word;
      typed.open_option = nullptr;
    } else if (word.starts_with("-")) {
      auto* option = option_named(app, typed.command, word);
      if (option && option->get_items_expected_min() > 0) typed.open_option = option;
    } else if (typed.command) {
      ++typed.argument_count;
    } else {
      for (auto* command : app.get_subcommands({})) {
        if (command->get_name() == word) typed.command = command;
      }
    }
  }
  return typed;
}

// Returns the values of an option that is checked by one_of(), whose error lists them.
std::vector<std::string> allowed_values(CLI::Option& option) {
  constexpr std::string_view kList = "expected one of ";
  try {
    const auto error = (*option.get_validator(0))(std::string());
    const auto at = error.find(kList);
    if (at == std::string::npos) return {};
    auto list = error.substr(at + kList.size());
    std::erase(list, ' ');
    return base::split(list, ',');
  } catch (const CLI::OptionNotFound&) {  // the option has no validator
    return {};
  }
}

Completions complete_option_value(CLI::Option& option, const TypedWords& typed) {
  const auto name = option.get_name();
  const auto type = option.get_type_name();
  Completions found{.has_files = type == "FILE" || type == "DIR" || name == "DIR" ||
                                 name == "PLAN" || name == "CLUSTER"};
  if (name == "--playbook") {
    found.has_files = true;
    for (const auto& playbook : playbook::built_in_playbooks())
      found.descriptions[std::string(playbook.name)] = "built-in playbook";
  } else if (name == "RUN" || (name == "CLUSTER" && option.get_description().contains("run ID"))) {
    const run::RunStore store(typed.state_directory);
    for (const auto& id :
         run::check_state_owner(store) ? store.paths() : std::vector<std::string>())
      found.descriptions[id];
  } else if (name == "ID" || name == "--accept") {
    for (const auto& kind : commands::finding_catalog()) {
      if (name == "ID" || kind.severity == findings::Severity::risk)
        found.descriptions[kind.id] = name_of(kind.severity);
    }
  } else {
    for (const auto& value : allowed_values(option))
      found.descriptions[value];
  }
  return found;
}

Completions option_names(CLI::App& app, CLI::App* command) {
  Completions found;
  for (auto* owner : {&app, command ? command : &app}) {
    for (const auto* option : owner->get_options()) {
      for (const auto& name : option->get_lnames())
        found.descriptions["--" + name] = option->get_description();
    }
  }
  return found;
}

Completions completions_after(CLI::App& app, const TypedWords& typed, const std::string& current) {
  if (typed.open_option) return complete_option_value(*typed.open_option, typed);
  if (current.starts_with("-")) return option_names(app, typed.command);
  Completions found;
  if (!typed.command) {
    for (const auto& command : command_table())
      found.descriptions[command.name] = command.summary;
    return found;
  }
  auto arguments = typed.command->get_options();
  std::erase_if(arguments, [](const CLI::Option* option) { return !option->get_positional(); });
  if (typed.argument_count >= arguments.size()) return found;
  return complete_option_value(*arguments[typed.argument_count], typed);
}

// Splits each "--option=value" into two words. bash passes it as three, with a separate "=".
std::vector<std::string> without_equal_signs(const std::vector<std::string>& words) {
  std::vector<std::string> result;
  for (const auto& word : words) {
    const auto at = word.starts_with("--") ? word.find('=') : std::string::npos;
    if (word != "=") result.push_back(word.substr(0, at));
    if (at != std::string::npos) result.push_back(word.substr(at + 1));
  }
  if (words.back() == "=") result.emplace_back();
  return result;
}

}  // namespace

void print_completions(CLI::App& app, std::vector<std::string> words) {
  if (words.empty()) words.emplace_back();
  const auto last = words.back() == "=" ? std::string() : words.back();
  words = without_equal_signs(words);
  const auto current = words.back();
  words.pop_back();
  const auto found = completions_after(app, read_typed_words(app, words), current);
  // Only the last item of a list is completed.
  const auto item = current.substr(current.rfind(',') + 1);
  const auto kept = last.substr(0, last.size() - item.size());
  for (const auto& [candidate, description] : found.descriptions) {
    if (candidate.starts_with(item)) print(fmt::format("{}{}\t{}\n", kept, candidate, description));
  }
  if (found.has_files) print_line(":files");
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
          print(std::string(*shell == "bash"  ? kBashScript
                            : *shell == "zsh" ? kZshScript
                                              : kFishScript));
          return run::kSuccess;
        };
      }};
}

}  // namespace cli
