// SPDX-License-Identifier: Apache-2.0
#include "base/shell.h"

#include "base/files.h"
#include "base/printable.h"
#include "base/process.h"
#include "base/text.h"
#include "tests/project_paths.h"

#include <algorithm>
#include <filesystem>
#include <regex>

#include <doctest/doctest.h>

namespace {

using ShellWords = std::vector<std::string>;

const ShellWords kHostileNames = {"ORDERS;touch${IFS}ran",
                                  "$G",
                                  "`exit`",
                                  "$(exit)",
                                  "it's",
                                  "a b",
                                  "*",
                                  "~",
                                  "!!",
                                  "#",
                                  "\\",
                                  "",
                                  "=ls",
                                  "a\x1b[2Jb",
                                  "\r",
                                  "a\u202eb",
                                  "'\x80'; exit; '",
                                  "ü"};

// Returns the arguments that `shell` passes to the function `show`, each in brackets.
std::string show_arguments(const std::string& shell, const std::string& command) {
  const auto result =
      base::run_command({{shell, "-c", "show() { printf '[%s]' \"$@\"; }\n" + command}});
  REQUIRE(result);
  return result->output;
}

// Returns the statements of a source file, without comment lines and with adjacent literals joined.
ShellWords statements_of(const std::string& source) {
  ShellWords statements(1);
  for (const auto& full_line : base::split(source, '\n')) {
    auto line = base::trim(full_line);
    if (line.starts_with("//")) continue;
    auto& statement = statements.back();
    if (statement.ends_with("\" ") && line.starts_with('"')) {
      statement.resize(statement.size() - 2);
      line.remove_prefix(1);
    }
    statement.append(line).append(" ");
    if (line.ends_with(';') || line.ends_with('{')) statements.emplace_back();
  }
  return statements;
}

// Returns the commands in the texts of `source` that get a value, in a statement that quotes nothing.
// The version after --to and a finding's ID after --accept never need quotes.
ShellWords find_unquoted_commands(const std::string& source) {
  static const std::regex command(
      R"re((?:["` ]|\\n)()re"
      "natsctl "
      "(abort|check|discover|drain|journal|pause|reload|repair|replace|report|restart|resume|"
      "rollback|upgrade)|"
      "nats (account|consumer|kv|object|server|stream)|"
      "kubectl (-n|annotate|apply|delete|describe|edit|exec|get|label|logs|patch|rollout|scale)|"
      "(docker|podman) (compose|exec|inspect|logs|pull|restart|rm|start|stop|volume)|"
      "helm (get|rollback|upgrade)|systemctl|journalctl|ssh-keygen|chmod "
      "[ugoa0-7][-+rwx0-7]+|chown|"
      "kill -\\w+|sudo (apt-get|dnf|dpkg|mv|prlimit|rm)|"
      "--(accept|context|good|namespace|only|remove-peer|ssh|statefulset)"
      R"re()( (?!--to )(-[-\w]+|[-\w]+)){0,3} ([-\w/:@]*\{\d?\}|" \+))re");
  static const std::regex quoting(
      R"(\b(shell_word|shell_line|printed_command)\(|--accept .*\.id\))");
  ShellWords found;
  for (const auto& statement : statements_of(source)) {
    if (!statement.contains("{}") && !statement.contains("{0}") && !statement.contains("\" +"))
      continue;
    std::smatch match;
    if (std::regex_search(statement, match, command) && !std::regex_search(statement, quoting))
      found.push_back(match.str().substr(1));
  }
  return found;
}

}  // namespace

TEST_SUITE("base: shell") {
  TEST_CASE("a quoted word has no control characters, and reaches the program unchanged") {
    for (const auto& name : kHostileNames) {
      const auto line = base::shell_line({"show", name});
      CHECK(base::printable(line) == line);
      for (const auto* shell : {"sh", "bash"})
        CHECK(show_arguments(shell, line) == "[" + name + "]");
    }
  }

  TEST_CASE("a printed command is one line, whatever its names contain") {
    const std::string name = "a\nexit\n\t'";
    const auto line = base::printed_command({"show", name}, {"$G"});
    CHECK(base::printable_line(line) == line);
    CHECK(show_arguments("bash", line) == "[" + name + "][$G]");
  }

  TEST_CASE("a name cannot become an option of a printed command") {
    const auto edit = [](const std::string& name) {
      return base::printed_command({"nats", "consumer", "edit"}, {"S", name}, {"--replicas", "1"});
    };
    CHECK(edit("worker") == "nats consumer edit S worker --replicas 1");
    CHECK(edit("--server=x") == "nats consumer edit --replicas 1 -- S --server=x");
    CHECK(edit("@file") == "nats consumer edit --replicas 1 -- S @file");
  }

  TEST_CASE("a command that is put together without quoting is recognized") {
    for (const auto* source :
         {"return fmt::format(\"run: nats stream \"\n  \"cluster step-down {}\", name);",
          R"(return "use natsctl repair --remove-peer " + name;)",
          R"(return fmt::format("Run `systemctl enable {0}`.", unit);)",
          R"(return fmt::format("add --accept id:{}", name);)"})
      CHECK_MESSAGE(find_unquoted_commands(source).size() == 1, source);
    for (const auto* source : {R"(return fmt::format("add --good {}", base::shell_word(name));)",
                               R"(return fmt::format("natsctl upgrade --to {}", version);)",
                               R"(return fmt::format("natsctl cannot reach {}", name);)"})
      CHECK_MESSAGE(find_unquoted_commands(source).empty(), source);
  }

  TEST_CASE("no message puts a value into a command without quoting it") {
    const std::filesystem::path root = support::in_project("src");
    int files = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(root)) {
      // Runbooks put scripts together from parts that are already quoted. Their tests run them.
      if (entry.path().extension() != ".cc" || entry.path().stem().string().contains("runbook"))
        continue;
      ++files;
      const auto found = find_unquoted_commands(base::read_or_empty(entry.path()));
      CHECK_MESSAGE(found.empty(),
                    entry.path().lexically_relative(root).string(),
                    ": ",
                    base::join(found, ", "),
                    "; use base::printed_command()");
    }
    CHECK(files > 100);
  }
}
