// SPDX-License-Identifier: Apache-2.0
#include "checks/check_certificates.h"

#include "base/files.h"
#include "base/text.h"
#include "checks/config_digest.h"
#include "config/server_config.h"
#include "config/server_settings.h"
#include "platform/platform.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

using nats::ConfigValue;

std::string text_at(const ConfigValue& block, const char* key) {
  const auto* value = block.find(key);
  return value ? value->as_text() : "";
}

// A block of the config with a tls block.
struct Listener {
  std::string key;  // "cluster"; empty for clients
  const ConfigValue& tls;

  bool is_for_clients() const { return key.empty(); }

  bool is_for_routes() const { return key == "cluster"; }

  bool connects_to_peers() const { return is_for_routes() || key == "gateway"; }

  bool verifies_peers() const {
    return connects_to_peers() || std::ranges::any_of(tls.fields(), [](const auto& field) {
             return base::lower(field.key).starts_with("verify") && field.value.as_boolean();
           });
  }
};

class CertificateCheck {
 public:
  CertificateCheck(const plan::Plan& plan,
                   const plan::Node& node,
                   platform::Executor& executor,
                   const nats::Varz& varz,
                   const ConfigValue& config)
      : plan_(plan), node_(node), executor_(executor), varz_(varz), config_(config) {}

  std::vector<Finding> run() {
    check_block("", &config_);
    for (const auto* key : {"cluster", "gateway", "leafnodes", "websocket", "mqtt"})
      check_block(key, config_.find(key));
    check_block("leafnodes", config_.find("leaf"));
    check_block("websocket", config_.find("ws"));
    return std::move(findings_);
  }

 private:
  void check_block(const std::string& key, const ConfigValue* block) {
    if (block == nullptr) return;
    if (const auto* tls = block->find("tls")) {
      const auto files = certificate_files(*tls);
      for (const auto& file : files)
        check_certificate({key, *tls}, file, file == files.front());
      check_authorities({key, *tls});
    }
    for (const auto* list_key : {"remotes", "gateways"}) {
      const auto* list = block->find(list_key);
      if (list == nullptr) continue;
      for (const auto& remote : list->items()) {
        if (const auto* tls = remote.find("tls")) check_remote(*tls);
      }
    }
  }

  // A server presents its first certificate to peers that ask for no host name.
  void check_certificate(const Listener& listener, const std::string& file, bool is_first) {
    const auto pem = executor_.read_file(file);
    if (!pem) return;  // -t reports it
    const auto next = net::certificate_in(*pem);
    if (!next) return;
    if (!next->is_current)
      report(file, "is not valid now, or its chain is not; it ends on " + next->expires_at);
    // Servers of a cluster verify each other with the same ca_file.
    if (listener.is_for_routes()) report(file, find_server_objection(listener.tls, *pem));
    // A server logs an error for each of these handshakes on its other ports.
    if (!listener.is_for_clients() && !may_be_another_certificate(file)) return;
    if (!is_first) {
      if (may_be_another_certificate(file))
        report(file, "may have changed, and only the first of `certs` can be compared");
    } else if (const auto served = served_tls(listener)) {
      report(file, find_peer_objection(listener, served->certificate, *next, *pem));
    } else if (may_be_another_certificate(file)) {
      report(file, "may have changed, and cannot be compared: " + served.error().what);
    }
  }

  // Returns why peers that accept the present certificate may reject the next one, which is in `pem`.
  std::string find_peer_objection(const Listener& listener,
                                  const net::Certificate& present,
                                  const net::Certificate& next,
                                  const std::string& pem) const {
    if (present == next) return {};
    for (const auto& host : present.hosts) {
      if (!next.hosts.contains(host)) return "lacks " + host + ", which the present one has";
    }
    for (const auto& purpose : present.purposes) {
      if ((purpose == "serverAuth" || listener.connects_to_peers()) &&
          !next.purposes.contains(purpose))
        return "lacks the key usage " + purpose + ", which the present one has";
    }
    if (listener.is_for_routes() && listener.tls.find("ca_file")) return {};
    const auto& trusted = plan_.auth.ca;
    if (listener.is_for_clients() && !trusted.empty()) {
      if (net::is_signed_by(pem, base::read_or_empty(trusted))) return {};
      return "is not signed by an authority in " + trusted.string();
    }
    if (next.issuer == present.issuer || net::is_signed_by(pem, std::nullopt)) return {};
    return fmt::format("is signed by another authority than the present one, or lacks its chain{}",
                       listener.is_for_clients() ? ", and the plan has no auth.ca" : "");
  }

  // Returns why a server with this tls block rejects the certificate of a client or another server.
  std::string find_server_objection(const ConfigValue& tls, const std::string& pem) const {
    const auto file = text_at(tls, "ca_file");
    if (file.empty() || tls.find("insecure")) return {};
    const auto authorities = executor_.read_file(file);
    if (!authorities || net::is_signed_by(pem, *authorities)) return {};
    return "is not signed by an authority in " + file;
  }

  // One certificate stands for those of all peers if the server trusts one authority: natsctl's own
  // for clients, the server's own for routes.
  void check_authorities(const Listener& listener) {
    const bool is_for_clients = listener.is_for_clients();
    if (!listener.verifies_peers()) return;
    const auto& own = plan_.auth.cert;
    if (is_for_clients && !own.empty())
      report(own, find_server_objection(listener.tls, base::read_or_empty(own)));
    const auto file = text_at(listener.tls, "ca_file");
    if (!may_have_changed(file)) return;
    if (is_for_clients && own.empty())
      return report(file, "may have changed, and the plan has no auth.cert to test it");
    if (!is_for_clients && !listener.is_for_routes())
      return report(file, "may have changed, and the certificates of the peers are unknown");
    if (const auto served = served_tls(listener); !served || served->authorities != 1)
      report(file, "may have changed, and may lack one of the present authorities");
  }

  // For the connections that the server opens to leaf node hubs and gateways.
  void check_remote(const ConfigValue& tls) {
    for (const auto* key : {"cert_file", "ca_file"}) {
      if (const auto file = text_at(tls, key); may_have_changed(file))
        report(file, "may have changed, and only the remote server can test it");
    }
  }

  bool may_have_changed(const std::string& file) const {
    if (file.empty()) return false;
    const auto changed = executor_.change_time(config::absolute_path(node_, file));
    return !changed || *changed > varz_.config_load_time;
  }

  // An edited config may name another file than before.
  bool may_be_another_certificate(const std::string& file) const {
    return may_have_changed(file) || !is_config_unmodified(executor_, node_, varz_, config_);
  }

  base::Result<net::ServedTls> served_tls(const Listener& listener) const {
    if (listener.is_for_clients())
      return net::served_tls(node_.client, client_handshake(listener.tls));
    const auto bound =
        nats::HostPort::parse(config::settings_in(config_)[listener.key + ".listen"], 0);
    if (!bound || bound->port == 0 || platform::traits_of(node_.executor).has_own_network)
      return base::Error(base::ErrorCode::not_found,
                         fmt::format("the address of its {} port is unknown", listener.key));
    const bool is_wildcard = bound->host == "0.0.0.0" || bound->host == "::";
    const bool is_local = bound->host == "127.0.0.1" || bound->host == "localhost";
    return net::served_tls(
        {is_wildcard || is_local ? node_.client.host : bound->host, bound->port},
        listener.key == "leafnodes" ? client_handshake(listener.tls) : net::Handshake::first);
  }

  void report(const std::string& file, const std::string& objection) {
    if (objection.empty()) return;
    const bool accepted = plan_.policy.accepts_config_change("certificates");
    findings_.push_back({node_.name,
                         fmt::format("new connections may fail: {} {}", file, objection),
                         accepted ? ""
                                  : "correct or review the files; to accept them: " +
                                        accept_setting(plan_, {"certificates"}),
                         accepted ? Severity::warning : Severity::error});
  }

  const plan::Plan& plan_;
  const plan::Node& node_;
  platform::Executor& executor_;
  const nats::Varz& varz_;
  const ConfigValue& config_;
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> check_certificates(const plan::Plan& plan,
                                        const plan::Node& node,
                                        platform::Executor& executor,
                                        const nats::Varz& varz,
                                        const ConfigValue& config) {
  return CertificateCheck(plan, node, executor, varz, config).run();
}

std::vector<std::string> certificate_files(const ConfigValue& tls) {
  std::vector<std::string> files{text_at(tls, "cert_file")};
  for (const auto* key : {"certs", "certificates"}) {
    const auto* list = tls.find(key);
    if (list == nullptr) continue;
    for (const auto& item : list->items())
      files.push_back(text_at(item, "cert_file"));
  }
  std::erase(files, "");
  return files;
}

// With a fallback, such as "auto", the server also accepts a handshake that comes first.
net::Handshake client_handshake(const ConfigValue& tls) {
  for (const auto* key : {"handshake_first", "first", "immediate"}) {
    const auto* value = tls.find(key);
    if (value && (value->as_boolean() || !value->as_text().empty())) return net::Handshake::first;
  }
  return net::Handshake::after_info;
}

}  // namespace checks
