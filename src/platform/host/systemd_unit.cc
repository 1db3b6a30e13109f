// SPDX-License-Identifier: Apache-2.0
#include "platform/host/systemd_unit.h"

#include "base/shell.h"
#include "base/text.h"
#include "platform/audit.h"
#include "platform/host/process_audit.h"

#include <algorithm>
#include <cctype>
#include <limits>
#include <regex>

#include <fmt/core.h>

namespace platform {

namespace {

const findings::Kind kUnitUnusable(
    {.id = "unit-unusable",
     .severity = findings::Severity::error,
     .why = "systemd would be unable to restart the server.",
     .explanation =
         "natsctl restarts the server through its systemd unit. A server keeps running when its "
         "unit is masked or broken, so the problem only surfaces at the next start."});

const findings::Kind kUnitSettings(
    {.id = "unit-settings",
     .severity = findings::Severity::note,
     .why = "systemd may start or stop the server differently than you expect.",
     .explanation = "Changes to a unit take effect at the next daemon-reload, which a package "
                    "upgrade triggers. User units stop when the user's last session ends, unless "
                    "lingering is enabled."});

const findings::Kind kEnvironmentChanges(
    {.id = "environment-changes",
     .severity = findings::Severity::risk,
     .why = "The config may depend on these variables, and natsctl validated it only with their "
            "current values.",
     .explanation = "A server keeps the environment that it was started with. The unit or an "
                    "EnvironmentFile now sets different variables, or natsctl cannot read the "
                    "file. A password or address in the config may therefore change on restart. "
                    "natsctl shows only the variable names because the values may be secret."});

void check_state(AuditReport& report, const SystemdUnit& unit) {
  const auto& state = unit["LoadState"];
  if (state == "not-found") {
    report.add(kPlanMismatch,
               fmt::format("There is no systemd unit {}.", unit.name),
               "Check executor.service in the plan.");
  } else if (state == "masked" || unit["UnitFileState"].contains("masked")) {
    report.add(
        kUnitUnusable, "The unit is masked.", fmt::format("Run `{}`.", unit.command("unmask")));
  } else if (state.empty()) {
    report.add(kPlanMismatch,
               "systemd is not responding on the host.",
               "Remove executor.service if the server runs without systemd or in a container.");
  } else if (state != "loaded") {
    report.add(kUnitUnusable,
               fmt::format("systemd could not load the unit ({}).", state),
               fmt::format("See `{}`.", unit.command("status")));
  }

  if (unit["NeedDaemonReload"] == "yes") {
    report.add(kUnitSettings,
               "The unit has changed since systemd loaded it.",
               fmt::format("Review it with `{}`.", unit.command("cat")));
  }
  if (unit.ends_with_session) {
    report.add(kUnitSettings,
               "The unit stops when its user logs out.",
               "Run `sudo loginctl enable-linger USER`.");
  }
}

// Parses a time span in systemd's format: "2min 30s". Returns nothing for "infinity".
std::optional<base::nanoseconds> parse_timespan(std::string text) {
  text = base::replace_all(std::move(text), "min", "m");
  std::erase(text, ' ');
  const auto duration = base::parse_duration(text);
  return duration ? std::optional(*duration) : std::nullopt;
}

// The unit file of nats-server depends on the release: up to 2.11.1 ExecStop sends SIGINT, from
// 2.11.2 on SIGUSR2 with TimeoutStopSec=150.
// Source: nats-server util/nats-server.service.
void check_unit_stop(AuditReport& report, const SystemdUnit& unit) {
  const auto& stop = unit["ExecStop"];
  const bool stops_by_signal = stop.empty();
  const bool starts_lame_duck =
      stops_by_signal ? unit["KillSignal"] == "12" : stop.contains("USR2") || stop.contains("ldm");
  if (!starts_lame_duck && stops_by_signal) {
    report.add(kAbruptStop,
               "The unit's KillSignal is not SIGUSR2.",
               unit.change({"KillSignal=SIGUSR2", "TimeoutStopSec=150"}));
    return;
  }
  if (!starts_lame_duck) {
    // The empty ExecStop= removes the existing command, which would run first.
    report.add(
        kAbruptStop,
        "The unit's ExecStop does not send SIGUSR2.",
        unit.change({"ExecStop=", "ExecStop=/bin/kill -s SIGUSR2 $MAINPID", "TimeoutStopSec=150"}));
    return;
  }

  const auto stop_timeout = parse_timespan(unit["TimeoutStopUSec"]);
  const plan::Policy::Drain defaults;
  if (stop_timeout && *stop_timeout < defaults.duration) {
    report.add(kAbruptStop,
               fmt::format("systemd would kill the server after {} in lame duck mode.",
                           base::format_duration(*stop_timeout)),
               unit.change({"TimeoutStopSec=150"}));
  }
}

void check_arguments(AuditReport& report, const SystemdUnit& unit) {
  auto next = unit.arguments(unit.running_context);
  auto now = base::split(base::join(unit.running_context.arguments, " "), ' ');
  for (auto* words : {&next, &now}) {
    for (auto& word : *words)
      std::erase_if(word, [](char c) { return c == '"' || c == '\'' || c == '\\'; });
    std::erase(*words, "");
  }

  // If the binaries differ, the unit runs a wrapper, whose arguments cannot be compared.
  if (next.empty() || now.empty() || next.front() != now.front() || next == now) return;
  report.add(kCommandLineChanges,
             "The unit's arguments differ from those of the running server.",
             fmt::format("Review ExecStart with `{}`.", unit.command("cat")));
}

// Parses a limit. Returns the maximum for "infinity" (units) and "unlimited" (processes).
std::uint64_t parse_limit(const std::string& text) {
  const auto number = base::parse_int(text);
  return number ? static_cast<std::uint64_t>(*number) : std::numeric_limits<std::uint64_t>::max();
}

// Reports attributes that the server would lose at a restart, because the unit or the process was
// changed after the start.
void check_running_context(AuditReport& report, const SystemdUnit& unit) {
  const auto report_change =
      [&](const std::string& key, const std::string& now, const std::string& next) {
        report.add(
            kProcessChanges,
            fmt::format(
                "Restarting the unit would change the server's {} from {} to {}.", key, now, next),
            unit.change({key + "=" + now}));
      };

  for (const auto& line : base::split(unit.running_context.attributes, '\n')) {
    const auto equals = line.find('=');
    const auto colon = line.find(':', equals);
    if (!line.starts_with("limit ") || colon == line.npos) continue;
    auto key = "Limit" + line.substr(6, equals - 6);
    std::transform(key.begin() + 5, key.end(), key.begin() + 5, [](unsigned char c) {
      return static_cast<char>(std::toupper(c));
    });
    const auto soft = line.substr(equals + 1, colon - equals - 1);
    const auto hard = line.substr(colon + 1);
    const auto& next_soft = unit[key + "Soft"];
    const auto& next_hard = unit[key];
    // A Go program raises its own soft limit of open files to the hard one. Source: Go os/rlimit.go
    const bool raises_soft = key == "LimitNOFILE";
    const bool is_less =
        (!raises_soft && !next_soft.empty() && parse_limit(next_soft) < parse_limit(soft)) ||
        (!next_hard.empty() && parse_limit(next_hard) < parse_limit(hard));
    if (is_less) report_change(key, soft + ":" + hard, next_soft + ":" + next_hard);
  }

  const auto user = unit.running_context.attribute("user");
  // Without User=, a service runs as the user of its service manager.
  const auto default_user = unit.is_user_unit ? user : "0";
  const auto next_user = unit["User"].empty() ? default_user : unit["UserId"];
  if (unit["DynamicUser"] != "yes" && !user.empty() && !next_user.empty() && user != next_user)
    report_change("User", user, next_user);

  const auto group = unit.running_context.attribute("group");
  if (unit["DynamicUser"] != "yes" && !group.empty() && !unit["GroupId"].empty()) {
    if (group != unit["GroupId"]) report_change("Group", group, unit["GroupId"]);
    const auto next_groups = fmt::format(" {} {} ", group, unit["GroupIds"]);
    for (const auto& id : base::split(unit.running_context.attribute("groups"), ',')) {
      if (!id.empty() && !next_groups.contains(" " + id + " "))
        report_change("SupplementaryGroups", id, unit["GroupIds"]);
    }
  }

  for (const std::string key : {"UMask", "Nice"}) {
    const auto now = unit.running_context.attribute(base::lower(key));
    if (!now.empty() && !unit[key].empty() && now != unit[key]) report_change(key, now, unit[key]);
  }

  const auto next_directory = unit["WorkingDirectory"].empty() ? "/" : unit["WorkingDirectory"];
  const auto directory = unit.running_context.directory.string();
  if (!directory.empty() && next_directory.front() == '/' && directory != next_directory)
    report_change("WorkingDirectory", directory, next_directory);
}

// Removes a value and the `end` after it from `text`, and returns it without quotes and escapes.
// Source: systemd.exec(5), EnvironmentFile=.
std::string take_value(std::string_view& text, char end) {
  const auto take = [&text] {
    const char first = text.front();
    text.remove_prefix(1);
    return first;
  };

  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  const char quote = text.starts_with('"') || text.starts_with('\'') ? take() : '\0';
  std::string value;
  while (!text.empty()) {
    char c = take();
    if (c == (quote ? quote : end)) break;
    if (c == '\\' && quote != '\'' && !text.empty()) {
      c = take();
      if (c == '\n') continue;
      if (quote && !std::string_view("\"\\`$").contains(c)) value += '\\';
    }
    value += c;
  }
  return quote ? value : std::string(base::trim(value));
}

// Returns whether systemd or a shell sets the variable by itself.
// Source: systemd.exec(5), ENVIRONMENT VARIABLES IN SPAWNED PROCESSES.
bool is_automatic_variable(const SystemdUnit& unit, const std::string& name) {
  static const std::regex automatic(
      "PATH|LANG|USER|LOGNAME|HOME|SHELL|TERM|TMPDIR|INVOCATION_ID|JOURNAL_STREAM|LOG_NAMESPACE|"
      "NOTIFY_SOCKET|PIDFILE|FDSTORE|DEBUG_INVOCATION|PWD|OLDPWD|SHLVL|_|"
      "(MAINPID|MANAGERPID|SYSTEMD_|XDG_|LISTEN_FD|LISTEN_PID|WATCHDOG_|TRIGGER_).*|"
      "(MEMORY|CPU|IO)_PRESSURE_(WATCH|WRITE)|"
      "(RUNTIME|STATE|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY");
  const auto& inherited = unit.inherited_variables;
  return std::regex_match(name, automatic) || std::ranges::contains(inherited, name);
}

// Reports environment variables that a restart would change. The config may refer to any of them,
// and all other checks use the running server's. Omits the values, which may be passwords.
void check_variables(AuditReport& report, const SystemdUnit& unit) {
  const auto& running = unit.running_context.environment;
  if (running.empty()) return;
  if (!unit.unreadable_files.empty()) {
    report.add(kEnvironmentChanges,
               fmt::format("The unit's EnvironmentFile {} cannot be read.",
                           base::join(unit.unreadable_files, ", ")),
               "Create the file, make it readable by natsctl's user, or use --sudo.");
    return;
  }

  const auto next = unit.variables();
  std::vector<std::string> changes;
  for (const auto& [name, value] : next) {
    const auto now = running.find(name);
    if (now == running.end() || now->second != value)
      changes.push_back(name + (now == running.end() ? " is added" : " is changed"));
  }
  for (const auto& [name, value] : running) {
    if (!next.contains(name) && !is_automatic_variable(unit, name))
      changes.push_back(name + " is removed");
  }

  if (changes.empty()) return;
  report.add(
      kEnvironmentChanges,
      fmt::format("A restart would change the server's environment: {}.",
                  base::join(changes, ", ")),
      "To keep the current values, set them with Environment= or EnvironmentFile= in the unit.");
}

}  // namespace

SystemdUnit SystemdUnit::read(std::string name, const std::vector<std::string>& lines) {
  SystemdUnit unit{std::move(name), {}};
  for (const auto& line : lines) {
    const auto equals = line.find('=');
    if (equals != std::string::npos)
      unit.properties[line.substr(0, equals)] = line.substr(equals + 1);
  }
  return unit;
}

const std::string& SystemdUnit::operator[](const std::string& property) const {
  static const std::string kEmpty;
  const auto at = properties.find(property);
  return at == properties.end() ? kEmpty : at->second;
}

std::map<std::string, std::string> SystemdUnit::variables() const {
  std::map<std::string, std::string> found;
  for (std::string_view text = (*this)["Environment"]; !text.empty();) {
    const auto word = take_value(text, ' ');
    if (const auto equals = word.find('='); equals != word.npos)
      found[word.substr(0, equals)] = word.substr(equals + 1);
  }

  static const std::regex assignment(R"(\s*(\w+)\s*=)");
  for (std::string_view text = environment_files; !text.empty();) {
    const std::string line(text.substr(0, text.find('\n')));
    std::smatch match;
    if (std::regex_search(line, match, assignment, std::regex_constants::match_continuous)) {
      text.remove_prefix(match.str().size());
      found[match[1]] = take_value(text, '\n');
    } else {
      text.remove_prefix(std::min(line.size() + 1, text.size()));
    }
  }
  return found;
}

// Source: systemd.service(5), COMMAND LINES.
std::vector<std::string> SystemdUnit::arguments(const ServerContext& context) const {
  static const std::regex start(R"(argv\[\]=(.*) ; ignore_errors=)");
  static const std::regex variable(R"(\$\$|\$\{(\w+)\}|\B\$(\w+)(?!\S))");
  std::smatch match;
  if (!std::regex_search((*this)["ExecStart"], match, start)) return {};
  std::string line = match[1];
  std::string text;
  for (; std::regex_search(line, match, variable); line = match.suffix().str()) {
    const auto key = match.str(1) + match.str(2);
    text += match.prefix().str() + (key.empty() ? "$" : context.variables()(key).value_or(""));
  }
  auto words = base::split(text + line, ' ');
  std::erase(words, "");
  return words;
}

std::string SystemdUnit::command(const std::string& verb) const {
  return is_user_unit ? base::printed_command({"systemctl", "--user", verb}, {name})
                      : base::printed_command({"sudo", "systemctl", verb}, {name});
}

std::string SystemdUnit::change(const std::vector<std::string>& lines) const {
  return fmt::format(
      "Run `{}` and add the following to [Service]: {}.", command("edit"), base::join(lines, ", "));
}

findings::Findings audit_unit(const SystemdUnit& unit, const plan::Node& node) {
  AuditReport report{node.name};
  check_state(report, unit);
  if (unit["LoadState"] != "loaded") return report.found;
  check_unit_stop(report, unit);
  check_arguments(report, unit);
  check_running_context(report, unit);
  check_variables(report, unit);
  return report.found;
}

}  // namespace platform
