// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "checks/served_tls.h"
#include "config/config_files.h"
#include "findings/not_checked.h"
#include "net/certificate.h"

#include <algorithm>
#include <optional>
#include <string>

#include <fmt/core.h>

namespace checks {

const findings::Kind kCertificateInvalid(
    {.id = "certificate-invalid",
     .severity = findings::Severity::risk,
     .why = "New connections would fail once the server loads this certificate.",
     .explanation =
         "natsctl compares each certificate on disk with the one the server currently presents "
         "and, where known, with the CAs that the server's peers trust. Health gates would not "
         "catch a bad certificate after a reload, because existing connections stay open."});

namespace {

using config::Listener;
using config::TlsOptions;

const findings::Kind kCertificateChange(
    {.id = "certificate-change",
     .severity = findings::Severity::risk,
     .why = "Peers whose certificates were signed by the removed CA would be rejected.",
     .explanation =
         "During the TLS handshake, a server lists the CAs it trusts. One of them is missing from "
         "the ca_file on disk, and natsctl cannot tell which peers depend on it. This is expected "
         "when you remove the old CA in the last step of a rotation."});

// Returns whether the server also connects to its peers with the listener's certificate.
bool connects_to_peers(Listener listener) {
  return listener == Listener::cluster || listener == Listener::gateway;
}

class CertificateCheck {
 public:
  explicit CertificateCheck(const RunningNode& running)
      : running_(running), auth_(running.input.plan.auth) {}

  findings::Findings run() {
    for (const auto listener : config::kListeners) {
      const auto tls = running_.config.tls(listener);
      if (!tls) continue;
      for (const auto& file : tls->certificates)
        check_certificate(listener, *tls, file);
      check_ca_file(listener, *tls);
    }

    for (auto tls : running_.config.tls_of_remotes()) {
      tls.certificates.push_back(tls.ca_file);
      for (const auto& file : tls.certificates) {
        if (may_have_changed(file))
          report_not_compared(file, "only the remote server can validate the file");
      }
    }
    return std::move(found_);
  }

 private:
  void check_certificate(Listener listener, const TlsOptions& tls, const std::string& file) {
    const auto pem = read(file);
    if (!pem) return;  // reported by nats-server -t
    const auto next = net::certificate_in(*pem);
    if (!next) return;

    // Servers of a cluster verify each other with the same ca_file.
    if (listener == Listener::cluster) report_invalid(file, find_ca_mismatch(tls, *pem));

    // A server logs an error for each handshake without a client certificate.
    if ((listener != Listener::clients || tls.verifies) && !may_be_another_certificate(file))
      return;
    // The server presents its first certificate to peers that do not use SNI.
    if (file != tls.certificates.front()) {
      if (may_be_another_certificate(file))
        report_not_compared(file, "only the first entry in `certs` can be compared");
    } else if (const auto served = served_tls(listener, tls)) {
      if (served->certificate == *next) return;
      const auto loss = find_dropped_host_or_usage(listener, served->certificate, *next);
      const bool has_same_issuer = next->issuer == served->certificate.issuer;
      report_invalid(
          file, loss.empty() ? find_trust_problem(listener, tls, *pem, has_same_issuer) : loss);
    } else if (may_be_another_certificate(file)) {
      report_not_compared(
          file, "natsctl cannot compare it with the certificate in use: " + served.error().what);
    }
  }

  // Describes a host name or key usage that the current certificate has and the new one is missing.
  static std::string find_dropped_host_or_usage(Listener listener,
                                                const net::Certificate& present,
                                                const net::Certificate& next) {
    for (const auto& host : present.hosts) {
      if (!next.hosts.contains(host))
        return "is missing " + host + ", which is present in the current certificate";
    }
    for (const auto& purpose : present.purposes) {
      const bool is_needed = purpose == "serverAuth" || connects_to_peers(listener);
      if (is_needed && !next.purposes.contains(purpose))
        return "is missing the key usage " + purpose +
               ", which is present in the current certificate";
    }
    return {};
  }

  // Returns why peers that trust the current certificate may not trust the one in `pem`.
  std::string find_trust_problem(Listener listener,
                                 const TlsOptions& tls,
                                 const std::string& pem,
                                 bool has_same_issuer) const {
    if (listener == Listener::cluster && !tls.ca_file.empty()) return {};
    if (listener == Listener::clients && !auth_.ca.empty()) {
      if (net::is_signed_by(pem, base::read_or_empty(auth_.ca))) return {};
      return "is not signed by a CA in " + auth_.ca.string();
    }
    if (has_same_issuer || is_trusted_already(tls, pem) || net::is_signed_by(pem, std::nullopt))
      return {};
    return fmt::format(
        "is signed by a different CA than the current certificate, or is missing its chain{}",
        listener == Listener::clients
            ? ". If clients trust the new CA, pass their CA bundle with --tlsca"
            : "");
  }

  // Returns why a server with these options rejects the certificate of a client or another server.
  std::string find_ca_mismatch(const TlsOptions& tls, const std::string& pem) const {
    if (tls.ca_file.empty() || tls.insecure) return {};
    const auto authorities = read(tls.ca_file);
    if (!authorities || net::is_signed_by(pem, *authorities)) return {};
    return "is not signed by a CA in " + tls.ca_file;
  }

  void check_ca_file(Listener listener, const TlsOptions& tls) {
    if (tls.ca_file.empty() || (!tls.verifies && !connects_to_peers(listener))) return;
    if (listener == Listener::clients && !auth_.cert.empty())
      report_invalid(auth_.cert, find_ca_mismatch(tls, base::read_or_empty(auth_.cert)));

    // All route peers are members, and check_certificate() verifies each against this CA file.
    if (listener == Listener::cluster && running_.input.plan.excluded_servers.empty() &&
        std::ranges::none_of(tls.certificates,
                             [&](const auto& file) { return may_be_another_certificate(file); }))
      return;
    if (!may_be_another_certificate(tls.ca_file)) return;

    const auto pem = read(tls.ca_file);
    if (!pem) return;  // reported by nats-server -t
    const auto served = served_tls(listener, tls);
    if (!served)
      return report_not_compared(
          tls.ca_file, "natsctl cannot compare it with the CAs in use: " + served.error().what);
    if (std::ranges::includes(net::subjects_in(*pem), served->authorities)) return;
    found_.push_back(
        kCertificateChange.at(running_.node.name,
                              tls.ca_file + " is missing a CA that the server currently trusts.",
                              "Restore the CA unless all peers have stopped using it."));
  }

  base::Result<std::string> read(const std::string& file) const {
    return config::read_next_file(running_.executor, running_.config, file);
  }

  bool may_have_changed(const std::string& file) const {
    return !file.empty() &&
           config::may_have_changed(
               {running_.node, running_.varz, running_.executor}, running_.config, file);
  }

  // During a CA rotation, the server loads the new CA before it gets a certificate signed by it.
  bool is_trusted_already(const TlsOptions& tls, const std::string& pem) const {
    if (tls.ca_file.empty() || may_have_changed(tls.ca_file)) return false;
    const auto authorities = read(tls.ca_file);
    return authorities && net::is_signed_by(pem, *authorities);
  }

  bool may_have_other_tls_options() const {
    const auto* current = running_.config.replaced();
    if (!current) return running_.pending_edit().has_value();
    const auto differs = [&](Listener listener) {
      return current->tls(listener) != running_.config.tls(listener);
    };
    return std::ranges::any_of(config::kListeners, differs) ||
           config::find_pending_edit(
               {running_.node, running_.varz, running_.executor, &running_.host}, *current);
  }

  // An edited config may point to a different file.
  bool may_be_another_certificate(const std::string& file) {
    if (may_have_changed(file)) return true;
    if (!may_be_edited_) may_be_edited_ = may_have_other_tls_options();
    return *may_be_edited_;
  }

  base::Result<net::ServedTls> served_tls(Listener listener, const TlsOptions& tls) const {
    if (running_.input.poller == nullptr)
      return base::Error(base::ErrorCode::not_found, "it has no access to the server");
    return fetch_served_tls(running_.node, listener, running_.config.address(listener), tls);
  }

  void report_invalid(const std::string& file, const std::string& problem) {
    if (problem.empty()) return;
    found_.push_back(kCertificateInvalid.at(
        running_.node.name, fmt::format("{} {}.", file, problem), "Replace the certificate."));
  }

  void report_not_compared(const std::string& file, const std::string& reason) {
    found_.push_back(findings::kNotChecked.at(
        running_.node.name, fmt::format("{} may have changed, but {}.", file, reason)));
  }

  const RunningNode& running_;
  const plan::Auth& auth_;
  std::optional<bool> may_be_edited_;  // cached, because it requires commands on the host
  findings::Findings found_;
};

}  // namespace

findings::Findings check_certificates(const Input& input) {
  return check_running_nodes(
      input, [](const RunningNode& running) { return CertificateCheck(running).run(); });
}

}  // namespace checks
