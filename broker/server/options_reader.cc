// SPDX-License-Identifier: Apache-2.0
#include "broker/server/options_reader.h"

#include "base/files.h"
#include "base/text.h"
#include "broker/server/identity_options.h"
#include "broker/server/ocsp_options.h"
#include "broker/server/proxy_options.h"
#include "broker/server/unsupported_options.h"

#include <functional>
#include <limits>
#include <map>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

constexpr std::int64_t kMaxInt32 = std::numeric_limits<std::int32_t>::max();

using Apply = std::function<void(const ConfigField&, Options&, ConfigReport&)>;

// The set_*() functions create the handler of a config key, one per value type. `member` selects
// the member of Options that receives the value.
template <class Member>
Apply set_text(Member member) {
  return [member](const ConfigField& field, Options& options, ConfigReport& report) {
    if (const auto value = report.text(field)) std::invoke(member, options) = *value;
  };
}

template <class Member>
Apply set_flag(Member member) {
  return [member](const ConfigField& field, Options& options, ConfigReport& report) {
    if (const auto value = report.boolean(field)) member(options) = *value;
  };
}

template <class Member>
Apply set_integer(Member member) {
  return [member](const ConfigField& field, Options& options, ConfigReport& report) {
    if (const auto value = report.small_integer(field)) member(options) = *value;
  };
}

// For sizes that nats-server stores in 32 bits. A negative value selects the maximum.
template <class Member>
Apply set_size(Member member) {
  return [member](const ConfigField& field, Options& options, ConfigReport& report) {
    const auto value = report.integer(field);
    if (!value) return;
    if (*value > kMaxInt32) {
      report.error(field.value, field.key + " value is too big");
      return;
    }
    member(options) = static_cast<std::size_t>(*value < 0 ? kMaxInt32 : *value);
  };
}

template <class Member>
Apply set_duration(Member member) {
  return [member](const ConfigField& field, Options& options, ConfigReport& report) {
    if (const auto value = report.duration(field)) member(options) = *value;
  };
}

Apply unsupported(std::string reason = "") {
  return [reason = std::move(reason)](const ConfigField& field, Options&, ConfigReport& report) {
    report.unsupported(field, reason);
  };
}

Apply read_trust(void (*read)(const ConfigField&, TrustOptions&, ConfigReport&)) {
  return [read](const ConfigField& field, Options& options, ConfigReport& report) {
    read(field, options.trust, report);
  };
}

// A block of an unsupported feature; only its syntax is checked.
Apply check_only(void (*check)(const ConfigField&, ConfigReport&)) {
  return
      [check](const ConfigField& field, Options&, ConfigReport& report) { check(field, report); };
}

// A key whose value is checked, but has no effect.
template <class Read>
Apply unsupported_if_valid(Read read) {
  return [read](const ConfigField& field, Options&, ConfigReport& report) {
    if ((report.*read)(field)) report.unsupported(field);
  };
}

void read_resolver_tls(const ConfigField& field, Options& options, ConfigReport& report) {
  options.trust.resolver_tls = read_tls_block(field, report, TlsRole::clients).settings;
}

void read_tls(const ConfigField& field, Options& options, ConfigReport& report) {
  options.tls = read_tls_block(field, report, TlsRole::clients);
  options.auth.map_certificates = options.tls->map;
}

void read_http(const ConfigField& field, Options& options, ConfigReport& report) {
  read_listen(field, options.http_host, options.http_port, report);
}

void read_https(const ConfigField& field, Options& options, ConfigReport& report) {
  read_listen(field, options.http_host, options.https_port, report);
}

void read_client_listen(const ConfigField& field, Options& options, ConfigReport& report) {
  read_listen(field, options.host, options.port, report);
}

void read_lame_duck_duration(const ConfigField& field, Options& options, ConfigReport& report) {
  const auto value = report.duration_text(field);
  if (!value) return;
  if (*value < nats::kMinLameDuckDuration) {
    report.error(field.value,
                 "invalid lame_duck_duration of " + base::format_go_duration(*value) +
                     ", minimum is 30 seconds");
    return;
  }
  options.lame_duck_duration = *value;
}

void read_lame_duck_grace(const ConfigField& field, Options& options, ConfigReport& report) {
  const auto value = report.duration_text(field);
  if (!value) return;
  if (*value < base::nanoseconds(0)) {
    report.error(field.value, "invalid lame_duck_grace_period, needs to be positive");
    return;
  }
  options.lame_duck_grace_period = *value;
}

void read_max_sub_tokens(const ConfigField& field, Options& options, ConfigReport& report) {
  const auto value = report.integer(field);
  if (!value) return;
  if (*value > 255) report.error(field.value, field.key + " value is too big");
  if (*value <= 0) report.error(field.value, field.key + " value can not be negative");
  options.limits.max_sub_tokens = *value;
}

void read_system_account(const ConfigField& field, Options& options, ConfigReport& report) {
  if (!field.value.is(Kind::text)) {
    report.error(field.value, "system account name must be a string");
    return;
  }
  options.system_account = field.value.as_text();
}

// store_dir is used for OCSP responses only; nats-server also stores other data there.
bool set_store_dir(const ConfigField& field, Options& options, ConfigReport& report) {
  if (!options.store_dir.empty()) {
    report.error(field.value, "Duplicate 'store_dir' configuration");
    return false;
  }
  const auto value = report.text(field);
  options.store_dir = value.value_or("");
  return value.has_value();
}

// The block's store_dir is the same setting as the global one; only one of them may be set.
void read_jetstream(const ConfigField& field, Options& options, ConfigReport& report) {
  for (const ConfigField& inner : field.value.fields()) {
    const std::string key = base::lower(inner.key);
    if (key == "store" || key == "store_dir" || key == "storedir") {
      if (!set_store_dir(inner, options, report)) return;
    }
  }
  check_jetstream(field, report);
}

void read_no_auth_user(const ConfigField& field, Options& options, ConfigReport& report) {
  if (const auto value = report.text(field)) options.auth.no_auth_user = *value;
}

using Table = std::map<std::string, Apply, std::less<>>;

void add(Table& table, std::initializer_list<const char*> keys, const Apply& apply) {
  for (const char* key : keys)
    table.emplace(key, apply);
}

void add_identity_and_limits(Table& table) {
  add(table, {"listen"}, read_client_listen);
  add(table, {"port"}, set_integer([](Options& o) -> int& { return o.port; }));
  add(table, {"host", "net"}, set_text(&Options::host));
  add(table, {"server_name"}, set_text(&Options::server_name));
  add(table, {"client_advertise"}, set_text(&Options::client_advertise));
  add(table, {"server_tags"}, read_tags);
  add(table, {"server_metadata"}, read_metadata);
  add(table, {"proxies"}, read_proxies);
  add(table, {"proxy_protocol"}, set_flag([](Options& o) -> auto& { return o.proxy_protocol; }));
  add(table, {"max_payload"}, set_size([](Options& o) -> auto& { return o.limits.max_payload; }));
  add(table, {"max_control_line"}, set_size([](Options& o) -> auto& {
        return o.limits.max_control_line;
      }));
  add(table, {"max_pending"}, [](const ConfigField& field, Options& options, ConfigReport& report) {
    const auto value = report.integer(field);
    if (value && *value > 0) options.limits.max_pending = static_cast<std::size_t>(*value);
  });
  add(table, {"max_connections", "max_conn"}, set_integer([](Options& o) -> auto& {
        return o.limits.max_connections;
      }));
  add(table, {"max_subscriptions", "max_subs"}, set_integer([](Options& o) -> auto& {
        return o.limits.max_subscriptions;
      }));
  add(table, {"max_sub_tokens", "max_subscription_tokens"}, read_max_sub_tokens);
  add(table, {"max_closed_clients"}, set_integer([](Options& o) -> auto& {
        return o.max_closed_clients;
      }));
  add(table, {"ping_interval"}, set_duration([](Options& o) -> auto& {
        return o.limits.ping_interval;
      }));
  add(table, {"ping_max"}, set_integer([](Options& o) -> auto& { return o.limits.ping_max; }));
  add(table, {"write_deadline"}, set_duration([](Options& o) -> auto& {
        return o.limits.write_deadline;
      }));
  add(table,
      {"write_timeout"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        read_write_timeout(field, options.limits.write_timeout, report);
      });
  add(table,
      {"no_header_support"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        if (const auto value = report.boolean(field)) options.limits.headers = !*value;
      });
  add(table, {"lame_duck_duration"}, read_lame_duck_duration);
  add(table, {"lame_duck_grace_period"}, read_lame_duck_grace);
  add(table, {"connect_error_reports"}, set_integer([](Options& o) -> auto& {
        return o.cluster.connect_error_reports;
      }));
  add(table, {"reconnect_error_reports"}, set_integer([](Options& o) -> auto& {
        return o.cluster.reconnect_error_reports;
      }));
}

void add_logs_and_files(Table& table) {
  add(table, {"debug"}, set_flag([](Options& o) -> auto& { return o.log.debug; }));
  add(table, {"trace"}, set_flag([](Options& o) -> auto& { return o.log.trace; }));
  add(table,
      {"trace_verbose"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        if (const auto value = report.boolean(field)) {
          options.trace_verbose = *value;
          options.log.trace = *value;
        }
      });
  add(table, {"logtime"}, set_flag([](Options& o) -> auto& { return o.log.time; }));
  add(table, {"logtime_utc"}, set_flag([](Options& o) -> auto& { return o.log.utc; }));
  add(table, {"log_file", "logfile"}, set_text([](Options& o) -> auto& { return o.log.file; }));
  add(table,
      {"logfile_size_limit", "log_size_limit"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        const auto value = report.integer(field);
        if (value && *value > 0) options.log.rotate_at_bytes = static_cast<std::uint64_t>(*value);
      });
  add(table, {"logfile_max_num", "log_max_num"}, set_integer([](Options& o) -> auto& {
        return o.log.keep_files;
      }));
  add(table, {"syslog"}, set_flag([](Options& o) -> auto& { return o.log.syslog; }));
  add(table, {"remote_syslog"}, set_text([](Options& o) -> auto& { return o.log.remote_syslog; }));
  add(table, {"pid_file", "pidfile"}, set_text(&Options::pid_file));
  add(table, {"ports_file_dir"}, set_text(&Options::ports_file_dir));
  add(table, {"http"}, read_http);
  add(table, {"https"}, read_https);
  add(table, {"http_port", "monitor_port"}, set_integer([](Options& o) -> auto& {
        return o.http_port;
      }));
  add(table, {"https_port"}, set_integer([](Options& o) -> auto& { return o.https_port; }));
  add(table, {"http_base_path"}, set_text(&Options::http_base_path));
}

void add_security(Table& table) {
  add(table, {"authorization"}, apply_authorization);
  add(table, {"accounts"}, apply_accounts);
  add(table, {"no_auth_user"}, read_no_auth_user);
  add(table, {"system_account", "system"}, read_system_account);
  add(table, {"no_system_account", "no_system", "no_sys_acc"}, set_flag([](Options& o) -> auto& {
        return o.no_system_account;
      }));
  add(table, {"tls"}, read_tls);
  add(table, {"ocsp"}, [](const ConfigField& field, Options& options, ConfigReport& report) {
    options.ocsp = read_ocsp(field, report);
  });
  add(table, {"ocsp_cache"}, [](const ConfigField& field, Options& options, ConfigReport& report) {
    options.preserve_revoked = read_ocsp_cache(field, report);
  });
  add(table, {"allow_non_tls"}, set_flag([](Options& o) -> auto& { return o.allow_non_tls; }));
  add(table,
      {"operator", "operators", "root", "roots", "root_operator", "root_operators"},
      read_trust(read_operators));
  add(table, {"trusted", "trusted_keys"}, read_trust(read_trusted_keys));
  add(table, {"resolver", "account_resolver", "accounts_resolver"}, read_trust(read_resolver));
  add(table,
      {"default_sentinel"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        options.trust.default_sentinel = report.text(field).value_or("");
      });
  add(table, {"resolver_preload"}, read_trust(read_preload));
  add(table, {"resolver_pinned_accounts"}, read_trust(read_pinned_accounts));
}

// Adds the remaining keys, including those that are accepted but have no effect in this broker.
void add_other_options(Table& table) {
  add(table, {"jetstream"}, read_jetstream);
  add(table, {"mqtt"}, check_only(check_mqtt));
  add(table, {"feature_flags"}, check_only(check_feature_flags));
  add(table, {"resolver_tls"}, read_resolver_tls);
  add(table,
      {"disable_sublist_cache", "no_sublist_cache", "no_fast_producer_stall"},
      unsupported_if_valid(&ConfigReport::boolean));
  add(table,
      {"store_dir", "storedir"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        if (set_store_dir(field, options, report)) report.unsupported(field);
      });
  add(table,
      {"max_traced_msg_len"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        const auto max_length = report.integer(field);
        if (max_length && *max_length > 0)
          options.max_traced_msg_len = static_cast<std::size_t>(*max_length);
      });
  add(table,
      {"trace_headers"},
      [](const ConfigField& field, Options& options, ConfigReport& report) {
        options.trace_headers = report.boolean(field).value_or(false);
        options.log.trace = options.log.trace || options.trace_headers;
      });
  add(table, {"prof_port", "prof_block_rate"}, unsupported_if_valid(&ConfigReport::integer));
  add(table, {"cluster"}, apply_cluster);
  add(table, {"websocket", "ws"}, apply_websocket);
  add(table, {"gateway"}, apply_gateway);
  add(table, {"leafnodes", "leaf"}, apply_leafnodes);
  add(table, {"mappings", "maps"}, apply_mappings);
  for (const char* key : {"default_js_domain",
                          "allow_new_accounts",
                          "js_cluster_traffic",
                          "jetstream_request_queue_limit",
                          "connect_error_reports_max"}) {
    table.emplace(key, unsupported());
  }
}

const Table& table() {
  static const Table kTable = [] {
    Table made;
    add_identity_and_limits(made);
    add_logs_and_files(made);
    add_security(made);
    add_other_options(made);
    return made;
  }();
  return kTable;
}

// Source: nats-server server/server.go (configureAccounts)
bool has_only_system_account(const Options& options) {
  const std::string& system =
      options.system_account.empty() ? nats::kSystemAccount : options.system_account;
  const auto& accounts = options.accounts;
  return accounts.size() == 1 && accounts.front().name == system && !options.authorization_given &&
         options.auth.no_auth_user.empty() && !options.auth.trust.enabled();
}

}  // namespace

void apply_config(const ConfigValue& config, Options& options, ConfigReport& report) {
  for (const ConfigField& field : config.fields()) {
    const auto row = table().find(base::lower(field.key));
    if (row == table().end()) {
      report.unknown(field);
    } else {
      row->second(field, options, report);
    }
  }
  if (options.ocsp && !options.store_dir.empty()) options.ocsp->dir = options.store_dir + "/ocsp";
  complete_trust(options.trust, options.system_account);
  options.auth.trust = operator_rules(options.trust, options.system_account);
  options.auth.only_system = has_only_system_account(options);
}

ConfigReport read_options(const std::filesystem::path& file, Options& options) {
  ConfigReport report;
  const auto config = nats::read_config(file);
  if (!config) {
    report.errors.push_back(config.error().what);
    report.is_unreadable = true;
    return report;
  }

  options.config_file = file.string();
  if (config->fields().empty()) {
    report.warnings.push_back(file.string() + ": config has no values or is empty");
  }
  apply_config(*config, options, report);
  if (!report.errors.empty()) return report;
  if (const auto tls = load_tls(options); !tls) report.errors.push_back(tls.error().what);
  return report;
}

}  // namespace broker
