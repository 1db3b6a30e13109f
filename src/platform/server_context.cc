// SPDX-License-Identifier: Apache-2.0
#include "platform/server_context.h"

#include "base/shell.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>

#include <fmt/core.h>

namespace platform {

namespace {

constexpr std::string_view kDirectory = "directory ";
constexpr std::string_view kArgument = "argument ";
constexpr std::string_view kEnvironment = "environment\n";

// Variables from natsctl's environment that any process may need.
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

constexpr char kEncodedLineEnd = '\037';

std::string encode_field(std::string value) {
  std::ranges::replace(value, '\n', kEncodedLineEnd);
  return value;
}

// Returns whether every shell can export a variable of this name.
bool is_exportable(const std::string& name) {
  return !name.empty() && !std::isdigit(static_cast<unsigned char>(name.front())) &&
         std::all_of(
             name.begin(),
             name.end(),
             [](char c) { return std::isalnum(static_cast<unsigned char>(c)) || c == '_'; }) &&
         !std::ranges::contains(kShellVariables, name);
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

  // Do not report exported bash functions as lost, because only bash uses them.
  std::erase_if(names, [](const auto& name) { return name.starts_with("BASH_FUNC_"); });
  const auto fallback =
      names.empty()
          ? ":"
          : "printf '%s\\n' " +
                base::shell_word(encode_field("lost environment " + base::join(names, ", ")));
  return "if env -S true 2>/dev/null; then\n" + exports + "  set -- \"$(command -v env)\"" +
         options + " -S '" + words + "' \"$@\"\nelse " + fallback + "\nfi\n";
}

// Returns script lines that append stdout and stderr to their original files, unless those were
// replaced.
std::string open_outputs(const ServerContext& context, Output output) {
  std::string script;
  for (const int stream : {1, 2}) {
    const auto name = fmt::format("output {}", stream);
    const auto file = context.output_file(stream);
    if (output == Output::inherited || context.attribute(name).empty()) continue;

    const auto path = base::shell_word(file ? file->path.string() : "");
    script += fmt::format("[ -w {0} ] && [ ! -p {0} ] && command exec 3>>{0}", path);
    if (file) {
      script += fmt::format(" && [ \"$(stat -Lc %d:%i /proc/self/fd/3)\" = {} ]",
                            base::shell_word(file->id));
    }
    const auto lost = fmt::format("lost {} {}", name, encode_field(context.attribute(name)));
    script += output == Output::tried ? " || printf '%s\\n' " + base::shell_word(lost)
                                      : fmt::format(" && exec {}>&3", stream);
    script += "\nexec 3>&-\n";
  }
  return script;
}

}  // namespace

std::string decode_field(std::string_view value) {
  std::string decoded(value);
  std::ranges::replace(decoded, kEncodedLineEnd, '\n');
  return decoded;
}

ServerContext ServerContext::read(const std::string& text) {
  ServerContext context;
  for (std::size_t at = 0; at < text.size();) {
    const auto end = std::min(text.find('\n', at), text.size() - 1) + 1;
    const auto line = std::string_view(text).substr(at, end - at);
    at = end;
    if (line == kEnvironment) {
      for (const auto& entry : base::split(std::string_view(text).substr(at), '\0')) {
        const auto equals = entry.find('=');
        if (equals != std::string::npos && !entry.starts_with("NATSCTL_BINARY="))
          context.environment[entry.substr(0, equals)] = entry.substr(equals + 1);
      }
      break;
    }

    const auto field = line.substr(0, line.find('\n'));
    if (field.starts_with(kDirectory)) {
      context.directory = decode_field(field.substr(kDirectory.size()));
    } else if (field.starts_with(kArgument)) {
      context.arguments.push_back(decode_field(field.substr(kArgument.size())));
    } else {
      context.attributes += line;
    }
  }
  return context;
}

std::string ServerContext::text() const {
  std::string text = attributes;
  for (const auto& argument : arguments)
    text.append(kArgument).append(encode_field(argument)).append("\n");
  text.append(kDirectory)
      .append(encode_field(directory.string()))
      .append("\n")
      .append(kEnvironment);
  for (const auto& [name, value] : environment)
    text.append(name).append("=").append(value).push_back('\0');
  return text;
}

std::string ServerContext::attribute(const std::string& name) const {
  for (const auto& line : base::split(attributes, '\n')) {
    if (line.starts_with(name + " ")) return decode_field(line.substr(name.size() + 1));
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
                                                                          "file-capabilities",
                                                                          "bounding",
                                                                          "cgroup",
                                                                          "namespace",
                                                                          "unit",
                                                                          "output"});
  std::string remaining;
  for (const auto& line : base::split(attributes, '\n')) {
    const auto name = std::string_view(line).substr(0, line.find(' '));
    if (!line.empty() && !std::ranges::contains(kSupervisorAttributes, name))
      remaining += line + "\n";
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

// Uses `env -S`, because a shell cannot export every variable name. The values are passed in
// variables to keep them off the command line.
constexpr const char* kImportEnvironment =
    R"(s=--; while IFS= read -rd "" v; do export "V$((++n))=$v"; s+=" \${V$n}"; done; )"
    R"(exec env -i -S "$s" "$@" </dev/null)";

std::string manual_user_switch(const ServerContext& context, const std::string& own_user) {
  const auto user = context.attribute("user");
  if (user.empty() || user == own_user) return {};
  const auto groups = context.attribute("groups");
  std::vector<std::string> words = {"setpriv",
                                    "--reuid=" + user,
                                    "--regid=" + context.attribute("group"),
                                    groups.empty() ? "--clear-groups" : "--groups=" + groups};
  std::string capabilities;
  auto mask = std::strtoull(context.attribute("capabilities").c_str(), nullptr, 16);
  for (int bit = 0; mask != 0; ++bit, mask >>= 1U) {
    if ((mask & 1U) != 0) capabilities += fmt::format(",+cap_{}", bit);
  }
  if (!capabilities.empty() && user != "0")
    words.insert(words.end(),
                 {"--inh-caps=-all" + capabilities, "--ambient-caps=-all" + capabilities});
  if (context.attribute("no-new-privileges") == "1") words.emplace_back("--no-new-privs");
  return base::shell_line(words);
}

std::string manual_launch_command(const ServerContext& context, const std::string& own_user) {
  std::string line = "env -i ";
  for (const auto& limit : base::split(context.attributes, '\n')) {
    if (limit.starts_with("limit nofile="))
      line += "prlimit --" + base::shell_word(limit.substr(limit.find(' ') + 1)) + " ";
  }
  if (const auto user = manual_user_switch(context, own_user); !user.empty()) line += user + " ";
  return line +
         base::shell_line(
             {"env", "-C", context.directory.string(), "bash", "-c", kImportEnvironment, "bash"});
}

bool is_starting(const ServerContext& context) {
  return context.arguments.empty() || std::ranges::any_of(context.arguments, [](const auto& word) {
           return word == "natsctl-job" || word == "natsctl-root" || word == "natsctl-start";
         });
}

std::string start_script(const ServerContext& context,
                         const std::vector<std::string>& argv,
                         Output output) {
  std::string script;
  if (const auto user = context.attribute("user"); !user.empty())
    script += fmt::format("[ \"$(id -u)\" = {} ] || exit 1\n", base::shell_word(user));
  // Root may have started the server in a directory that its user cannot access, such as /root.
  if (!context.directory.empty()) {
    script += fmt::format(
        "cd -- {0} 2>/dev/null || {{ ls -d -- {0}/. 2>&1 | grep -q 'denied$' && cd / {1}; }} ||\n"
        "  {{ echo 'lost directory'; exit 1; }}\n",
        base::shell_word(context.directory.string()),
        output == Output::tried ? "&& echo 'lost access'" : "");
  }
  script += open_outputs(context, output);

  // From here on, the server's variables replace those of the script.
  script += "set --\n" + pass_other_variables(context.environment);
  for (const auto* name : {"PWD", "OLDPWD", "SHLVL"}) {  // set by the shell itself
    if (!context.environment.contains(name)) script += std::string("unset ") + name + "\n";
  }
  for (const auto& [name, value] : context.environment) {
    if (is_exportable(name)) script += "export " + name + "=" + base::shell_word(value) + "\n";
  }
  return script + "exec \"$@\" " + base::shell_line(argv) + "\n";
}

}  // namespace platform
