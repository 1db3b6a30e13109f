// SPDX-License-Identifier: Apache-2.0
#include "cli/help.h"

#include "base/text.h"
#include "cli/command.h"
#include "cli/usage_guide.h"

#include <algorithm>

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

constexpr int kWidth = 80;

using Options = std::vector<const CLI::Option*>;

// A term that is too long for its column gets a line of its own.
std::string help_row(const std::string& term, const std::string& description) {
  constexpr std::size_t kTermWidth = 21;
  const bool fits = term.size() < kTermWidth;
  return (fits ? "" : "  " + term + "\n") +
         output::wrap_after(
             fmt::format("  {:<{}}", fits ? term : "", kTermWidth), description, kWidth);
}

std::string option_section(const std::string& heading, const Options& options) {
  if (options.empty()) return {};
  auto text = "\n" + heading + ":\n";
  for (const auto* option : options)
    text += help_row(term_of(*option), description_of(*option));
  return text;
}

// Returns the arguments, and then the options that are not hidden.
Options listed_options(const CLI::App& app) {
  auto options = app.get_options([](const CLI::Option* option) {
    return !option->get_group().empty() && !option->get_name().starts_with("--help");
  });
  std::stable_partition(options.begin(), options.end(), [](const CLI::Option* option) {
    return option->get_positional();
  });
  return options;
}

// Returns a section for each group of the options of `app`, except for those in `omitted`.
std::string group_sections(const CLI::App& app, const Options& omitted) {
  std::string text;
  for (const auto& group : app.get_groups()) {
    auto options = listed_options(app);
    std::erase_if(options, [&](const CLI::Option* option) {
      return option->get_group() != group || std::ranges::contains(omitted, option);
    });
    text += option_section(group, options);
  }
  return text;
}

Options common_options(const CLI::App& command) {
  const auto& names = usage_guide(command.get_name()).common_options;
  if (names.empty()) return listed_options(command);
  Options options;
  for (const auto& name : names) {
    const auto* own = command.get_option_no_throw(name);
    options.push_back(own != nullptr ? own : command.get_parent()->get_option(name));
  }
  return options;
}

std::string example_lines(const std::string& command) {
  std::string text;
  for (const auto& example : usage_guide(command).examples)
    text += "  " + example + "\n";
  return text;
}

// Returns what both forms of a command's help begin with.
std::string introduction_of(const CLI::App& command) {
  const auto examples = example_lines(command.get_name());
  const bool is_selection = !usage_guide(command.get_name()).common_options.empty();
  return output::wrap(command.get_description(), kWidth) + "Usage: " + synopsis_of(command) + "\n" +
         (examples.empty() ? "" : "\nExamples:\n" + examples) +
         option_section(is_selection ? "Common options" : "Options", common_options(command));
}

std::string overview(const CLI::App& app) {
  auto text = fmt::format("{}\n\n{}\n", app.get_description(), example_lines({}));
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

}  // namespace

std::string synopsis_of(const CLI::App& command) {
  auto synopsis = "natsctl " + command.get_name() + " [OPTIONS]";
  for (const auto* option : command.get_options()) {
    if (!option->get_positional()) continue;
    synopsis += option->get_required() ? " " + option->get_name() : " [" + option->get_name() + "]";
  }
  return synopsis;
}

std::string term_of(const CLI::Option& option) {
  if (option.get_positional()) return option.get_name();
  auto term = option.get_name();
  if (!option.get_snames().empty()) term = "-" + option.get_snames().front() + ", " + term;
  return option.get_items_expected_min() > 0 ? term + " " + option.get_type_name() : term;
}

std::string description_of(const CLI::Option& option) {
  const auto& text = option.get_description();
  const auto& variable = option.get_envname();
  if (variable.empty() || text.contains("$" + variable)) return text;
  return text + "; default $" + variable;
}

std::string short_help(const CLI::App& app) {
  if (app.get_subcommands().empty()) return overview(app);
  const auto& command = *app.get_subcommands().front();
  return fmt::format("{}\nRun natsctl {} --help-all for all options.\n",
                     introduction_of(command),
                     command.get_name());
}

std::string full_help(const CLI::App& app) {
  if (!app.get_subcommands().empty()) {
    const auto& command = *app.get_subcommands().front();
    const auto shown = common_options(command);
    return introduction_of(command) + group_sections(command, shown) + group_sections(app, shown);
  }
  auto text = fmt::format("{}\nUsage: natsctl [OPTIONS] COMMAND\n\nExamples:\n{}\nCommands:\n",
                          app.get_description(),
                          example_lines({}));
  for (const auto& command : command_table())
    text += help_row(command.name, command.summary);
  return text + group_sections(app, {});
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
