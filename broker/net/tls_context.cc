// SPDX-License-Identifier: Apache-2.0
#include "broker/net/tls_context.h"

#include "base/files.h"
#include "base/text.h"
#include "broker/net/socket_address.h"
#include "broker/net/tls_suites.h"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <new>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace broker {

namespace {

SSL_CTX* as_context(void* context) {
  return static_cast<SSL_CTX*>(context);
}

// Returns OpenSSL's last error and clears its error queue.
std::string openssl_error_text() {
  const unsigned long code = ERR_get_error();
  ERR_clear_error();
  const char* text = code == 0 ? nullptr : ERR_reason_error_string(code);
  return text == nullptr ? "it cannot be read" : text;
}

base::Error invalid_error(const std::string& what) {
  return {base::ErrorCode::invalid, what};
}

// Checks that a file is readable; errors have Go's wording.
base::Result<void> check_readable(const std::string& path) {
  if (!std::ifstream(path).is_open())
    return invalid_error("open " + path + ": " + base::reason_of(errno));
  if (std::filesystem::is_directory(path))
    return invalid_error("read " + path + ": " + base::reason_of(EISDIR));
  return {};
}

// OpenSSL's error for the content of a file, in Go's wording where known.
std::string describe_load_error(const std::string& path, const std::string& part) {
  const auto content = base::read_file(path);
  if (!content || !content->contains("-----BEGIN ")) {
    ERR_clear_error();
    return "tls: failed to find any PEM data in " + part + " input";
  }
  const bool mismatch = ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_VALUES_MISMATCH;
  const std::string reason = openssl_error_text();
  if (mismatch) return "tls: private key does not match public key";
  return path + ": " + reason;
}

base::Result<void> load_key_pair(SSL_CTX* context, const TlsCertificate& pair) {
  TRY(check_readable(pair.cert_file));
  TRY(check_readable(pair.key_file));
  if (SSL_CTX_use_certificate_chain_file(context, pair.cert_file.c_str()) != 1) {
    return invalid_error(describe_load_error(pair.cert_file, "certificate"));
  }
  if (SSL_CTX_use_PrivateKey_file(context, pair.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return invalid_error(describe_load_error(pair.key_file, "key"));
  }
  return {};
}

base::Result<void> load_ca_certificates(SSL_CTX* context, const std::string& ca_file) {
  if (ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context);
    return {};
  }
  TRY(check_readable(ca_file));
  if (SSL_CTX_load_verify_locations(context, ca_file.c_str(), nullptr) == 1) {
    // The CA names are sent to clients, which use them to select a certificate.
    SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(ca_file.c_str()));
    ERR_clear_error();
    return {};
  }
  ERR_clear_error();
  return invalid_error("failed to parse root ca certificate");
}

using SecurityCallback = int (*)(const SSL*, const SSL_CTX*, int, int, int, void*, void*);

// OpenSSL's security check, except for this server's own certificates: the peer decides whether to
// accept them, as with Go's servers.
// NOLINTNEXTLINE(readability-function-size): as OpenSSL calls it
int check_security(const SSL* ssl,
                   const SSL_CTX* context,
                   int what,
                   int bits,
                   int id,
                   void* object,
                   void* default_callback) {
  const bool is_own_certificate =
      what == SSL_SECOP_EE_KEY || what == SSL_SECOP_CA_KEY || what == SSL_SECOP_CA_MD;
  return is_own_certificate ? 1
                            : reinterpret_cast<SecurityCallback>(default_callback)(
                                  ssl, context, what, bits, id, object, nullptr);
}

// Rejects session resumption if the client certificate of the session has expired; a full handshake
// follows.
// NOLINTNEXTLINE(readability-function-size): as OpenSSL calls it
SSL_TICKET_RETURN check_ticket(
    SSL*, SSL_SESSION* session, const unsigned char*, size_t, SSL_TICKET_STATUS read, void*) {
  if (read != SSL_TICKET_SUCCESS && read != SSL_TICKET_SUCCESS_RENEW)
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  const X509* certificate = SSL_SESSION_get0_peer(session);
  if (certificate != nullptr && X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0)
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  return read == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_USE_RENEW;
}

void configure_context(SSL_CTX* context, const TlsSettings& settings) {
  // Go accepts certificates with keys that are too small for Debian's default security level.
  constexpr int kSecurityLevel = 1;
  SSL_CTX_set_security_level(context, kSecurityLevel);
  SSL_CTX_set0_security_ex_data(context,
                                reinterpret_cast<void*>(SSL_CTX_get_security_callback(context)));
  SSL_CTX_set_security_callback(context, check_security);

  const std::string ciphers = openssl_ciphers(settings.ciphers);
  const bool only_1_3 = settings.only_1_3 || ciphers.empty();
  if (!ciphers.empty()) SSL_CTX_set_cipher_list(context, ciphers.c_str());
  SSL_CTX_set1_groups_list(context, openssl_groups(settings.curves).c_str());
  SSL_CTX_set_min_proto_version(context, only_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION);

  // Output buffers may move between two attempts, and partial writes are accepted.
  SSL_CTX_set_mode(context,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                       SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);

  // Clients decide whether to resume a session; a resumed session keeps its original certificate.
  static constexpr unsigned char kSessions[] = "nats";
  SSL_CTX_set_session_id_context(context, kSessions, sizeof kSessions - 1);
  // No server-side session cache: resumption uses session tickets, as in Go.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_session_ticket_cb(context, nullptr, check_ticket, nullptr);
}

// Selects the first certificate that matches the requested name, see TlsSettings::certificates.
int choose_certificate(SSL* ssl, int*, void* all) {
  const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  if (name == nullptr) return SSL_TLSEXT_ERR_NOACK;
  for (void* each : *static_cast<std::vector<void*>*>(all)) {
    X509* certificate = SSL_CTX_get0_certificate(as_context(each));
    if (certificate == nullptr || X509_check_host(certificate, name, 0, 0, nullptr) != 1) continue;
    SSL_set_SSL_CTX(ssl, as_context(each));
    break;
  }
  return SSL_TLSEXT_ERR_OK;
}

base::Result<void> load_certificates(const std::vector<void*>& contexts,
                                     const TlsSettings& settings) {
  constexpr char kPair[] = "error parsing X509 certificate/key pair";
  SSL_CTX* first = as_context(contexts.front());
  if (!settings.cert_file.empty()) {
    const auto read = load_key_pair(first, {settings.cert_file, settings.key_file});
    if (!read) return invalid_error(std::string(kPair) + ": " + read.error().what);
  }

  const std::size_t count = settings.certificates.size();
  for (std::size_t i = 0; i < count; ++i) {
    const auto read = load_key_pair(as_context(contexts[i]), settings.certificates[i]);
    if (read) continue;
    return invalid_error(std::string(kPair) + " " + std::to_string(i + 1) + "/" +
                         std::to_string(count) + ": " + read.error().what);
  }

  for (void* context : contexts)
    TRY(load_ca_certificates(as_context(context), settings.ca_file));
  return {};
}

}  // namespace

base::Result<std::shared_ptr<const TlsContext>> TlsContext::load(const TlsSettings& settings) {
  std::vector<void*> contexts;
  for (std::size_t i = 0; i < std::max<std::size_t>(1, settings.certificates.size()); ++i) {
    SSL_CTX* context = SSL_CTX_new(TLS_method());
    if (context == nullptr) throw std::bad_alloc();
    configure_context(context, settings);
    contexts.push_back(context);
  }

  std::shared_ptr<TlsContext> loaded(new TlsContext(settings, std::move(contexts)));
  SSL_CTX* first = as_context(loaded->contexts_.front());
  SSL_CTX_set_tlsext_servername_callback(first, choose_certificate);
  SSL_CTX_set_tlsext_servername_arg(first, &loaded->contexts_);
  if (const auto read = load_certificates(loaded->contexts_, settings); !read) {
    return invalid_error(settings.location + read.error().what);
  }
  return std::shared_ptr<const TlsContext>(std::move(loaded));
}

struct TlsContext::Staple {
  std::mutex mutex;
  std::string bytes;  // guarded by mutex; empty: none

  // Staples the response in handshakes with clients. tls_peer.cc checks the staples of servers.
  static int provide(SSL* ssl, void* staple) {
    constexpr int kContinue = 1;
    if (SSL_is_server(ssl) == 0) return kContinue;
    auto& self = *static_cast<Staple*>(staple);
    const std::lock_guard lock(self.mutex);
    if (self.bytes.empty()) return SSL_TLSEXT_ERR_NOACK;
    void* copy = OPENSSL_memdup(self.bytes.data(), self.bytes.size());
    SSL_set_tlsext_status_ocsp_resp(ssl, copy, static_cast<long>(self.bytes.size()));
    return SSL_TLSEXT_ERR_OK;
  }
};

TlsContext::TlsContext(TlsSettings settings, std::vector<void*> contexts)
    : settings_(std::move(settings)),
      contexts_(std::move(contexts)),
      staple_(std::make_unique<Staple>()) {
  SSL_CTX* first = as_context(contexts_.front());
  SSL_CTX_set_tlsext_status_arg(first, staple_.get());
}

void TlsContext::set_staple(std::string bytes) const {
  SSL_CTX* first = as_context(contexts_.front());
  const std::lock_guard lock(staple_->mutex);
  const bool is_first = std::exchange(staple_->bytes, std::move(bytes)).empty();
  // Set before the first connection: without a staple, clients must not request one.
  if (is_first) SSL_CTX_set_tlsext_status_cb(first, &Staple::provide);
}

TlsContext::~TlsContext() {
  for (void* context : contexts_)
    SSL_CTX_free(as_context(context));
}

void* TlsContext::new_connection(const std::optional<std::string>& dialed) const {
  SSL* ssl = SSL_new(as_context(contexts_.front()));
  if (ssl == nullptr) return nullptr;
  if (!dialed) {
    const int required = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
    SSL_set_verify(ssl, settings_.verify ? required : SSL_VERIFY_NONE, nullptr);
    SSL_set_accept_state(ssl);
    return ssl;
  }

  SSL_set_verify(ssl, settings_.insecure ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, nullptr);
  if (settings_.want_staple) SSL_set_tlsext_status_type(ssl, TLSEXT_STATUSTYPE_ocsp);
  // A certificate for 127.0.0.1 is also valid for ::ffff:127.0.0.1.
  const auto numbers = SocketAddress::find(*dialed, 0, SocketAddress::Names::numeric_only);
  const std::string ip = numbers.empty() ? std::string() : numbers.front().to_address().ip;
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), ip.c_str()) != 1) {
    ERR_clear_error();
    SSL_set1_host(ssl, dialed->c_str());
    SSL_set_tlsext_host_name(ssl, dialed->c_str());
  }
  SSL_set_connect_state(ssl);
  return ssl;
}

}  // namespace broker
