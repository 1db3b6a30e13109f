// SPDX-License-Identifier: Apache-2.0
#include "cli/help.h"

#include "base/text.h"
#include "cli/command.h"

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

// Returns "natsctl drain NODE CLUSTER".
std::string usage_of(const CLI::App& command) {
  auto usage = "natsctl " + command.get_name();
  const auto arguments =
      command.get_options([](const CLI::Option* option) { return option->get_positional(); });
  for (const auto* argument : arguments)
    usage += " " + argument->get_name(true);
  return usage;
}

std::vector<std::string> option_names(const CLI::App& command) {
  std::vector<std::string> names;
  for (const auto* app = &command; app != nullptr; app = app->get_parent()) {
    for (const auto* option : app->get_options()) {
      for (const auto& name : option->get_lnames())
        names.push_back("--" + name);
    }
  }
  return names;
}

std::string describe_unknown_word(const CLI::App& command, const std::string& word) {
  const auto help = command.get_parent() ? "natsctl " + command.get_name() : "natsctl";
  const auto describe = [&](const char* what, const std::string& name, const std::string& meant) {
    return fmt::format("unknown {} '{}'; {}",
                       what,
                       name,
                       meant.empty() ? "see " + help + " --help" : "did you mean " + meant + "?");
  };

  if (word.starts_with('-')) {
    const auto name = word.substr(0, word.find('='));
    if (name == "--version")
      return describe(
          "option", name, command.get_option_no_throw("--to") ? "--to" : "natsctl version");
    return describe("option", name, base::nearest(name, option_names(command)));
  }

  std::vector<std::string> names;
  for (const auto& row : command_table())
    names.push_back(row.name);
  const auto meant = base::nearest(word, names);
  return describe("command", word, meant.empty() ? "" : "natsctl " + meant);
}

}  // namespace

std::string overview(const CLI::App& app) {
  auto text = fmt::format("{}\n\n{}\n\n", app.get_description(), app.get_footer());
  std::string_view group;
  for (const auto& command : command_table()) {
    if (command.group.empty())
      text += fmt::format("{:<9} {}\n", command.name, command.summary);
    else if (command.group != group)
      text += fmt::format("\n{:<9} {}", std::string(command.group) + ":", command.name);
    else
      text += ", " + command.name;
    group = command.group;
  }
  return text +
         "\n\nRun natsctl COMMAND --help for details, or --help-all for the global options.\n";
}

std::string describe_usage_error(const CLI::App& app, const std::string& error) {
  const auto commands = app.get_subcommands();
  const auto unknown = app.remaining(true);
  if (commands.empty())
    return unknown.empty() ? error + "\nsee natsctl --help"
                           : describe_unknown_word(app, unknown.front());
  const auto& command = *commands.front();
  for (const auto& word : unknown) {
    if (word.starts_with('-') && word != "--") return describe_unknown_word(command, word);
  }
  return fmt::format(
      "{}\nusage: {}; see natsctl {} --help", error, usage_of(command), command.get_name());
}

}  // namespace cli
