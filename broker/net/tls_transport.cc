// SPDX-License-Identifier: Apache-2.0

// TLS transport, based on OpenSSL.
#include "broker/net/tls_peer.h"
#include "broker/net/transport.h"

#include <algorithm>
#include <vector>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace broker {

namespace {

constexpr std::size_t kRecordBytes = 17 * 1024;  // the longest TLS record with its header

// Source: Go net/http (conn.serve)
constexpr std::string_view kPlaintextHttpResponse =
    "HTTP/1.0 400 Bad Request\r\n\r\nClient sent an HTTP request to an HTTPS server.\n";

// Returns whether an OpenSSL error means that the peer sent plaintext. OpenSSL mistakes a NATS
// CONNECT for an HTTP proxy request.
bool is_clear_text(int reason) {
  return reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST ||
         reason == SSL_R_HTTPS_PROXY_REQUEST || reason == SSL_R_PACKET_LENGTH_TOO_LONG;
}

std::string verification_error(long verified) {
  switch (verified) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:  // a different CA with the same name
      return "x509: certificate signed by unknown authority";
    default:
      return X509_verify_cert_error_string(verified);
  }
}

// Go's text for an alert sent by the peer; null: unknown alert. Source: RFC 8446 6
const char* alert_text(int reason) {
  switch (reason - SSL_AD_REASON_OFFSET) {
    case SSL_AD_HANDSHAKE_FAILURE:
      return "handshake failure";
    case SSL_AD_BAD_CERTIFICATE:
      return "bad certificate";
    case SSL_AD_UNSUPPORTED_CERTIFICATE:
      return "unsupported certificate";
    case SSL_AD_CERTIFICATE_REVOKED:
      return "revoked certificate";
    case SSL_AD_CERTIFICATE_EXPIRED:
      return "expired certificate";
    case SSL_AD_CERTIFICATE_UNKNOWN:
      return "unknown certificate";
    case SSL_AD_UNKNOWN_CA:
      return "unknown certificate authority";
    case SSL_AD_PROTOCOL_VERSION:
      return "protocol version not supported";
    case SSL_AD_CERTIFICATE_REQUIRED:
      return "certificate required";
    default:
      return nullptr;
  }
}

// OpenSSL's error in Go's wording, which users search their logs for.
std::string handshake_error(SSL* ssl) {
  const unsigned long code = ERR_peek_last_error();
  const long verified = SSL_get_verify_result(ssl);
  std::string text = "handshake failed";
  if (is_clear_text(ERR_GET_REASON(code))) {
    text = "first record does not look like a TLS handshake";
  } else if (ERR_GET_REASON(code) == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
    text = "client didn't provide a certificate";
  } else if (verified != X509_V_OK) {
    text = "failed to verify certificate: " + verification_error(verified);
  } else if (const char* alert = alert_text(ERR_GET_REASON(code))) {
    ERR_clear_error();
    return std::string("remote error: tls: ") + alert;
  } else if (const char* reason = ERR_reason_error_string(code)) {
    text = reason;
  }
  ERR_clear_error();
  return "tls: " + text;
}

class TlsTransport final : public Transport, private TransportHandler {
 public:
  TlsTransport(EventLoop& loop,
               std::unique_ptr<Transport> below,
               TransportHandler& handler,
               const TlsStart& start,
               std::string_view initial_input)
      : loop_(loop),
        below_(std::move(below)),
        handler_(&handler),
        context_(start.context),
        is_https_(start.is_https),
        ssl_(static_cast<SSL*>(start.context->new_connection(start.dialed))),
        input_bio_(BIO_new(BIO_s_mem())),
        output_bio_(BIO_new(BIO_s_mem())),
        record_(kRecordBytes) {
    below_->set_handler(*this);
    SSL_set_bio(ssl_, input_bio_, output_bio_);
    BIO_write(input_bio_, initial_input.data(), static_cast<int>(initial_input.size()));
    run_later([this] { resume_decoding(); });
  }

  ~TlsTransport() override {
    close();
    SSL_free(ssl_);
  }

  void start_read() override {
    read_requested_ = true;
    if (!is_decoding_ && secured_) run_later([this] { resume_decoding(); });
  }

  // Bytes count as written when their whole record was written to the transport below; until then
  // the caller passes them again, and they are skipped.
  Written write(std::span<const iovec> pieces) override {
    if (!secured_) return {};
    if (!send_ciphertext()) return {0, IoError::failed};
    if (is_full()) return {};

    Written written{unreported_, IoError::none};
    std::size_t skip = std::exchange(unreported_, 0);
    for (const iovec& piece : pieces) {
      std::size_t done = std::min(skip, piece.iov_len);
      skip -= done;
      while (done < piece.iov_len) {
        const int taken = SSL_write(ssl_,
                                    static_cast<const char*>(piece.iov_base) + done,
                                    static_cast<int>(piece.iov_len - done));
        ERR_clear_error();
        if (taken <= 0 || !send_ciphertext()) return {written.bytes, IoError::failed};
        done += static_cast<std::size_t>(taken);
        if (is_full()) {
          unreported_ = static_cast<std::size_t>(taken);
          return written;
        }
        written.bytes += static_cast<std::size_t>(taken);
      }
    }
    return written;
  }

  void wait_writable() override {
    writable_requested_ = true;
    if (secured_) wait_below();
  }

  void set_handler(TransportHandler& handler) override { handler_ = &handler; }

  void close() override {
    if (handler_ == nullptr) return;
    handler_ = nullptr;
    *alive_ = false;
    if (secured_) {
      SSL_shutdown(ssl_);
      ERR_clear_error();
      send_ciphertext();
    }
    below_->close();
  }

 private:
  // Runs the task in a later iteration, unless this transport is destroyed first.
  void run_later(Task task) {
    loop_.post([alive = alive_, task = std::move(task)] {
      if (*alive) task();
    });
  }

  bool is_full() const { return sent_ < ciphertext_.size(); }

  // Returns false if the socket failed.
  bool send_ciphertext() {
    while (true) {
      if (!is_full()) {
        ciphertext_.resize(static_cast<std::size_t>(BIO_pending(output_bio_)));
        sent_ = 0;
        if (ciphertext_.empty()) return true;
        BIO_read(output_bio_, ciphertext_.data(), static_cast<int>(ciphertext_.size()));
      }
      const iovec piece{ciphertext_.data() + sent_, ciphertext_.size() - sent_};
      const Written written = below_->write({&piece, 1});
      if (written.error != IoError::none) return false;
      sent_ += written.bytes;
      if (is_full()) return true;
    }
  }

  void wait_below() {
    if (std::exchange(waiting_below_, true)) return;
    below_->wait_writable();
  }

  void read_below() {
    if (std::exchange(reading_below_, true)) return;
    below_->start_read();
  }

  void on_writable() override {
    waiting_below_ = false;
    if (!send_ciphertext()) return fail(IoError::failed);
    if (is_full()) return wait_below();
    if (secured_ && std::exchange(writable_requested_, false)) handler_->on_writable();
  }

  std::span<char> read_room() override { return record_; }

  void on_read(std::size_t bytes, IoError error) override {
    reading_below_ = false;
    BIO_write(input_bio_, record_.data(), static_cast<int>(bytes));
    below_error_ = error;
    resume_decoding();
  }

  // Processes received input: first the handshake, then reads for the handler.
  void resume_decoding() {
    if (is_decoding_ || handler_ == nullptr) return;
    const auto alive = alive_;
    is_decoding_ = true;
    if (!secured_ && !continue_handshake()) {
      if (*alive) is_decoding_ = false;
      return;
    }

    while (*alive && read_requested_) {
      const std::span<char> room = handler_->read_room();
      const int bytes_read = SSL_read(ssl_, room.data(), static_cast<int>(room.size()));
      if (bytes_read <= 0) break;
      read_requested_ = false;
      handler_->on_read(static_cast<std::size_t>(bytes_read), IoError::none);
    }

    if (!*alive) return;
    is_decoding_ = false;
    if (read_requested_) end_read();
  }

  // Called when the received input contains no further data.
  void end_read() {
    const bool closed = (SSL_get_shutdown(ssl_) & SSL_RECEIVED_SHUTDOWN) != 0;
    const int error = SSL_get_error(ssl_, -1);
    ERR_clear_error();
    if (!send_ciphertext()) return fail(IoError::failed);  // TLS protocol messages
    if (is_full()) wait_below();
    if (closed) return fail(IoError::end_of_stream);
    if (below_error_ != IoError::none) return fail(below_error_);
    if (error == SSL_ERROR_SSL) return fail(IoError::failed);
    read_below();
  }

  // Returns false if the handshake is incomplete or failed.
  bool continue_handshake() {
    const int done = SSL_do_handshake(ssl_);
    const int error = done == 1 ? SSL_ERROR_NONE : SSL_get_error(ssl_, done);
    const bool failed = error != SSL_ERROR_NONE && error != SSL_ERROR_WANT_READ;
    if (failed && is_https_ && ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_HTTP_REQUEST)
      return reject_plaintext_http();

    const std::string reason = failed ? handshake_error(ssl_) : std::string{};
    if (!send_ciphertext() || (!failed && done != 1 && below_error_ != IoError::none)) {
      return fail_handshake("EOF");
    }
    if (is_full()) wait_below();
    if (failed) return fail_handshake(reason);
    if (done != 1) {
      read_below();
      return false;
    }

    auto peer = read_tls_peer(ssl_, context_->settings());
    if (!peer) return fail_handshake(peer.error().what);
    secured_ = true;
    const auto alive = alive_;
    handler_->on_secured(*peer);
    if (*alive && std::exchange(writable_requested_, false)) handler_->on_writable();
    return *alive;
  }

  bool reject_plaintext_http() {
    ERR_clear_error();
    const iovec answer{const_cast<char*>(kPlaintextHttpResponse.data()),
                       kPlaintextHttpResponse.size()};
    below_->write({&answer, 1});
    return fail_handshake("client sent an HTTP request to an HTTPS server");
  }

  bool fail_handshake(const std::string& reason) {
    handler_->on_failure_reason(reason);
    fail(IoError::handshake_failed);
    return false;
  }

  void fail(IoError error) {
    read_requested_ = false;
    handler_->on_read(0, error);
  }

  EventLoop& loop_;
  std::unique_ptr<Transport> below_;
  TransportHandler* handler_;  // null once closed
  const std::shared_ptr<const TlsContext> context_;
  const bool is_https_;
  SSL* ssl_;
  BIO* input_bio_;  // both BIOs are owned by ssl_
  BIO* output_bio_;
  std::vector<char> record_;      // input of the transport below
  std::vector<char> ciphertext_;  // output for the transport below
  std::size_t sent_ = 0;          // bytes of ciphertext_ already written
  std::size_t unreported_ = 0;    // the handler's bytes contained in ciphertext_
  IoError below_error_ = IoError::none;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool secured_ = false;
  bool is_decoding_ = false;
  bool read_requested_ = false;
  bool writable_requested_ = false;
  bool waiting_below_ = false;
  bool reading_below_ = false;
};

}  // namespace

std::unique_ptr<Transport> tls_transport(EventLoop& loop,
                                         std::unique_ptr<Transport> below,
                                         TransportHandler& handler,
                                         const TlsStart& start,
                                         std::string_view initial_input) {
  return std::make_unique<TlsTransport>(loop, std::move(below), handler, start, initial_input);
}

}  // namespace broker
