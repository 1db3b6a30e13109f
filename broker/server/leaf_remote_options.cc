// SPDX-License-Identifier: Apache-2.0

// Remotes of the leafnodes block: the hubs to connect to.
#include "base/text.h"
#include "broker/server/leaf_options.h"
#include "broker/server/options.h"
#include "broker/server/options_reader.h"
#include "broker/server/plain_fields.h"
#include "broker/server/tls_options.h"
#include "broker/subjects/subject.h"
#include "nats/nkey.h"

#include <algorithm>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

void add_url(const ConfigValue& value, LeafRemoteSettings& remote, ConfigReport& report) {
  if (!value.is(Kind::text)) {
    report.error(value, "interface conversion: interface {} is " + go_type(value) + ", not string");
    return;
  }
  const std::string text(base::trim(value.as_text()));
  auto url = read_server_url(text);
  if (!url) {
    report.error(value, "error parsing leafnode url [\"" + text + "\"]");
    return;
  }
  if (url->port == 0) url->port = nats::kDefaultLeafPort;
  remote.urls.push_back(*std::move(url));
}

void read_urls(const ConfigField& field, LeafRemoteSettings& remote, ConfigReport& report) {
  const ConfigValue& value = field.value;
  if (value.is(Kind::text)) return add_url(value, remote, report);
  if (!value.is(Kind::list)) {
    report.error(
        value,
        "Expected remote leafnode url to be an array or string, got " + go_value_text(value));
    return;
  }

  std::vector<std::string> seen;
  for (const ConfigValue& item : value.items()) {
    const std::string text = item.is(Kind::text) ? item.as_text() : std::string();
    if (!text.empty() && std::ranges::contains(seen, text)) {
      report.warn(item, "invalid use of field \"" + text + "\": Duplicate leafnode entry detected");
      continue;
    }
    seen.push_back(text);
    add_url(item, remote, report);
  }
}

std::vector<std::string> read_denied(const ConfigField& field, ConfigReport& report) {
  const ConfigValue& value = field.value;
  std::vector<std::string> subjects;
  if (value.is(Kind::text)) {
    subjects.push_back(value.as_text());
  } else if (value.is(Kind::list)) {
    for (const ConfigValue& item : value.items()) {
      if (!item.is(Kind::text)) {
        report.error(item, "Subject in permissions array cannot be cast to string");
        return {};
      }
      subjects.push_back(item.as_text());
    }
  } else {
    report.error(value,
                 "Expected subject permissions to be a subject, or array of subjects, got " +
                     go_type(value));
  }

  for (const std::string& subject : subjects) {
    if (is_valid_subject(subject)) continue;
    report.error(value, "subject \"" + subject + "\" is not a valid subject");
    return {};
  }
  return subjects;
}

void read_credentials(const ConfigField& field, LeafRemoteSettings& remote, ConfigReport& report) {
  const auto value = report.text(field);
  if (!value) return;
  const bool file = base::lower(field.key).starts_with("cred");
  if (!file && (!nats::public_nkey(*value) || !value->starts_with("SU"))) {
    report.error(field.value, "Remote leafnode nkey is not a valid seed: \"" + *value + "\"");
  } else if (file ? !remote.seed.empty() : !remote.credentials.empty()) {
    report.error(field.value, "Remote leafnode can not have both creds and nkey defined");
  } else {
    (file ? remote.credentials : remote.seed) = *value;
  }
}

// Checks scheme and host like Go's url.Parse and nats-server.
void apply_proxy_url(const std::string& text,
                     HttpProxy& proxy,
                     ConfigReport& report,
                     const ConfigValue& at) {
  const auto colon = text.find("://");
  const std::string scheme = colon == std::string::npos ? std::string() : text.substr(0, colon);
  if (scheme != "http" && scheme != "https") {
    report.error(at, "proxy URL scheme must be http or https, got: " + scheme);
    return;
  }
  const auto url = nats::Url::parse(text);
  if (!url || url->host.empty()) {
    report.error(at, "proxy URL must specify a host");
    return;
  }
  proxy.host = url->host;
  proxy.port = url->port;
}

// Documented for WebSocket connections only, but used for all connections, as checked on 2.15.1.
void read_proxy(const ConfigField& field, LeafRemoteSettings& remote, ConfigReport& report) {
  if (!field.value.is(Kind::map)) {
    report.error(field.value, "Expected proxy to be a map, got " + go_type(field.value));
    return;
  }

  std::string url;
  HttpProxy proxy;
  for (const ConfigField& inner : field.value.fields()) {
    const std::string key = base::lower(inner.key);
    if (key == "url") {
      url = report.text(inner).value_or("");
    } else if (key == "username") {
      proxy.user = report.text(inner).value_or("");
    } else if (key == "password") {
      proxy.password = report.text(inner).value_or("");
    } else if (key == "timeout") {
      proxy.timeout = report.duration(inner);
    } else {
      report.unknown(inner);
    }
  }

  if (url.empty()) return;
  apply_proxy_url(url, proxy, report, field.value);
  if (proxy.user.empty() != proxy.password.empty()) {
    report.error(field.value,
                 "proxy username and password must both be specified or both be empty");
  }
  remote.proxy = std::move(proxy);
}

void read_remote_tls(const ConfigField& field, LeafRemoteSettings& remote, ConfigReport& report) {
  const ClientTlsOptions tls = read_tls_block(field, report, TlsRole::clients);
  remote.tls = tls.settings;
  remote.handshake_first = tls.handshake_first.has_value();
}

const PlainFields<LeafRemoteSettings>& leaf_remote_fields() {
  static const PlainFields<LeafRemoteSettings> fields = {
      {"account", &LeafRemoteSettings::account},
      {"local", &LeafRemoteSettings::account},
      {"hub", &LeafRemoteSettings::hub},
      {"isolate", &LeafRemoteSettings::isolate},
      {"isolate_leafnode_interest", &LeafRemoteSettings::isolate},
      {"request_isolation", &LeafRemoteSettings::request_isolation},
      {"disabled", &LeafRemoteSettings::disabled},
      {"ws_compress", &LeafRemoteSettings::ws_compression},
      {"ws_compression", &LeafRemoteSettings::ws_compression},
      {"websocket_compress", &LeafRemoteSettings::ws_compression},
      {"websocket_compression", &LeafRemoteSettings::ws_compression},
      {"ws_no_masking", &LeafRemoteSettings::ws_no_masking},
      {"websocket_no_masking", &LeafRemoteSettings::ws_no_masking},
      {"ignore_discovered_servers", &LeafRemoteSettings::ignore_discovered},
      {"first_info_timeout", &LeafRemoteSettings::first_info_timeout},
      {"dial_timeout", &LeafRemoteSettings::dial_timeout}};
  return fields;
}

LeafRemoteSettings read_remote(const ConfigValue& entry, ConfigReport& report) {
  LeafRemoteSettings remote;
  for (const ConfigField& field : entry.fields()) {
    const std::string key = base::lower(field.key);
    if (leaf_remote_fields().read(key, field, remote, report)) continue;
    if (key == "no_randomize" || key == "dont_randomize") {
      if (const auto fixed = report.boolean(field)) remote.randomize = !*fixed;
    } else if (key == "url" || key == "urls") {
      read_urls(field, remote, report);
    } else if (key == "creds" || key == "credentials" || key == "nkey" || key == "seed") {
      read_credentials(field, remote, report);
    } else if (key == "tls") {
      read_remote_tls(field, remote, report);
    } else if (key == "deny_imports" || key == "deny_import") {
      remote.deny_imports = read_denied(field, report);
    } else if (key == "deny_exports" || key == "deny_export") {
      remote.deny_exports = read_denied(field, report);
    } else if (key == "proxy") {
      read_proxy(field, remote, report);
    } else if (key == "jetstream_cluster_migrate" || key == "js_cluster_migrate") {
      if (!field.value.is(Kind::boolean) && !field.value.is(Kind::map)) {
        report.error(
            field.value,
            "Expected boolean or map for jetstream_cluster_migrate, got " + go_type(field.value));
      } else {
        report.unsupported(field, "this is a core server");
      }
    } else if (key == "compression") {
      remote.compression = {.mode = std::string(kS2Auto)};
      read_compression(field, remote.compression, report);
    } else {
      report.unknown(field);
    }
  }
  return remote;
}

}  // namespace

void read_leaf_remotes(const ConfigField& field, LeafSettings& leaf, ConfigReport& report) {
  if (!field.value.is(Kind::list)) {
    report.error(field.value, "Expected remotes field to be an array, got " + go_type(field.value));
    return;
  }
  leaf.remotes.clear();
  for (const ConfigValue& entry : field.value.items()) {
    if (!entry.is(Kind::map)) {
      report.error(
          entry, "Expected remote leafnode entry to be a map/struct, got " + go_value_text(entry));
      continue;
    }
    leaf.remotes.push_back(read_remote(entry, report));
  }
}

}  // namespace broker
