// SPDX-License-Identifier: Apache-2.0
#include "broker/net/tls_peer.h"

#include "base/digest.h"
#include "base/text.h"
#include "broker/net/tls_der.h"
#include "broker/net/tls_status.h"
#include "broker/net/tls_suites.h"

#include <algorithm>
#include <memory>

#include <openssl/bio.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace broker {

namespace {

std::string asn1_to_string(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
          static_cast<std::size_t>(ASN1_STRING_length(string))};
}

// Returns the output of `print` as a string.
template <class Print>
std::string print_to_string(const Print& print) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), BIO_free);
  print(out.get());
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(out.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

// The subject in Go's format: "CN=ann,OU=orders".
std::string subject_of(X509* certificate) {
  return print_to_string([&](BIO* out) {
    X509_NAME_print_ex(
        out, X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  });
}

std::vector<std::string> verified_chain_pem(SSL* ssl) {
  std::vector<std::string> chain;
  STACK_OF(X509)* certificates = SSL_get0_verified_chain(ssl);
  for (int i = 0; certificates != nullptr && i < sk_X509_num(certificates); ++i) {
    X509* certificate = sk_X509_value(certificates, i);
    chain.push_back(print_to_string([&](BIO* out) { PEM_write_bio_X509(out, certificate); }));
  }
  return chain;
}

void read_subject_alt_names(X509* certificate, TlsPeer& peer) {
  auto* names = static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_EMAIL) {
      peer.emails.push_back(asn1_to_string(name->d.rfc822Name));
    } else if (name->type == GEN_DNS) {
      peer.dns_names.push_back(asn1_to_string(name->d.dNSName));
    } else if (name->type == GEN_URI) {
      peer.uris.push_back(asn1_to_string(name->d.uniformResourceIdentifier));
    }
  }
  GENERAL_NAMES_free(names);
}

// Hex SHA-256 of the DER output of `encode`.
template <class Object>
std::string der_sha256(int (*encode)(const Object*, unsigned char**), const Object* object) {
  const std::string der = der_of(encode, object);
  return der.empty() ? der : base::sha256(der);
}

CertificateSummary summarize_certificate(X509* certificate) {
  return {subject_of(certificate),
          der_sha256<X509_PUBKEY>(i2d_X509_PUBKEY, X509_get_X509_PUBKEY(certificate)),
          der_sha256<X509>(i2d_X509, certificate)};
}

// The peer's certificates, in the order sent.
std::vector<CertificateSummary> certificates_of(SSL* ssl) {
  std::vector<CertificateSummary> all;
  // On the server side, OpenSSL's chain does not contain the peer's own certificate.
  if (X509* own = SSL_get0_peer_certificate(ssl); own != nullptr && SSL_is_server(ssl) == 1)
    all.push_back(summarize_certificate(own));
  STACK_OF(X509)* others = SSL_get_peer_cert_chain(ssl);
  for (int i = 0; others != nullptr && i < sk_X509_num(others); ++i)
    all.push_back(summarize_certificate(sk_X509_value(others, i)));
  return all;
}

// Checks the OCSP response that the server stapled to its certificate.
// Source: nats-server server/ocsp.go (NewOCSPMonitor)
base::Result<void> check_staple(SSL* ssl) {
  const auto refused = [](const std::string& reason) {
    return base::Error(base::ErrorCode::refused, reason);
  };

  const unsigned char* bytes = nullptr;
  const long size = SSL_get_tlsext_status_ocsp_resp(ssl, static_cast<void*>(&bytes));
  if (bytes == nullptr || size <= 0) return refused("peer missing OCSP Staple");
  const auto subjects = ocsp_subjects(verified_chain_pem(ssl));
  if (subjects.empty()) return refused("peer missing TLS verified chains");
  const auto response = parse_ocsp_response(
      subjects.front(), {reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)});
  if (!response)
    return refused("failed to parse OCSP response from peer: " + response.error().what);

  const auto now = std::chrono::system_clock::now();
  if (!is_current(*response, {}, now)) return refused("OCSP staple from peer not current");
  if (response->status == OcspStatus::good) return {};
  return refused(std::string("bad status for OCSP Staple from peer: ") +
                 to_string(response->status));
}

}  // namespace

base::Result<TlsPeer> read_tls_peer(void* connection, const TlsSettings& settings) {
  auto* ssl = static_cast<SSL*>(connection);
  TlsPeer peer;
  const std::string version = SSL_get_version(ssl);  // "TLSv1.3"
  peer.version = version.starts_with("TLSv") ? version.substr(4) : version;
  if (const SSL_CIPHER* cipher = SSL_get_current_cipher(ssl)) {
    peer.cipher = suite_name(SSL_CIPHER_standard_name(cipher));
  }

  peer.certificates = certificates_of(ssl);
  if (X509* certificate = SSL_get0_peer_certificate(ssl)) {
    read_subject_alt_names(certificate, peer);
    if (settings.keep_chain) peer.chain = verified_chain_pem(ssl);
  }

  if (settings.want_staple && SSL_is_server(ssl) == 0) TRY(check_staple(ssl));
  const auto& pinned = settings.pinned_certs;
  if (pinned.empty()) return peer;
  if (!peer.is_pinned(pinned))
    return base::Error(base::ErrorCode::refused, "certificate not pinned");
  return peer;
}

bool TlsPeer::is_pinned(const std::vector<std::string>& pins) const {
  return !certificates.empty() && std::any_of(pins.begin(), pins.end(), [&](const auto& pin) {
    return base::lower(pin) == certificates.front().key_sha256;
  });
}

}  // namespace broker
