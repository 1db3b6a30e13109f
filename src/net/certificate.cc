// SPDX-License-Identifier: Apache-2.0
#include "net/certificate.h"

#include "base/text.h"
#include "net/dialer.h"
#include "net/listeners.h"
#include "net/socket.h"

#include <algorithm>
#include <array>
#include <memory>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

template <class T, void (*release)(T*)>
struct Deleter {
  void operator()(T* object) const { release(object); }
};

using X509Owner = std::unique_ptr<X509, Deleter<X509, X509_free>>;
using ContextOwner = std::unique_ptr<SSL_CTX, Deleter<SSL_CTX, SSL_CTX_free>>;
using SessionOwner = std::unique_ptr<SSL, Deleter<SSL, SSL_free>>;

using BioOwner = std::unique_ptr<BIO, Deleter<BIO, BIO_free_all>>;

// Returns what `print` writes.
template <class Print>
std::string capture_bio_output(const Print& print) {
  const BioOwner text(BIO_new(BIO_s_mem()));
  print(text.get());
  char* begin = nullptr;
  const auto length = BIO_get_mem_data(text.get(), &begin);
  return {begin, begin + length};
}

std::string extension_text(const X509* certificate, int kind) {
  auto* extension = X509_get_ext(certificate, X509_get_ext_by_NID(certificate, kind, -1));
  if (extension == nullptr) return {};
  return capture_bio_output([&](BIO* to) { X509V3_EXT_print(to, extension, 0, 0); });
}

bool is_current(const X509* certificate) {
  return X509_cmp_current_time(X509_get0_notBefore(certificate)) < 0 &&
         X509_cmp_current_time(X509_get0_notAfter(certificate)) > 0;
}

// "99991231235959Z" stands for no expiry, and is beyond the range of WallTime.
// Source: RFC 5280, section 4.1.2.5.
base::WallTime to_wall_time(const ASN1_TIME* time) {
  constexpr std::time_t kLatest = 7'258'118'400;  // the year 2200
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return base::WallTime(std::chrono::seconds(std::clamp<std::time_t>(timegm(&parts), 0, kLatest)));
}

Validity validity_of(const X509* certificate) {
  std::array<char, ub_common_name + 1> name{};
  X509_NAME_get_text_by_NID(
      X509_get_subject_name(certificate), NID_commonName, name.data(), name.size());
  return {name.data(),
          to_wall_time(X509_get0_notBefore(certificate)),
          to_wall_time(X509_get0_notAfter(certificate))};
}

std::vector<X509*> to_vector(const STACK_OF(X509) * list) {
  std::vector<X509*> certificates;
  for (int i = 0; i < sk_X509_num(list); ++i)
    certificates.push_back(sk_X509_value(list, i));
  return certificates;
}

// Returns the certificate and its issuers among `others`. Omits root CAs, because peers do not
// trust a root just because a server sends it.
std::vector<X509*> chain_of(X509* certificate, std::vector<X509*> others) {
  std::erase_if(others, [](X509* other) { return X509_check_issued(other, other) == X509_V_OK; });
  std::vector<X509*> chain{certificate};
  for (;;) {
    const auto issuer = std::ranges::find_if(
        others, [&](X509* other) { return X509_check_issued(other, chain.back()) == X509_V_OK; });
    if (issuer == others.end()) return chain;
    chain.push_back(*issuer);
    others.erase(issuer);
  }
}

Certificate read_certificate(X509* certificate, const std::vector<X509*>& others) {
  const auto chain = chain_of(certificate, others);
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  X509_digest(certificate, EVP_sha256(), digest.data(), &size);
  Certificate result{
      .sha256 = fmt::format("{:02x}", fmt::join(digest.begin(), digest.begin() + size, "")),
      .expires_at = capture_bio_output(
          [&](BIO* to) { ASN1_TIME_print(to, X509_get0_notAfter(certificate)); }),
      .is_current = std::ranges::all_of(chain, is_current),
      .issuer = std::to_string(X509_issuer_name_hash(chain.back())) +
                extension_text(chain.back(), NID_authority_key_identifier)};

  std::ranges::transform(chain, std::back_inserter(result.chain), validity_of);

  const auto usage = X509_get_extended_key_usage(certificate);
  if ((usage & (XKU_SSL_SERVER | XKU_ANYEKU)) != 0) result.purposes.insert("serverAuth");
  if ((usage & (XKU_SSL_CLIENT | XKU_ANYEKU)) != 0) result.purposes.insert("clientAuth");

  for (const auto& word : base::split(extension_text(certificate, NID_subject_alt_name), ',')) {
    const auto name = base::trim(word);
    if (name.starts_with("DNS:") || name.starts_with("IP")) result.hosts.emplace(name);
  }
  return result;
}

std::vector<X509Owner> certificates_in(const std::string& pem) {
  const BioOwner text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  std::vector<X509Owner> certificates;
  while (auto* next = PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr))
    certificates.emplace_back(next);
  ERR_clear_error();
  return certificates;
}

std::vector<X509*> to_vector(const std::vector<X509Owner>& certificates) {
  std::vector<X509*> all;
  for (const auto& certificate : certificates)
    all.push_back(certificate.get());
  return all;
}

void free_list(STACK_OF(X509) * list) {
  sk_X509_free(list);
}

// Retries a TLS operation while it is only waiting for the socket. Returns whether it succeeded.
template <class Operation>
bool retry_tls_operation(SSL* session, base::Time deadline, const Operation& operation) {
  for (int done = operation(); done <= 0; done = operation()) {
    const int error = SSL_get_error(session, done);
    const bool needs_read = error == SSL_ERROR_WANT_READ;
    if ((!needs_read && error != SSL_ERROR_WANT_WRITE) ||
        !wait_for_socket(SSL_get_fd(session), needs_read ? POLLIN : POLLOUT, deadline))
      return false;
  }
  return true;
}

bool shake_hands(SSL* session, int socket, base::Time deadline) {
  SSL_set_fd(session, socket);
  return retry_tls_operation(session, deadline, [&] { return SSL_connect(session); });
}

std::optional<std::string> read_tls_line(SSL* session, base::Time deadline) {
  constexpr std::size_t kMaxLine = 1 << 20;
  std::string line;
  for (char next = 0; next != '\n'; line += next) {
    if (line.size() == kMaxLine ||
        !retry_tls_operation(session, deadline, [&] { return SSL_read(session, &next, 1); }))
      return std::nullopt;
  }
  return line;
}

bool use_identity(SSL* session, const std::string& identity) {
  const BioOwner text(BIO_new_mem_buf(identity.data(), static_cast<int>(identity.size())));
  char no_passphrase = 0;  // keeps OpenSSL from prompting
  const std::unique_ptr<EVP_PKEY, Deleter<EVP_PKEY, EVP_PKEY_free>> key(
      PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, &no_passphrase));
  const auto chain = certificates_in(identity);
  if (!key || chain.empty() || SSL_use_certificate(session, chain.front().get()) != 1) return false;
  for (std::size_t i = 1; i < chain.size(); ++i)
    SSL_add1_chain_cert(session, chain[i].get());
  return SSL_use_PrivateKey(session, key.get()) == 1;
}

// Called for each certificate of the chain, the server's own last. Stores the certificate during
// verification because a server that requires client certificates may abort the handshake.
int keep_certificate(int, X509_STORE_CTX* store) {
  auto* session =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* stored = static_cast<std::optional<Certificate>*>(SSL_get_app_data(session));
  if (auto* own = X509_STORE_CTX_get0_cert(store))
    *stored = read_certificate(own, to_vector(X509_STORE_CTX_get0_untrusted(store)));
  return 1;
}

}  // namespace

Result<Certificate> certificate_in(const std::string& pem) {
  const auto certificates = certificates_in(pem);
  if (certificates.empty()) return Error(ErrorCode::invalid, "no certificate found");
  return read_certificate(certificates.front().get(), to_vector(certificates));
}

std::vector<Validity> chain_in(const std::string& pem, const std::string& authorities) {
  const auto own = certificates_in(pem);
  if (own.empty()) return {};
  const auto trusted = certificates_in(authorities);
  std::vector<Validity> chain;
  for (auto* certificate : chain_of(own.front().get(), to_vector(own))) {
    chain.push_back(validity_of(certificate));
    // A renewed CA may be listed next to its predecessor.
    std::vector<Validity> issuers;
    for (const auto& authority : trusted) {
      if (X509_cmp(authority.get(), certificate) == 0) return chain;
      if (X509_check_issued(authority.get(), certificate) == X509_V_OK)
        issuers.push_back(validity_of(authority.get()));
    }
    if (issuers.empty()) continue;
    chain.push_back(std::ranges::max(issuers, {}, &Validity::not_after));
    break;
  }
  return chain;
}

bool is_signed_by(const std::string& pem, const std::optional<std::string>& authorities) {
  const auto chain = certificates_in(pem);
  if (chain.empty()) return false;

  const std::unique_ptr<X509_STORE, Deleter<X509_STORE, X509_STORE_free>> store(X509_STORE_new());
  // Like Go, accept an intermediate CA as a trust anchor.
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_NO_CHECK_TIME);
  if (!authorities) X509_STORE_set_default_paths(store.get());
  for (const auto& authority : certificates_in(authorities.value_or("")))
    X509_STORE_add_cert(store.get(), authority.get());

  const std::unique_ptr<STACK_OF(X509), Deleter<STACK_OF(X509), free_list>> intermediates(
      sk_X509_new_null());
  for (const auto& certificate : chain)
    sk_X509_push(intermediates.get(), certificate.get());
  const std::unique_ptr<X509_STORE_CTX, Deleter<X509_STORE_CTX, X509_STORE_CTX_free>> verification(
      X509_STORE_CTX_new());
  X509_STORE_CTX_init(verification.get(), store.get(), chain.front().get(), intermediates.get());
  const bool is_signed = X509_verify_cert(verification.get()) == 1;
  ERR_clear_error();
  if (!is_signed) return false;

  const auto verified = to_vector(X509_STORE_CTX_get0_chain(verification.get()));
  return std::all_of(std::next(verified.begin()), verified.end(), is_current);
}

std::multiset<std::string> subjects_in(const std::string& pem) {
  std::multiset<std::string> subjects;
  for (const auto& certificate : certificates_in(pem))
    subjects.insert(std::to_string(X509_subject_name_hash(certificate.get())));
  return subjects;
}

Result<ServedTls> served_tls(const plan::Address& listener,
                             Handshake handshake,
                             base::nanoseconds timeout) {
  const auto socket = dial(listener, timeout);
  auto served =
      socket ? served_tls(*socket, handshake, timeout) : Error(ErrorCode::io, socket.error().what);
  if (!served) return std::move(served).error().in(listener.text());
  return served;
}

Result<ServedTls> served_tls(const base::Descriptor& socket,
                             Handshake handshake,
                             base::nanoseconds timeout) {
  const auto deadline = deadline_in(timeout);
  if (handshake == Handshake::after_info) {
    const auto info = receive_until(*socket, "\n", deadline);
    if (!info) return Error(ErrorCode::timeout, "no INFO received");
    if (!info->contains("\"tls_required\":true") && !info->contains("\"tls_available\":true"))
      return Error(ErrorCode::refused, "TLS is not enabled");
  }

  const ContextOwner context(SSL_CTX_new(TLS_client_method()));
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, keep_certificate);
  const SessionOwner session(SSL_new(context.get()));
  std::optional<Certificate> certificate;
  SSL_set_app_data(session.get(), &certificate);
  shake_hands(session.get(), *socket, deadline);
  ERR_clear_error();
  if (!certificate) return Error(ErrorCode::io, "no certificate received");

  const auto* authorities = SSL_get0_peer_CA_list(session.get());
  ServedTls served{*certificate};
  for (int i = 0; i < sk_X509_NAME_num(authorities); ++i)
    served.authorities.insert(std::to_string(X509_NAME_hash(sk_X509_NAME_value(authorities, i))));
  return served;
}

Result<ServedTls> served_client_tls(const plan::Address& listener) {
  // /varz does not show `handshake_first`. Such a server sends nothing before the handshake.
  constexpr auto kTimeForInfo = std::chrono::seconds(1);
  auto served = served_tls(listener, Handshake::after_info, kTimeForInfo);
  const bool has_no_tls = !served && served.error().code == ErrorCode::refused;
  return served || has_no_tls ? served : served_tls(listener, Handshake::first);
}

bool Certificate::covers(const std::string& host) const {
  const auto name = base::lower(host);
  const auto dot = name.find('.');
  return std::ranges::any_of(hosts, [&](const std::string& entry) {
    const auto san = base::lower(entry.substr(entry.find(':') + 1));
    if (entry.starts_with("DNS:"))
      return san == name || (dot != std::string::npos && san == "*" + name.substr(dot));
    return !plan::Address{name}.has_host_name() && is_same_host(san, name);
  });
}

std::optional<std::string> exchange_over_tls(
    const base::Descriptor& socket,
    const std::string& identity,
    const std::function<std::string(const std::string&)>& respond,
    base::nanoseconds timeout) {
  const auto deadline = deadline_in(timeout);
  const ContextOwner context(SSL_CTX_new(TLS_client_method()));
  const SessionOwner owner(SSL_new(context.get()));
  auto* session = owner.get();

  const bool is_open = use_identity(session, identity) && shake_hands(session, *socket, deadline);
  const auto first = is_open ? read_tls_line(session, deadline) : std::nullopt;
  const auto request = first ? respond(*first) : std::string();
  const auto write = [&] {
    return SSL_write(session, request.data(), static_cast<int>(request.size()));
  };
  auto response = !request.empty() && retry_tls_operation(session, deadline, write)
                      ? read_tls_line(session, deadline)
                      : std::nullopt;
  ERR_clear_error();
  return response;
}

}  // namespace net
