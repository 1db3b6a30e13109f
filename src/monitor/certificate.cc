// SPDX-License-Identifier: Apache-2.0
#include "monitor/certificate.h"

#include "exec/container_names.h"
#include "exec/reachability.h"

#include <array>
#include <memory>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <poll.h>
#include <sys/socket.h>

namespace monitor {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::size_t kMaxInfoBytes = 1024 * 1024;

template <class T, void (*release)(T*)>
struct Deleter {
  void operator()(T* object) const { release(object); }
};

using X509Owner = std::unique_ptr<X509, Deleter<X509, X509_free>>;
using ContextOwner = std::unique_ptr<SSL_CTX, Deleter<SSL_CTX, SSL_CTX_free>>;
using SessionOwner = std::unique_ptr<SSL, Deleter<SSL, SSL_free>>;

Certificate read_certificate(X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  X509_digest(certificate, EVP_sha256(), digest.data(), &size);
  const std::unique_ptr<BIO, int (*)(BIO*)> text(BIO_new(BIO_s_mem()), BIO_free);
  ASN1_TIME_print(text.get(), X509_get0_notAfter(certificate));
  char* begin = nullptr;
  const auto length = BIO_get_mem_data(text.get(), &begin);
  return {.sha256 = fmt::format("{:02x}", fmt::join(digest.begin(), digest.begin() + size, "")),
          .expires_at = std::string(begin, static_cast<std::size_t>(length))};
}

// TCP connection to a server. `timeout` limits the total time of all operations. The destructor
// closes the socket.
class Socket {
 public:
  explicit Socket(base::nanoseconds timeout) : deadline_(Steady::now() + timeout) {}

  Result<void> connect(const plan::Address& client) {
    const auto address = exec::resolved(client);
    const auto found = exec::socket_addresses(address);
    if (!found) return Error(ErrorCode::not_found, address.host + ": no such host");
    auto attempt = exec::connect_socket(*found, deadline_ - Steady::now());
    if (attempt.error != 0) return Error(ErrorCode::io, address.text() + ": connection failed");
    descriptor_ = std::move(attempt.socket);
    return {};
  }

  // Returns false on timeout.
  bool wait_for(short event) const {
    const auto remaining = std::chrono::ceil<base::milliseconds>(deadline_ - Steady::now()).count();
    pollfd watched{*descriptor_, event, 0};
    return remaining > 0 && ::poll(&watched, 1, static_cast<int>(remaining)) == 1;
  }

  // Reads the INFO line that a server sends before the TLS handshake.
  std::string read_line() const {
    std::string line;
    char byte = 0;
    while (line.size() < kMaxInfoBytes && wait_for(POLLIN) &&
           ::recv(*descriptor_, &byte, 1, 0) == 1 && byte != '\n')
      line += byte;
    return line;
  }

  void handshake(SSL* session) const {
    SSL_set_fd(session, *descriptor_);
    for (int done = SSL_connect(session); done != 1; done = SSL_connect(session)) {
      const int error = SSL_get_error(session, done);
      const bool needs_read = error == SSL_ERROR_WANT_READ;
      if ((!needs_read && error != SSL_ERROR_WANT_WRITE) ||
          !wait_for(needs_read ? POLLIN : POLLOUT))
        return;
    }
  }

 private:
  using Steady = std::chrono::steady_clock;

  const Steady::time_point deadline_;
  base::Descriptor descriptor_;
};

// Called for each certificate of the chain, the server's own last. Stores the certificate during
// verification because a server that requires client certificates may abort the handshake.
int keep_certificate(int, X509_STORE_CTX* store) {
  auto* session =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* stored = static_cast<std::optional<Certificate>*>(SSL_get_app_data(session));
  if (auto* own = X509_STORE_CTX_get0_cert(store)) *stored = read_certificate(own);
  return 1;
}

}  // namespace

Result<Certificate> certificate_in(const std::string& pem) {
  const std::unique_ptr<BIO, int (*)(BIO*)> text(
      BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  const X509Owner certificate(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
  ERR_clear_error();
  if (!certificate) return Error(ErrorCode::invalid, "no certificate found");
  return read_certificate(certificate.get());
}

Result<Certificate> served_certificate(const plan::Address& client, base::nanoseconds timeout) {
  Socket socket(timeout);
  TRY(socket.connect(client));
  const auto info = socket.read_line();
  if (info.find("\"tls_required\":true") == std::string::npos &&
      info.find("\"tls_available\":true") == std::string::npos)
    return Error(ErrorCode::refused, client.text() + ": TLS is not enabled for clients");
  const ContextOwner context(SSL_CTX_new(TLS_client_method()));
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, keep_certificate);
  const SessionOwner session(SSL_new(context.get()));
  std::optional<Certificate> certificate;
  SSL_set_app_data(session.get(), &certificate);
  socket.handshake(session.get());
  ERR_clear_error();
  if (!certificate) return Error(ErrorCode::io, client.text() + ": no certificate received");
  return *certificate;
}

}  // namespace monitor
