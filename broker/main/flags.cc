// SPDX-License-Identifier: Apache-2.0
#include "broker/main/flags.h"

#include "base/text.h"

#include <functional>
#include <map>

namespace broker {
namespace {

enum class Kind { text, number, flag };

struct Flag {
  Kind kind;
  // Empty: handled by read_command_line(), or without effect.
  std::function<base::Result<void>(const std::string&, Options&)> apply = {};
};

base::Error invalid_flag(const std::string& what) {
  return {base::ErrorCode::invalid, what};
}

base::Error refused(const std::string& what) {
  return {base::ErrorCode::refused, what};
}

// Like Go's strconv.ParseBool.
std::optional<bool> read_bool(const std::string& text) {
  for (const char* yes : {"1", "t", "T", "true", "TRUE", "True"}) {
    if (text == yes) return true;
  }
  for (const char* no : {"0", "f", "F", "false", "FALSE", "False"}) {
    if (text == no) return false;
  }
  return std::nullopt;
}

template <class Member>
Flag text_flag(Member member) {
  return {Kind::text, [member](const std::string& value, Options& options) -> base::Result<void> {
            member(options) = value;
            return {};
          }};
}

template <class Member>
Flag number_flag(Member member) {
  return {Kind::number, [member](const std::string& value, Options& options) -> base::Result<void> {
            using T = std::remove_reference_t<decltype(member(options))>;
            member(options) = static_cast<T>(*base::parse_int(value));
            return {};
          }};
}

// A boolean flag; `set` receives its value.
Flag bool_flag(const std::function<void(bool, Options&)>& set) {
  return {Kind::flag, [set](const std::string& value, Options& options) -> base::Result<void> {
            set(read_bool(value).value_or(false), options);
            return {};
          }};
}

// Accepted without effect.
Flag ignored(Kind kind) {
  return {kind};
}

// nats://[user:password@]host:port; port -1 selects any free port; an empty value disables the
// cluster.
base::Result<void> set_cluster(const std::string& value, Options& options) {
  ClusterSettings& cluster = options.cluster;
  if (value.empty()) {
    cluster.port = 0;
    return {};
  }
  if (!value.contains("://")) {
    const bool digit_first = value[0] >= '0' && value[0] <= '9';
    if (digit_first && value.contains(':')) {
      return refused("parse \"" + value + "\": first path segment in URL cannot contain colon");
    }
    return refused("missing port in address");
  }

  const auto url = nats::Url::parse(value);
  if (!url) return refused("parse \"" + value + "\": " + url.error().what);
  const bool any_port = base::trim(value).ends_with(":-1");
  if (url->port == 0 && !any_port) {
    return refused("address " + url->host + ": missing port in address");
  }
  if (url->has_user && !url->has_password) return refused("expected cluster password to be set");

  // Replaces the credentials of the config file, even with empty ones.
  cluster.user = url->user;
  cluster.password = url->password;
  cluster.host = url->host;
  cluster.port = any_port ? nats::kRandomPort : url->port;
  return {};
}

base::Result<void> set_routes(const std::string& value, Options& options) {
  options.cluster.routes.clear();
  if (value.empty()) return {};
  for (const std::string& each : base::split(value, ',')) {
    auto url = nats::Url::parse(each);
    if (!url) return refused("error parsing route url [\"" + each + "\"]");
    options.cluster.routes.push_back(std::move(*url));
  }
  return {};
}

TlsSettings& tls_settings(Options& options) {
  if (!options.tls) options.tls.emplace();
  return options.tls->settings;
}

void set_tls(bool enabled, Options& options) {
  if (enabled) {
    tls_settings(options);
  } else {
    options.tls.reset();
  }
}

void set_tls_verify(bool enabled, Options& options) {
  if (enabled) tls_settings(options).verify = true;
}

base::Result<void> ignore_value(const std::string&, Options&) {
  return {};
}

void set_verbose_trace(bool on, Options& options) {
  options.log.trace = on;
  options.trace_verbose = on;
}

using Table = std::map<std::string, Flag, std::less<>>;

void add(Table& table, std::initializer_list<const char*> names, const Flag& flag) {
  for (const char* name : names)
    table.emplace(name, flag);
}

// NOLINTBEGIN(bugprone-return-const-ref-from-parameter): they refer to the caller's Options
void add_server_flags(Table& table) {
  add(table, {"a", "addr", "net"}, text_flag([](Options& o) -> auto& { return o.host; }));
  add(table, {"p", "port"}, number_flag([](Options& o) -> auto& { return o.port; }));
  add(table, {"n", "name", "server_name"}, text_flag([](Options& o) -> auto& {
        return o.server_name;
      }));
  add(table, {"client_advertise"}, text_flag([](Options& o) -> auto& {
        return o.client_advertise;
      }));
  add(table, {"P", "pid"}, text_flag([](Options& o) -> auto& { return o.pid_file; }));
  add(table, {"m", "http_port"}, number_flag([](Options& o) -> auto& { return o.http_port; }));
  add(table, {"ms", "https_port"}, number_flag([](Options& o) -> auto& { return o.https_port; }));
  add(table, {"ports_file_dir"}, text_flag([](Options& o) -> auto& { return o.ports_file_dir; }));
  add(table, {"user"}, text_flag([](Options& o) -> auto& { return o.auth.user; }));
  add(table, {"pass"}, text_flag([](Options& o) -> auto& { return o.auth.password; }));
  add(table, {"auth"}, text_flag([](Options& o) -> auto& { return o.auth.token; }));
}

void add_log_flags(Table& table) {
  add(table, {"D", "debug"}, bool_flag([](bool on, Options& o) { o.log.debug = on; }));
  add(table, {"V", "trace"}, bool_flag([](bool on, Options& o) { o.log.trace = on; }));
  add(table, {"VV"}, bool_flag(set_verbose_trace));
  add(table, {"DV"}, bool_flag([](bool on, Options& o) { o.log.debug = o.log.trace = on; }));
  add(table, {"DVV"}, bool_flag([](bool on, Options& o) {
        o.log.debug = on;
        set_verbose_trace(on, o);
      }));
  add(table, {"T", "logtime"}, bool_flag([](bool on, Options& o) { o.log.time = on; }));
  add(table, {"logtime_utc"}, bool_flag([](bool on, Options& o) { o.log.utc = on; }));
  add(table, {"l", "log"}, text_flag([](Options& o) -> auto& { return o.log.file; }));
  add(table, {"log_size_limit"}, number_flag([](Options& o) -> auto& {
        return o.log.rotate_at_bytes;
      }));
  add(table, {"s", "syslog"}, bool_flag([](bool on, Options& o) { o.log.syslog = on; }));
  add(table, {"r", "remote_syslog"}, text_flag([](Options& o) -> auto& {
        return o.log.remote_syslog;
      }));
  add(table, {"max_traced_msg_len"}, number_flag([](Options& o) -> auto& {
        return o.max_traced_msg_len;
      }));
}

void add_cluster_flags(Table& table) {
  add(table, {"cluster", "cluster_listen"}, {Kind::text, set_cluster});
  add(table, {"routes"}, {Kind::text, set_routes});
  add(table, {"cluster_name"}, text_flag([](Options& o) -> auto& { return o.cluster.name; }));
  add(table, {"cluster_advertise"}, text_flag([](Options& o) -> auto& {
        return o.cluster.advertise;
      }));
  add(table, {"no_advertise"}, bool_flag([](bool on, Options& o) { o.cluster.no_advertise = on; }));
  add(table, {"connect_retries"}, number_flag([](Options& o) -> auto& {
        return o.cluster.connect_retries;
      }));
}

// NOLINTEND(bugprone-return-const-ref-from-parameter)

void add_other_flags(Table& table) {
  add(table, {"tls"}, bool_flag(set_tls));
  add(table, {"tlsverify"}, bool_flag(set_tls_verify));
  // Applied together by apply_tls_files(); no effect without --tls.
  add(table, {"tlscert", "tlskey", "tlscacert"}, {Kind::text, ignore_value});
  add(table, {"js", "jetstream"}, ignored(Kind::flag));
  add(table, {"sd", "store_dir"}, ignored(Kind::text));
  add(table, {"profile"}, ignored(Kind::number));
  add(table, {"c", "config", "sl", "signal"}, {Kind::text});
  add(table, {"t", "h", "help", "v", "version", "help_tls"}, {Kind::flag});
}

const Table& table() {
  static const Table kTable = [] {
    Table flags;
    add_server_flags(flags);
    add_log_flags(flags);
    add_cluster_flags(flags);
    add_other_flags(flags);
    return flags;
  }();
  return kTable;
}

// Checks that a flag's value can be parsed as the flag's type.
base::Result<void> check_value(const std::string& name, Kind kind, const std::string& value) {
  if (kind == Kind::flag && !read_bool(value)) {
    return invalid_flag("invalid boolean value \"" + value + "\" for -" + name + ": parse error");
  }
  if (kind == Kind::number && !base::parse_int(value)) {
    return invalid_flag("invalid value \"" + value + "\" for flag -" + name + ": parse error");
  }
  return {};
}

void apply_flag(const std::string& name, const std::string& value, CommandLine& line) {
  using Action = CommandLine::Action;
  const bool on = read_bool(value).value_or(false);
  if (name == "c" || name == "config") {
    line.config_file = value;
  } else if (name == "sl" || name == "signal") {
    line.signal = value;
  } else if (name == "t") {
    line.action = on ? Action::test_config : Action::serve;
  } else if ((name == "h" || name == "help") && on) {
    line.action = Action::show_usage;
  } else if ((name == "v" || name == "version") && on) {
    line.action = Action::show_version;
  } else if (name == "help_tls" && on) {
    line.action = Action::show_tls_help;
  } else {
    line.flags.emplace_back(name, value);
  }
}

// Handles the first argument after the flags; only "version" and "help" are valid.
base::Result<void> apply_command(const std::string& word, CommandLine& line) {
  const std::string lower = base::lower(word);
  if (lower == "version") {
    line.action = CommandLine::Action::show_version;
  } else if (lower == "help") {
    line.action = CommandLine::Action::show_usage;
  } else {
    return refused("unrecognized command: \"" + word + "\"");
  }
  return {};
}

}  // namespace

base::Result<CommandLine> read_command_line(const std::vector<std::string>& arguments) {
  CommandLine line;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    if (argument == "--") {
      if (i + 1 < arguments.size()) TRY(apply_command(arguments[i + 1], line));
      break;
    }
    if (argument.size() < 2 || argument[0] != '-') {
      TRY(apply_command(argument, line));
      break;
    }

    const std::string body = argument.substr(argument.starts_with("--") ? 2 : 1);
    if (body.empty() || body[0] == '-' || body[0] == '=') {
      return invalid_flag("bad flag syntax: " + argument);
    }
    const auto equals = body.find('=');
    const std::string name = body.substr(0, equals);
    const auto row = table().find(name);
    if (row == table().end()) return invalid_flag("flag provided but not defined: -" + name);

    std::string value = "true";
    if (equals != std::string::npos) {
      value = body.substr(equals + 1);
    } else if (row->second.kind != Kind::flag) {
      if (++i == arguments.size()) return invalid_flag("flag needs an argument: -" + name);
      value = arguments[i];
    }
    TRY(check_value(name, row->second.kind, value));
    apply_flag(name, value, line);
  }

  if (line.action == CommandLine::Action::serve && !line.signal.empty()) {
    line.action = CommandLine::Action::send_signal;
  }
  return line;
}

// Applies --tlscert and related flags, which replace the TLS settings of the config file.
base::Result<void> apply_tls_files(std::map<std::string, std::string>& given_flags,
                                   Options& options) {
  const auto on = [&](const char* name) {
    return given_flags.contains(name) && read_bool(given_flags[name]).value_or(false);
  };
  if (!on("tls") && !on("tlsverify")) return {};
  if (given_flags["tlscert"].empty())
    return refused("TLS Server certificate must be present and valid");
  if (given_flags["tlskey"].empty())
    return refused("TLS Server private key must be present and valid");
  TlsSettings& settings = tls_settings(options);
  settings.cert_file = given_flags["tlscert"];
  settings.key_file = given_flags["tlskey"];
  if (!given_flags["tlscacert"].empty()) settings.ca_file = given_flags["tlscacert"];
  return {};
}

base::Result<void> apply_flags(const CommandLine& line, Options& options) {
  std::map<std::string, std::string> given_flags;
  for (const auto& [name, value] : line.flags) {
    given_flags[name] = value;
    const auto& apply = table().find(name)->second.apply;
    if (apply) TRY(apply(value, options));
  }
  return apply_tls_files(given_flags, options);
}

std::vector<std::string> unsupported_flags(const CommandLine& line) {
  std::vector<std::string> names;
  for (const auto& [name, value] : line.flags) {
    const bool switched_off =
        table().find(name)->second.kind == Kind::flag && !read_bool(value).value_or(false);
    if (!table().find(name)->second.apply && !switched_off) names.push_back("-" + name);
  }
  return names;
}

}  // namespace broker
