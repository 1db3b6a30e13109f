// SPDX-License-Identifier: Apache-2.0
#include "cli/man_pages.h"

// Source: groff_man(7).
#include "base/build_info.h"
#include "base/files.h"
#include "cli/command.h"
#include "cli/help.h"
#include "cli/usage_guide.h"

#include <cctype>
#include <map>
#include <memory>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

namespace cli {

namespace {

// Escapes one line of text.
std::string escape_roff(const std::string& text) {
  static const std::map<char, std::string> kEscapes = {
      {'\\', "\\e"}, {'-', "\\-"}, {'\'', "\\(aq"}, {'`', "\\(ga"}, {'~', "\\(ti"}};
  std::string escaped = text.starts_with(".") ? "\\&" : "";
  for (const char letter : text)
    escaped += kEscapes.contains(letter) ? kEscapes.at(letter) : std::string(1, letter);
  return escaped;
}

std::string man_item(const std::string& term, const std::string& description) {
  return fmt::format(".TP\n\\fB{}\\fR\n{}\n", escape_roff(term), escape_roff(description));
}

std::string man_header(const std::string& name,
                       const std::string& summary,
                       const std::string& synopsis) {
  return fmt::format(
      ".TH {} 1 \"\" \"natsctl {}\" \"natsctl manual\"\n.nh\n.ad l\n"
      ".SH NAME\n{} \\- {}\n.SH SYNOPSIS\n{}\n",
      escape_roff(name),
      base::kNatsctlVersion,
      escape_roff(name),
      escape_roff(summary),
      escape_roff(synopsis));
}

// Returns the arguments, and a section for each group of options.
std::string man_options(const CLI::App& app) {
  std::map<std::string, std::string> sections;
  for (const auto* option : app.get_options()) {
    if (option->get_group().empty()) continue;  // hidden
    auto title = option->get_positional() ? "Arguments" : option->get_group();
    for (auto& letter : title)
      letter = static_cast<char>(std::toupper(letter));
    sections[title] += man_item(term_of(*option), description_of(*option));
  }
  std::string text;
  for (const auto& [title, items] : sections)
    text += fmt::format(".SH {}\n{}", title, items);
  return text;
}

std::string man_examples(const std::string& command) {
  std::string lines;
  for (const auto& example : usage_guide(command).examples)
    lines += escape_roff(example) + "\n";
  return lines.empty() ? "" : ".SH EXAMPLES\n.nf\n" + lines + ".fi\n";
}

std::string command_man_page(const CLI::App& command) {
  const auto& name = command.get_name();
  return man_header("natsctl-" + name, command.get_description(), synopsis_of(command)) +
         man_examples(name) + man_options(command) +
         ".SH SEE ALSO\n.BR natsctl (1)\ndescribes the global options and the exit status.\n";
}

std::string main_man_page(const CLI::App& app) {
  auto text = man_header("natsctl", "upgrade NATS clusters", "natsctl [OPTIONS] COMMAND ...");
  text += ".SH DESCRIPTION\n" + escape_roff(app.get_description()) + "\n";
  text += man_examples({}) + ".SH COMMANDS\n";
  for (const auto& command : command_table())
    text += man_item("natsctl-" + command.name + "(1)", command.summary);
  text += man_options(app) + ".SH EXIT STATUS\n";
  for (int code = 0; const auto& meaning : run::kExitCodeMeanings)
    text += man_item(std::to_string(code++), std::string(meaning));
  return text;
}

}  // namespace

base::Result<void> write_man_pages(const CLI::App& app, const base::fs::path& directory) {
  TRY(base::create_directory(directory));
  TRY(base::write_file(directory / "natsctl.1", main_man_page(app)));
  for (const auto* command : app.get_subcommands({})) {
    const auto file = directory / ("natsctl-" + command->get_name() + ".1");
    TRY(base::write_file(file, command_man_page(*command)));
  }
  return {};
}

}  // namespace cli
