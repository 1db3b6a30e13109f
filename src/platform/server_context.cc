// SPDX-License-Identifier: Apache-2.0
#include "platform/server_context.h"

#include "base/contains.h"
#include "base/shell.h"
#include "base/text.h"
#include "platform/host/host_script.h"

#include <algorithm>
#include <array>
#include <cctype>

#include <fmt/core.h>

namespace platform {

namespace {

constexpr std::string_view kDirectory = "directory ";
constexpr std::string_view kArgument = "argument ";
constexpr std::string_view kEnvironment = "environment\n";

// Variables of natsctl that any program may need.
constexpr auto kCommonVariables = std::to_array<const char*>(
    {"PATH", "HOME", "USER", "LOGNAME", "SHELL", "LANG", "LC_ALL", "TZ", "TMPDIR"});

// Variables that shells set themselves or protect. Source: bash(1), Shell Variables.
constexpr auto kShellVariables = std::to_array<std::string_view>({"BASHOPTS",
                                                                  "BASH_VERSINFO",
                                                                  "EUID",
                                                                  "IFS",
                                                                  "LINENO",
                                                                  "OPTIND",
                                                                  "PPID",
                                                                  "RANDOM",
                                                                  "SECONDS",
                                                                  "SHELLOPTS",
                                                                  "UID"});

// Returns whether every shell can export a variable of this name.
bool is_exportable(const std::string& name) {
  return !name.empty() && !std::isdigit(static_cast<unsigned char>(name.front())) &&
         std::all_of(
             name.begin(),
             name.end(),
             [](char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_'; }) &&
         !base::contains(kShellVariables, name);
}

// Returns script lines that pass on the variables that a shell cannot export. `env -S` reads them
// from exported variables, so that their values are on no command line.
std::string pass_other_variables(const std::map<std::string, std::string>& environment) {
  std::string exports;
  std::string options;
  std::string words = "--";
  std::vector<std::string> names;
  for (const auto& [name, value] : environment) {
    if (is_exportable(name)) continue;
    const auto carrier = "NATSCTL_VARIABLE_" + std::to_string(names.size());
    exports += "  export " + carrier + "=" + base::shell_word(name + "=" + value) + "\n";
    options += " -u " + carrier;
    words += " ${" + carrier + "}";
    names.push_back(name);
  }
  if (names.empty()) return {};
  // Exported functions of bash, which only another bash would use.
  std::erase_if(names, [](const auto& name) { return name.starts_with("BASH_FUNC_"); });
  const auto fallback =
      names.empty() ? ":"
                    : "echo " + base::shell_word("lost environment " + base::join(names, ", "));
  return "if env -S true 2>/dev/null; then\n" + exports + "  set -- \"$(command -v env)\"" +
         options + " -S '" + words + "' \"$@\"\nelse " + fallback + "\nfi\n";
}

}  // namespace

ServerContext ServerContext::read(const std::string& text) {
  ServerContext context;
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find('\n', at), text.size() - 1) + 1;
    const auto line = std::string_view(text).substr(at, end - at);
    at = end;
    if (line == kEnvironment) {
      for (const auto& entry : base::split(std::string_view(text).substr(at), '\0')) {
        const auto equals = entry.find('=');
        if (equals != std::string::npos && !entry.starts_with("NATSCTL_PROGRAM="))
          context.environment[entry.substr(0, equals)] = entry.substr(equals + 1);
      }
      break;
    }
    if (line.starts_with(kDirectory)) {
      context.directory = base::trim(line.substr(kDirectory.size()));
    } else if (line.starts_with(kArgument)) {
      context.arguments.emplace_back(
          line.substr(kArgument.size(), line.size() - kArgument.size() - 1));
    } else {
      context.attributes += line;
    }
  }
  return context;
}

std::string ServerContext::text() const {
  std::string text = attributes;
  for (const auto& argument : arguments)
    text.append(kArgument).append(argument).append("\n");
  text.append(kDirectory).append(directory.string()).append("\n").append(kEnvironment);
  for (const auto& [name, value] : environment)
    text.append(name).append("=").append(value).push_back('\0');
  return text;
}

std::string ServerContext::attribute(const std::string& name) const {
  for (const auto& line : base::split(attributes, '\n')) {
    if (line.starts_with(name + " ")) return line.substr(name.size() + 1);
  }
  return {};
}

std::optional<ServerContext::OutputFile> ServerContext::output_file(int stream) const {
  const auto file = attribute("output " + std::to_string(stream));
  const auto space = file.find(' ');
  if (space == std::string::npos || file.starts_with("- ")) return std::nullopt;
  return OutputFile{.id = file.substr(0, space), .path = file.substr(space + 1)};
}

nats::Environment ServerContext::variables() const {
  return [variables = environment](const std::string& name) {
    const auto at = variables.find(name);
    return at == variables.end() ? std::optional<std::string>() : std::optional(at->second);
  };
}

void ServerContext::remove_supervisor_attributes() {
  constexpr auto kSupervisorAttributes = std::to_array<std::string_view>({"user",
                                                                          "group",
                                                                          "groups",
                                                                          "capabilities",
                                                                          "bounding",
                                                                          "cgroup",
                                                                          "namespace",
                                                                          "unit",
                                                                          "output"});
  std::string remaining;
  for (const auto& line : base::split(attributes, '\n')) {
    const auto name = std::string_view(line).substr(0, line.find(' '));
    if (!line.empty() && !base::contains(kSupervisorAttributes, name)) remaining += line + "\n";
  }
  attributes = std::move(remaining);
}

std::map<std::string, std::string> new_environment(
    const nats::Environment& variables,
    const std::function<void(const nats::Environment&)>& read_config) {
  std::map<std::string, std::string> result;
  const auto look_up = [&](const std::string& name) {
    auto value = variables(name);
    if (value) result[name] = *value;
    return value;
  };
  for (const auto* name : kCommonVariables)
    look_up(name);
  read_config(look_up);
  return result;
}

// A shell cannot export every variable; env can, and reads the values from variables.
constexpr const char* kImportEnvironment =
    R"(s=--; while IFS= read -rd "" v; do export "V$((++n))=$v"; s+=" \${V$n}"; done <"$0"; )"
    R"(exec env -i -S "$s" "$@")";

std::string manual_launch_command(const ServerContext& context,
                                  const std::filesystem::path& environment,
                                  const std::string& own_user) {
  std::vector<std::string> words = {"env",
                                    "-i",
                                    "bash",
                                    "-c",
                                    kImportEnvironment,
                                    environment.string(),
                                    "env",
                                    "-C",
                                    context.directory.string()};
  const auto user = context.attribute("user");
  for (const auto& line : base::split(context.attributes, '\n')) {
    if (line.starts_with("limit nofile="))
      words.insert(words.end(), {"prlimit", "--" + line.substr(std::string("limit ").size())});
  }
  if (user.empty() || user == own_user) return base::shell_line(words);
  words.insert(words.end(), {"setpriv", "--reuid", user, "--regid", context.attribute("group")});
  const auto groups = context.attribute("groups");
  words.push_back(groups.empty() ? "--clear-groups" : "--groups=" + groups);
  return base::shell_line(words);
}

std::string start_script(const ServerContext& context,
                         const std::vector<std::string>& argv,
                         Output output) {
  auto script = std::string(launch_script()) + "become=\n";
  if (!context.attributes.empty())
    script += "take_attributes <<'END'\n" + context.attributes + "END\n";
  if (!context.directory.empty())
    script += "cd " + base::shell_word(context.directory.string()) +
              " || { echo 'lost directory'; exit 1; }\n";
  if (output == Output::as_before) {
    for (const int stream : {1, 2}) {
      if (const auto file = context.output_file(stream))
        script += fmt::format(
            "append_output {} {} {}\n", stream, file->id, base::shell_word(file->path.string()));
    }
  }
  // From here on, the server's variables replace those of the script.
  script += "set -- $become\n" + pass_other_variables(context.environment);
  for (const auto* name : {"PWD", "OLDPWD", "SHLVL"}) {  // set by the shell itself
    if (!context.environment.contains(name)) script += std::string("unset ") + name + "\n";
  }
  for (const auto& [name, value] : context.environment) {
    if (is_exportable(name)) script += "export " + name + "=" + base::shell_word(value) + "\n";
  }
  return script + "exec \"$@\" " + base::shell_line(argv) + "\n";
}

}  // namespace platform
