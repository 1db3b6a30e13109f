// SPDX-License-Identifier: Apache-2.0
#include "broker/server/tls_options.h"

#include "base/text.h"
#include "broker/net/tls_suites.h"
#include "broker/server/ocsp_options.h"
#include "broker/server/options.h"

#include <algorithm>
#include <functional>
#include <map>

namespace broker {
namespace {

using nats::ConfigField;
using nats::ConfigValue;
using Kind = ConfigValue::Kind;

// How long handshake_first: auto waits for a TLS handshake before it sends INFO.
// Source: nats-server server/const.go (DEFAULT_TLS_HANDSHAKE_FIRST_FALLBACK_DELAY)
constexpr base::nanoseconds kHandshakeFirstDelay = std::chrono::milliseconds(50);

constexpr std::int64_t kMaxSeconds = 1'000'000;

// The error text for a key of the block; empty: valid.
using ErrorText = std::string;

struct ParsedTls {
  ClientTlsOptions tls = {};
  TlsRole role = TlsRole::servers;
};

using ApplyTls = std::function<ErrorText(const ConfigField&, ParsedTls&, ConfigReport&)>;

ErrorText wrong_type(const ConfigValue& value, const std::string& expected) {
  return "interface conversion: interface {} is " + go_type(value) + ", not " + expected;
}

ErrorText tls_error(const std::string& what) {
  return "error parsing tls config, " + what;
}

ApplyTls file_option(std::string TlsSettings::* member) {
  return [member](const ConfigField& field, ParsedTls& out, ConfigReport&) -> ErrorText {
    if (!field.value.is(Kind::text)) {
      return tls_error("expected '" + base::lower(field.key) + "' to be filename");
    }
    out.tls.settings.*member = field.value.as_text();
    return {};
  };
}

template <class Use>
ApplyTls bool_option(Use use) {
  return [use](const ConfigField& field, ParsedTls& out, ConfigReport&) -> ErrorText {
    if (!field.value.is(Kind::boolean)) {
      return tls_error("expected '" + base::lower(field.key) + "' to be a boolean");
    }
    return use(field.value.as_boolean(), out);
  };
}

ErrorText read_known_urls(bool on, ParsedTls& out) {
  if (on && out.role == TlsRole::clients) {
    return "verify_cert_and_check_known_urls not supported in this context";
  }
  out.tls.settings.check_known_urls = on;
  out.tls.settings.verify = out.tls.settings.verify || on;
  return {};
}

// Reads a list of names that must be in a table: ciphers or curves.
ApplyTls name_list_option(std::vector<std::string> TlsSettings::* member,
                          bool (*is_known)(const std::string&),
                          const char* kind) {
  return [=](const ConfigField& field, ParsedTls& out, ConfigReport& report) -> ErrorText {
    if (!field.value.is(Kind::list)) return wrong_type(field.value, "[]interface {}");
    if (field.value.items().empty()) {
      return tls_error("'" + base::lower(field.key) + "' cannot be empty");
    }
    for (const ConfigValue& item : field.value.items()) {
      if (!item.is(Kind::text)) {
        report.error(item, wrong_type(item, "string"));
      } else if (!is_known(item.as_text())) {
        report.error(item, std::string("unrecognized ") + kind + " " + item.as_text());
      } else {
        (out.tls.settings.*member).push_back(item.as_text());
      }
    }
    return {};
  };
}

ErrorText read_timeout(const ConfigField& field, ParsedTls& out, ConfigReport&) {
  const ConfigValue& value = field.value;
  base::nanoseconds timeout{};
  if (value.is(Kind::integer)) {
    timeout = std::chrono::seconds(std::clamp<std::int64_t>(value.as_integer(), 0, kMaxSeconds));
  } else if (value.is(Kind::real)) {
    timeout = std::chrono::duration_cast<base::nanoseconds>(std::chrono::duration<double>(
        std::clamp(value.as_real(), 0.0, static_cast<double>(kMaxSeconds))));
  } else if (!value.is(Kind::text)) {
    return tls_error("'timeout' wrong type");
  } else if (const auto duration = base::parse_duration(value.as_text())) {
    timeout = *duration;
  } else {
    return tls_error("'timeout' time: invalid duration \"" + value.as_text() + "\"");
  }
  if (timeout > base::nanoseconds(0)) out.tls.settings.timeout = timeout;
  return {};
}

ErrorText read_rate_limit(const ConfigField& field, ParsedTls& out, ConfigReport&) {
  if (!field.value.is(Kind::integer)) return tls_error("'connection_rate_limit' wrong type");
  out.tls.max_handshakes = field.value.as_integer();
  return {};
}

ErrorText read_pins(const ConfigField& field, ParsedTls& out, ConfigReport& report) {
  if (!field.value.is(Kind::list)) {
    return tls_error(
        "expected 'pinned_certs' to be a list of hex-encoded sha256 of DER encoded "
        "SubjectPublicKeyInfo");
  }

  constexpr std::size_t kDigits = 64;
  for (const ConfigValue& item : field.value.items()) {
    const std::string pin = base::lower(item.as_text());
    if (!item.is(Kind::text)) {
      report.error(item, wrong_type(item, "string"));
    } else if (pin.size() != kDigits ||
               pin.find_first_not_of("0123456789abcdef") != std::string::npos) {
      report.error(item,
                   tls_error("'pinned_certs' key " + pin +
                             " does not look like hex-encoded sha256 of DER encoded "
                             "SubjectPublicKeyInfo"));
    } else {
      out.tls.settings.pinned_certs.push_back(pin);
    }
  }
  return {};
}

ErrorText read_handshake_first(const ConfigField& field, ParsedTls& out, ConfigReport&) {
  const ConfigValue& value = field.value;
  auto& first = out.tls.handshake_first;
  if (value.is(Kind::boolean)) {
    if (value.as_boolean()) first = base::nanoseconds(0);
    return {};
  }
  if (!value.is(Kind::text)) {
    return "field \"" + field.key + "\" should be a boolean or a string, got " + go_type(value);
  }

  const std::string word = base::lower(value.as_text());
  const auto delay = base::parse_duration(word);
  if (word == "true" || word == "on") {
    first = base::nanoseconds(0);
  } else if (word == "auto" || word == "auto_fallback") {
    first = kHandshakeFirstDelay;
  } else if (delay) {
    first = *delay;
  } else if (word != "false" && word != "off") {
    return "field \"" + field.key + "\"'s value \"" + value.as_text() + "\" is invalid";
  }
  return {};
}

ErrorText read_min_version(const ConfigField& field, ParsedTls& out, ConfigReport&) {
  const ConfigValue& value = field.value;
  const std::string prefix = "error parsing tls config: ";
  if (!value.is(Kind::text)) return prefix + "'min_version' wrong type: " + go_value_text(value);
  const std::string& version = value.as_text();
  if (version == "1.0" || version == "1.1") {
    return prefix + "unsupported TLS version: TLS " + version;
  }
  if (version != "1.2" && version != "1.3") return prefix + "unknown version: " + version;
  out.tls.settings.only_1_3 = version == "1.3";
  return {};
}

// Reads an element of `certs`. Errors point into the element, not at the list.
void read_certificate(const ConfigValue& entry, ParsedTls& out, ConfigReport& report) {
  const std::string prefix = "error parsing certificates config: ";
  if (!entry.is(Kind::map)) {
    return report.error(entry, prefix + "unsupported type " + go_type(entry));
  }

  TlsCertificate pair;
  for (const ConfigField& field : entry.fields()) {
    if (!field.value.is(Kind::text)) {
      return report.error(field.value, prefix + "unsupported type " + go_type(field.value));
    }
    if (field.key == "cert_file") {
      pair.cert_file = field.value.as_text();
    } else if (field.key == "key_file") {
      pair.key_file = field.value.as_text();
    } else {
      return report.error(field.value,
                          "error parsing tls certs config, unknown field \"" + field.key + "\"");
    }
  }

  if (pair.cert_file.empty() || pair.key_file.empty()) {
    const ConfigValue& location = entry.fields().empty() ? entry : entry.fields().back().value;
    return report.error(location, prefix + "both 'cert_file' and 'cert_key' options are required");
  }
  out.tls.settings.certificates.push_back(std::move(pair));
}

ErrorText read_certificates(const ConfigField& field, ParsedTls& out, ConfigReport& report) {
  if (!field.value.is(Kind::list)) {
    return "error parsing certificates config: unsupported type " + go_type(field.value);
  }
  for (const ConfigValue& entry : field.value.items()) {
    const std::size_t before = report.errors.size();
    read_certificate(entry, out, report);
    if (report.errors.size() > before) break;
  }
  return {};
}

// Certificate stores exist on Windows only.
ErrorText read_cert_store(const ConfigField& field, ParsedTls&, ConfigReport&) {
  const std::string name = base::lower(field.value.as_text());
  if (name.empty()) return "expected 'cert_store' to be a valid non-empty string";
  if (name != "windowscurrentuser" && name != "windowslocalmachine") {
    return "cert store type not implemented";
  }
  return "cert_store not compatible with current operating system";
}

ErrorText ignored_option(const ConfigField&, ParsedTls&, ConfigReport&) {
  return {};
}

ErrorText read_ocsp_peer(const ConfigField& field, ParsedTls& out, ConfigReport&) {
  return read_peer_status(field, out.tls.settings.peer_status);
}

const std::map<std::string, ApplyTls, std::less<>>& tls_table() {
  static const std::map<std::string, ApplyTls, std::less<>> kTable = {
      {"cert_file", file_option(&TlsSettings::cert_file)},
      {"key_file", file_option(&TlsSettings::key_file)},
      {"ca_file", file_option(&TlsSettings::ca_file)},
      {"insecure", bool_option([](bool on, ParsedTls& out) -> ErrorText {
         out.tls.settings.insecure = on;
         return {};
       })},
      {"verify", bool_option([](bool on, ParsedTls& out) -> ErrorText {
         out.tls.settings.verify = out.tls.settings.verify || on;
         return {};
       })},
      {"verify_and_map", bool_option([](bool on, ParsedTls& out) -> ErrorText {
         out.tls.map = on;
         out.tls.settings.verify = out.tls.settings.verify || on;
         return {};
       })},
      {"verify_cert_and_check_known_urls", bool_option(read_known_urls)},
      {"cipher_suites", name_list_option(&TlsSettings::ciphers, is_cipher_suite, "cipher")},
      {"allow_insecure_cipher_suites",
       bool_option([](bool, ParsedTls&) -> ErrorText { return {}; })},
      {"curve_preferences", name_list_option(&TlsSettings::curves, is_curve, "curve preference")},
      {"timeout", read_timeout},
      {"connection_rate_limit", read_rate_limit},
      {"pinned_certs", read_pins},
      {"handshake_first", read_handshake_first},
      {"first", read_handshake_first},
      {"immediate", read_handshake_first},
      {"min_version", read_min_version},
      {"certs", read_certificates},
      {"certificates", read_certificates},
      {"cert_store", read_cert_store},
      {"cert_match_by", ignored_option},
      {"cert_match", ignored_option},
      {"cert_match_skip_invalid", ignored_option},
      {"ca_certs_match", ignored_option},
      {"ocsp_peer", read_ocsp_peer}};
  return kTable;
}

// Rejects invalid combinations of keys. Source: nats-server server/opts.go (GenTLSConfig)
ErrorText check_combinations(const ParsedTls& read) {
  const TlsSettings& tls = read.tls.settings;
  if (!tls.certificates.empty() && !tls.cert_file.empty()) {
    return tls_error("cannot combine 'cert_file' option with 'certs' option");
  }
  if (!tls.cert_file.empty() && tls.key_file.empty()) {
    return "missing 'key_file' in TLS configuration";
  }
  if (tls.cert_file.empty() && !tls.key_file.empty()) {
    return "missing 'cert_file' in TLS configuration";
  }
  return {};
}

}  // namespace

ClientTlsOptions read_tls_block(const ConfigField& block, ConfigReport& report, TlsRole role) {
  ParsedTls read;
  read.role = role;
  read.tls.settings.location = block.value.place().text() + ": ";
  const std::size_t error_count = report.errors.size();
  for (const ConfigField& field : report.map(block)) {
    const auto row = tls_table().find(base::lower(field.key));
    if (row == tls_table().end()) {
      report.error(field.value, tls_error("unknown field \"" + field.key + "\""));
    } else if (const ErrorText what = row->second(field, read, report); !what.empty()) {
      report.error(field.value, what);
    }
    if (report.errors.size() > error_count) return read.tls;
  }

  if (report.errors.size() > error_count) return read.tls;  // not a map
  if (const ErrorText what = check_combinations(read); !what.empty())
    report.error(block.value, what);
  return read.tls;
}

base::Result<LoadedTls> load_tls(const Options& options) {
  // Auth callout services receive the client's certificates.
  const bool callouts = options.auth.callout || options.auth.trust.enabled();
  const auto with_chain = [callouts](TlsSettings settings) {
    settings.keep_chain = callouts || settings.peer_status;
    return settings;
  };
  // Servers that staple an OCSP status require one from their peers.
  const auto with_staple = [&](TlsSettings settings) {
    const auto needed = needs_staple(options.ocsp, settings);
    settings.want_staple = needed && *needed;  // load() reports errors of the file
    return settings;
  };

  LoadedTls loaded;
  if (options.tls) loaded.clients = TRY(TlsContext::load(with_chain(options.tls->settings)));
  if (options.websocket.tls) {
    loaded.websockets = TRY(TlsContext::load(with_chain(options.websocket.tls->settings)));
  }

  if (options.cluster.tls) loaded.routes = TRY(TlsContext::load(with_staple(*options.cluster.tls)));
  if (options.gateway.tls)
    loaded.gateways.own = TRY(TlsContext::load(with_staple(*options.gateway.tls)));
  for (const RemoteCluster& remote : options.gateway.remotes) {
    if (remote.tls)
      loaded.gateways.remotes[remote.name] = TRY(TlsContext::load(with_staple(*remote.tls)));
  }

  if (options.leaf.tls)
    loaded.leafs.listener = TRY(TlsContext::load(with_chain(*options.leaf.tls)));
  // Loaded even without a tls block, since the hub may require TLS.
  for (const LeafRemoteSettings& remote : options.leaf.remotes)
    loaded.leafs.remotes.push_back(
        TRY(TlsContext::load(with_chain(remote.tls.value_or(TlsSettings{})))));
  return loaded;
}

}  // namespace broker
