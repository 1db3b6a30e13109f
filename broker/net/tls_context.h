// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

// TLS certificates and settings. OpenSSL connections are used only here and in tls_transport.cc.
// Source: docs.nats.io/running-a-nats-service/configuration/securing_nats/tls
namespace broker {

struct TlsCertificate {
  std::string cert_file = {};
  std::string key_file = {};

  bool operator==(const TlsCertificate&) const = default;
};

// Rules for OCSP checks of peer certificates.
// Source: nats-server server/certidp/certidp.go
struct PeerStatusRules {
  base::nanoseconds timeout = std::chrono::seconds(2);  // per request
  // Maximum tolerated clock skew between this server and the OCSP responder.
  base::nanoseconds clock_skew = std::chrono::seconds(30);
  base::nanoseconds ttl_without_end = std::chrono::hours(1);  // for responses without an expiry
  bool warn_only = false;
  bool unknown_is_good = false;
  bool allow_when_unreachable = false;

  bool operator==(const PeerStatusRules&) const = default;
};

// Settings of a tls block.
struct TlsSettings {
  std::string cert_file = {};
  std::string key_file = {};
  // Alternative to cert_file and key_file. The certificate is selected by SNI and defaults to the
  // first.
  std::vector<TlsCertificate> certificates = {};
  std::string ca_file = {};                             // empty: the system's CAs
  bool verify = false;                                  // clients must present a valid certificate
  bool insecure = false;                                // skips verification of servers; for tests
  base::nanoseconds timeout = std::chrono::seconds(2);  // for the handshake
  bool only_1_3 = false;                                // min_version "1.3"
  std::vector<std::string> pinned_certs = {};           // hex SHA-256 of public keys; empty: any
  std::vector<std::string> ciphers = {};  // for TLS 1.2, see tls_suites.h; empty: defaults
  std::vector<std::string> curves = {};   // empty: defaults
  bool check_known_urls = false;  // the client certificate must match the host of a known URL
  std::optional<PeerStatusRules> peer_status = {};  // ocsp_peer; none: no OCSP checks
  bool want_staple = false;                         // servers must staple a good OCSP status
  bool keep_chain = false;    // TlsPeer includes the certificates in PEM format
  std::string location = {};  // "nats.conf:3:5: ": prefix of load()'s errors

  bool operator==(const TlsSettings&) const = default;
};

// Summary of a peer certificate.
struct CertificateSummary {
  std::string subject = {};     // "CN=ann,OU=orders", as in RFC 2253
  std::string key_sha256 = {};  // hex, of the public key
  std::string sha256 = {};      // hex, of the whole certificate
};

// Properties of the peer after the handshake.
struct TlsPeer {
  std::string version = {};                           // "1.3"
  std::string cipher = {};                            // "TLS_AES_128_GCM_SHA256"
  std::vector<CertificateSummary> certificates = {};  // its own first; empty: none presented
  std::vector<std::string> emails = {};               // subject alternative names, by type
  std::vector<std::string> dns_names = {};
  std::vector<std::string> uris = {};
  std::vector<std::string> chain = {};  // PEM, from the peer's own certificate to the root

  // Whether the peer's own certificate has one of these keys (TlsSettings::pinned_certs).
  bool is_pinned(const std::vector<std::string>& pins) const;
};

// Loaded TLS certificates and settings. Immutable except for the OCSP staple. Each connection keeps
// the context it started with, so a reload does not close connections. Thread-safe.
class TlsContext {
 public:
  // Loads the certificate, key and CA files. Errors include the file name and the cause.
  static base::Result<std::shared_ptr<const TlsContext>> load(const TlsSettings& settings);
  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  const TlsSettings& settings() const { return settings_; }

  // Sets the OCSP response to staple to this server's certificate (tls_status.h).
  void set_staple(std::string bytes) const;

  // For tls_transport.cc: returns a new SSL*. `dialed`: the name or address that the peer's
  // certificate must match; none for incoming connections.
  void* new_connection(const std::optional<std::string>& dialed) const;

 private:
  struct Staple;

  TlsContext(TlsSettings settings, std::vector<void*> contexts);

  const TlsSettings settings_;
  std::vector<void*> contexts_;  // SSL_CTX*, one per certificate, at least one
  const std::unique_ptr<Staple> staple_;
};

}  // namespace broker
