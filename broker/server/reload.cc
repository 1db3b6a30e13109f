// SPDX-License-Identifier: Apache-2.0
#include "broker/server/reload.h"

#include "base/text.h"

#include <algorithm>
#include <functional>

namespace broker {
namespace {

using Formatter = std::function<std::string(const Options&)>;

std::string format_value(base::nanoseconds value) {
  return base::format_go_duration(value);
}

std::string format_value(bool value) {
  return value ? "true" : "false";
}

std::string format_value(const std::string& value) {
  return value;
}

template <std::integral T>
std::string format_value(T value) {
  return std::to_string(value);
}

// "3" for 3 s: seconds, formatted like a Go float.
std::string format_seconds(base::nanoseconds value) {
  return fmt::format("{:g}", std::chrono::duration<double>(value).count());
}

#define SHOW(member) [](const Options& options) { return format_value(options.member); }

// Formatted like Go's %v.
std::string format_value(const std::optional<CalloutRules>& callout) {
  if (!callout) return "<nil>";
  return fmt::format("&{{{} {} [{}] {}}}",
                     callout->issuer,
                     callout->account,
                     base::join(callout->users, " "),
                     callout->xkey);
}

std::string operator_names(const TrustOptions& trust) {
  std::vector<std::string> names;
  for (const TrustedOperator& one : trust.operators)
    names.push_back(one.claims.claims.subject);
  return base::join(names, " ");
}

bool has_jwt_directory(const Options& options) {
  return options.trust.resolver && !options.trust.resolver->directory.empty();
}

// Assigns the global account to remotes without an account, so that the default and an explicit
// setting compare equal.
LeafSettings with_default_accounts(LeafSettings leaf) {
  for (LeafRemoteSettings& remote : leaf.remotes) {
    if (remote.account.empty()) remote.account = nats::kGlobalAccount;
  }
  return leaf;
}

// The leafnodes settings that cannot be reloaded: everything except TLS and compression.
std::string format_leafs(const Options& options) {
  const LeafSettings leaf = with_default_accounts(options.leaf);
  std::string text = fmt::format("{}:{} {} {} {}",
                                 leaf.host,
                                 leaf.port,
                                 leaf.advertise,
                                 leaf.account,
                                 base::format_go_duration(leaf.reconnect));
  for (const User& user : leaf.users)
    text += " user " + user.name + " " + user.account;
  for (const LeafRemoteSettings& remote : leaf.remotes) {
    text += " remote " + remote.account;
    for (const nats::Url& url : remote.urls)
      text += " " + url.redacted();
  }
  return text;
}

// An option that requires a restart, with nats-server's name for it in the error.
struct FixedOption {
  const char* name;
  Formatter format;
};

const std::vector<FixedOption>& fixed_options() {
  static const std::vector<FixedOption> kRows = {
      {"ServerName", SHOW(server_name)},
      {"Host", SHOW(host)},
      {"Port", SHOW(port)},
      {"MaxPending", SHOW(limits.max_pending)},
      {"WriteTimeout",
       [](const Options& o) { return std::string(to_string(o.limits.write_timeout)); }},
      {"MaxSubs", SHOW(limits.max_subscriptions)},
      {"NoHeaderSupport", [](const Options& o) { return format_value(!o.limits.headers); }},
      {"LogSizeLimit", SHOW(log.rotate_at_bytes)},
      {"LogMaxFiles", SHOW(log.keep_files)},
      {"LameDuckDuration", SHOW(lame_duck_duration)},
      {"LameDuckGracePeriod", SHOW(lame_duck_grace_period)},
      {"HTTPHost", SHOW(http_host)},
      {"HTTPPort", SHOW(http_port)},
      {"HTTPSPort", SHOW(https_port)},
      {"HTTPBasePath",
       [](const Options& o) { return o.http_base_path == "/" ? "" : o.http_base_path; }},
      {"TLSRateLimit",
       [](const Options& o) { return format_value(o.tls ? o.tls->max_handshakes : 0); }},
      {"MaxClosedClients", SHOW(max_closed_clients)},
      {"ProxyProtocol", SHOW(proxy_protocol)},
      {"SystemAccount", SHOW(system_account)},
      {"NoAuthUser", SHOW(auth.no_auth_user)},
      {"AuthCallout", [](const Options& o) { return format_value(o.auth.callout); }},
      {"TrustedOperators", [](const Options& o) { return operator_names(o.trust); }},
      {"TrustedKeys", [](const Options& o) { return base::join(o.trust.keys, " "); }},
      {"cluster host", SHOW(cluster.host)},
      {"cluster port", SHOW(cluster.port)},
      {"LeafNode", format_leafs},
  };
  return kRows;
}

// A reloadable option with its log line. If `logs_value`, " = " and the new value are appended.
struct ReloadableOption {
  const char* line;
  Formatter format;
  bool logs_value = true;
};

// Positions in the reload log at which plan_reload() inserts additional lines.
constexpr char kUserLine[] = "Reloaded: authorization username";
constexpr char kPidFileLine[] = "Reloaded: pid_file";
constexpr char kWriteDeadlineLine[] = "Reloaded: write_deadline";

const std::vector<ReloadableOption>& reloadable_options() {
  static const std::vector<ReloadableOption> kRows = {
      {"Reload: client_advertise", SHOW(client_advertise)},
      {"Reloaded: trace", SHOW(log.trace)},
      {"Reloaded: debug", SHOW(log.debug)},
      {"Reloaded: max_traced_msg_len", SHOW(max_traced_msg_len)},
      {"Reloaded: logtime", SHOW(log.time)},
      {"Reloaded: max_connections", SHOW(limits.max_connections)},
      {kUserLine, SHOW(auth.user), false},
      {"Reloaded: authorization password", SHOW(auth.password), false},
      {"Reloaded: authorization token", SHOW(auth.token), false},
      {"Reloaded: ping_interval", SHOW(limits.ping_interval)},
      {"Reloaded: ping_max", SHOW(limits.ping_max)},
      {"Reloaded: authorization timeout",
       [](const Options& o) { return format_seconds(o.limits.auth_timeout); }},
      {"Reloaded: max_control_line", SHOW(limits.max_control_line)},
      {"Reloaded: max_payload", SHOW(limits.max_payload)},
      {kPidFileLine, SHOW(pid_file)},
      {"Reloaded: ports_file_dir", SHOW(ports_file_dir)},
      {"Reloaded: log_file", SHOW(log.file)},
      {"Reloaded: syslog", SHOW(log.syslog)},
      {"Reloaded: remote_syslog", SHOW(log.remote_syslog)},
      {kWriteDeadlineLine, SHOW(limits.write_deadline)},
      {"Reloaded: connect_error_reports", SHOW(cluster.connect_error_reports)},
      {"Reloaded: default_sentinel", SHOW(trust.default_sentinel)},
      {"Reloaded: reconnect_error_reports", SHOW(cluster.reconnect_error_reports)},
  };
  return kRows;
}

#undef SHOW

// The cluster settings without those that have log lines of their own.
ClusterSettings cluster_without_routes(const Options& options) {
  ClusterSettings rest = options.cluster;
  rest.routes.clear();
  rest.connect_error_reports = rest.reconnect_error_reports = 0;
  return rest;
}

template <class Tls>
void keep_only_timeout(std::optional<Tls>& tls) {
  if (!tls) return;
  Tls timeout_only;
  timeout_only.timeout = tls->timeout;
  tls = timeout_only;
}

// The leafnodes settings without those that can be reloaded: certificates, handshake order and
// compression.
LeafSettings leafs_without_certificates(const Options& options) {
  LeafSettings settings = with_default_accounts(options.leaf);
  keep_only_timeout(settings.tls);
  settings.handshake_first.reset();
  settings.compression = {};
  for (LeafRemoteSettings& remote : settings.remotes) {
    keep_only_timeout(remote.tls);
    remote.handshake_first = false;
    remote.compression = {};
  }
  return settings;
}

// If a handshake_first setting has changed, logs those of the listener and of all remotes.
void log_handshake_first(const LeafSettings& before,
                         const LeafSettings& after,
                         std::vector<std::string>& lines) {
  const auto same_handshake_first = [](const LeafRemoteSettings& a, const LeafRemoteSettings& b) {
    return a.handshake_first == b.handshake_first;
  };
  const auto& now = after.remotes;
  if (before.handshake_first.has_value() == after.handshake_first.has_value() &&
      std::equal(before.remotes.begin(),
                 before.remotes.end(),
                 now.begin(),
                 now.end(),
                 same_handshake_first))
    return;

  constexpr const char* kValue = "TLS HandshakeFirst value is: ";
  lines.push_back(
      fmt::format("Reloaded: LeafNode {}{}", kValue, after.handshake_first.has_value()));
  for (const LeafRemoteSettings& remote : after.remotes) {
    std::vector<std::string> urls;
    for (const nats::Url& url : remote.urls)
      urls.push_back(url.redacted());
    lines.push_back(fmt::format("Reloaded: LeafNode Remote to [{}] {}{}",
                                base::join(urls, " "),
                                kValue,
                                remote.handshake_first));
  }
}

bool has_same_compression(const LeafSettings& before, const LeafSettings& after) {
  return before.compression == after.compression &&
         std::equal(before.remotes.begin(),
                    before.remotes.end(),
                    after.remotes.begin(),
                    after.remotes.end(),
                    [](const LeafRemoteSettings& a, const LeafRemoteSettings& b) {
                      return a.compression == b.compression;
                    });
}

// The gateway settings without certificates, which every reload reads again. All other settings
// require a restart, including the TLS timeout.
GatewaySettings gateway_without_certificates(const Options& options) {
  GatewaySettings settings = options.gateway;
  keep_only_timeout(settings.tls);
  for (RemoteCluster& remote : settings.remotes)
    keep_only_timeout(remote.tls);
  return settings;
}

}  // namespace

base::Result<ReloadPlan> plan_reload(const Options& before, const Options& after) {
  for (const FixedOption& option : fixed_options()) {
    const std::string old_value = option.format(before);
    const std::string new_value = option.format(after);
    if (old_value == new_value) continue;
    return base::Error(base::ErrorCode::refused,
                       std::string("config reload not supported for ") + option.name +
                           ": old=" + old_value + ", new=" + new_value);
  }
  if (websocket_needs_restart(before.websocket, after.websocket)) {
    return base::Error(
        base::ErrorCode::refused,
        "config reload not supported for Websocket: old=" + format_value(before.websocket) +
            ", new=" + format_value(after.websocket));
  }
  // Checked without showing values, which are secret or long.
  if (!(leafs_without_certificates(before) == leafs_without_certificates(after))) {
    return base::Error(base::ErrorCode::refused, "config reload not supported for LeafNode");
  }
  if (before.trust.resolver.has_value() != after.trust.resolver.has_value()) {
    return base::Error(base::ErrorCode::refused,
                       "config reload does not support moving to or from an account resolver");
  }
  if (!(gateway_without_certificates(before) == gateway_without_certificates(after))) {
    return base::Error(base::ErrorCode::refused, "config reload not supported for Gateway");
  }
  if (has_jwt_directory(before) || has_jwt_directory(after)) {
    if (!(before.trust == after.trust)) {
      return base::Error(base::ErrorCode::refused,
                         "config reload not supported for a resolver with a directory");
    }
  }
  ReloadPlan plan;
  // Logged whenever TLS is configured, since the certificate files are read again.
  if (before.tls || after.tls) {
    plan.lines.emplace_back(after.tls ? "Reloaded: tls = enabled" : "Reloaded: tls = disabled");
  }
  for (const ReloadableOption& option : reloadable_options()) {
    const std::string line = option.line;
    if (line == kUserLine) {
      // Logged on every reload, even without changes.
      plan.lines.emplace_back("Reloaded: authorization users");
      plan.lines.emplace_back("Reloaded: accounts");
    }
    if (line == kPidFileLine) {
      if (!(cluster_without_routes(before) == cluster_without_routes(after)))
        plan.lines.emplace_back("Reloaded: cluster");
      log_handshake_first(before.leaf, after.leaf, plan.lines);
      if (!has_same_compression(before.leaf, after.leaf))
        plan.lines.emplace_back("Reloaded: LeafNode compression settings");
    }
    if (line == kWriteDeadlineLine && !(before.cluster.routes == after.cluster.routes)) {
      plan.lines.emplace_back("Reloaded: cluster routes");
    }
    const std::string value = option.format(after);
    if (value == option.format(before)) continue;
    plan.lines.push_back(option.logs_value ? line + " = " + value : line);
  }
  if (before.tags != after.tags) plan.lines.emplace_back("Reloaded: tags");
  plan.cluster_changed = !(before.cluster == after.cluster);
  const auto& old_log = before.log;
  const auto& new_log = after.log;
  plan.log_changed = old_log.debug != new_log.debug || old_log.trace != new_log.trace ||
                     old_log.time != new_log.time || old_log.utc != new_log.utc ||
                     old_log.file != new_log.file || old_log.syslog != new_log.syslog ||
                     old_log.remote_syslog != new_log.remote_syslog;
  plan.pid_file_changed = before.pid_file != after.pid_file;
  plan.ports_file_changed = before.ports_file_dir != after.ports_file_dir;
  plan.max_connections_changed = before.limits.max_connections != after.limits.max_connections;
  return plan;
}

}  // namespace broker
