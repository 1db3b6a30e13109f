// SPDX-License-Identifier: Apache-2.0
#include "web/http_server.h"

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <httplib.h>
#include <netdb.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

namespace web {

namespace {

using namespace std::chrono_literals;
using SteadyClock = std::chrono::steady_clock;
using TlsContext = std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)>;

constexpr std::size_t kMaxRequestBytes = 32 * 1024;  // browsers send all cookies of localhost
constexpr auto kRequestTimeout = 5s;                 // includes the TLS handshake
constexpr auto kWriteTimeout = 30s;                  // for a body, or one piece of a stream
constexpr auto kGraceAtStop = 250ms;
constexpr int kStopCheckMillis = 50;
constexpr int kNiceness = 5;
constexpr auto kNever = base::Time::max();

std::string peer_of(int socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  auto* generic = reinterpret_cast<sockaddr*>(&address);
  std::array<char, NI_MAXHOST> host{};
  if (::getpeername(socket, generic, &size) == 0)
    ::getnameinfo(generic, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
  return host.data();
}

// One connection, with or without TLS. Only write() blocks, and not beyond its deadline.
class Connection final : public httplib::Stream {
 public:
  Connection(int socket,
             SSL_CTX* tls,
             std::size_t max_body_bytes,
             const std::atomic<base::Time>& stopped)
      : socket_(socket),
        max_body_bytes_(max_body_bytes),
        stopped_(stopped),
        bio_(BIO_new_socket(socket, BIO_NOCLOSE), BIO_free_all) {
    if (tls != nullptr) bio_.reset(BIO_push(BIO_new_ssl(tls, 0), bio_.release()));
  }

  // Reads the available request bytes. Returns whether more are expected.
  bool receive() {
    std::array<char, 4096> piece{};
    while (!has_request() && (head_bytes_ > 0 || request_.size() < kMaxRequestBytes)) {
      ERR_clear_error();  // clear errors from other connections on this thread
      const int count = BIO_read(bio_.get(), piece.data(), static_cast<int>(piece.size()));
      if (count <= 0) return BIO_should_retry(bio_.get());
      request_.append(piece.data(), static_cast<std::size_t>(count));
      if (head_bytes_ == 0) read_head();
    }
    return false;
  }

  bool has_request() const {
    return head_bytes_ > 0 && request_.size() >= head_bytes_ + body_bytes_;
  }

  std::string body() const { return request_.substr(head_bytes_, body_bytes_); }

  bool is_late() const { return SteadyClock::now() > request_deadline_; }

  // Returns the poll event to wait for before retrying the last read or write.
  pollfd awaited() const {
    return {*socket_, static_cast<short>(BIO_should_write(bio_.get()) ? POLLOUT : POLLIN), 0};
  }

  ssize_t read(char* data, std::size_t size) override {
    const auto count = request_.copy(data, size, bytes_read_);
    bytes_read_ += count;
    return static_cast<ssize_t>(count);
  }

  ssize_t write(const char* data, std::size_t size) override {
    const auto deadline = SteadyClock::now() + kWriteTimeout;
    for (std::size_t written = 0; written < size;) {
      ERR_clear_error();
      const int count = BIO_write(bio_.get(), data + written, static_cast<int>(size - written));
      if (count > 0) written += static_cast<std::size_t>(count);
      if (count <= 0 && !wait(deadline)) return -1;
    }
    return static_cast<ssize_t>(size);
  }

  bool is_readable() const override { return true; }

  bool wait_readable() const override { return true; }

  bool wait_writable() const override { return true; }

  time_t duration() const override { return 0; }

  void get_remote_ip_and_port(std::string&, int&) const override {}

  void get_local_ip_and_port(std::string&, int&) const override {}

  int socket() const override { return *socket_; }

  const std::string& peer() const { return peer_; }

 private:
  void read_head() {
    constexpr std::string_view kEnd = "\r\n\r\n";
    const auto end = request_.find(kEnd);
    if (end == std::string::npos) return;
    head_bytes_ = end + kEnd.size();
    constexpr std::string_view kLength = "content-length:";
    for (const auto& line : base::split(base::lower(request_.substr(0, end)), '\n')) {
      if (!line.starts_with(kLength)) continue;
      const auto length =
          base::parse_int(base::trim(std::string_view(line).substr(kLength.size())));
      if (length && *length > 0 && std::cmp_less_equal(*length, max_body_bytes_))
        body_bytes_ = static_cast<std::size_t>(*length);
    }
  }

  // Waits until the last read or write can be retried. Returns false on error or timeout.
  bool wait(base::Time deadline) const {
    if (!BIO_should_retry(bio_.get())) return false;
    auto ready = awaited();
    for (;;) {
      const auto now = SteadyClock::now();
      if (now > deadline || now - kGraceAtStop > stopped_.load()) return false;
      if (::poll(&ready, 1, kStopCheckMillis) > 0) return true;
    }
  }

  base::Descriptor socket_;
  const std::size_t max_body_bytes_;
  const std::atomic<base::Time>& stopped_;
  std::unique_ptr<BIO, decltype(&BIO_free_all)> bio_;
  base::Time request_deadline_ = SteadyClock::now() + kRequestTimeout;
  std::string peer_ = peer_of(*socket_);
  std::string request_;
  std::size_t head_bytes_ = 0;  // 0 until the headers are complete
  std::size_t body_bytes_ = 0;
  std::size_t bytes_read_ = 0;
};

using Connections = std::vector<std::shared_ptr<Connection>>;  // oldest first

// Closes the oldest connection of the host that has the most.
void evict_connection(Connections& connections) {
  std::map<std::string, int> counts;
  for (const auto& connection : connections)
    ++counts[connection->peer()];
  connections.erase(std::ranges::max_element(
      connections, {}, [&](const auto& connection) { return counts[connection->peer()]; }));
}

base::Result<TlsContext> tls_context(const HttpServer::Settings& settings) {
  if (settings.certificate.empty()) return TlsContext(nullptr, SSL_CTX_free);
  const auto failure = [](const std::string& file, std::string_view expected) {
    const auto code = ERR_peek_error();
    const char* reason = ERR_reason_error_string(code);
    ERR_clear_error();
    const auto cause = ERR_SYSTEM_ERROR(code) ? base::reason_of(ERR_GET_REASON(code))
                       : reason != nullptr    ? reason
                                              : "invalid";
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("{}: {}; expected {}", file, cause, expected));
  };

  ERR_clear_error();
  TlsContext context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_default_passwd_cb(context.get(),
                                [](char*, int, int, void*) { return 0; });  // no prompt
  if (SSL_CTX_use_certificate_chain_file(context.get(), settings.certificate.c_str()) != 1)
    return failure(settings.certificate, "a certificate in PEM format");
  if (SSL_CTX_use_PrivateKey_file(context.get(), settings.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context.get()) != 1)
    return failure(settings.key, "the unencrypted private key for " + settings.certificate);
  return context;
}

void respond(const HttpServer::Handler& handler,
             const httplib::Request& from,
             httplib::Response& to) {
  HttpRequest request{.method = from.method,
                      .path = from.path,
                      .parameters = {from.params.begin(), from.params.end()},
                      .peer = from.remote_addr,
                      .body = from.body};
  for (const auto& [name, value] : from.headers)
    request.headers.emplace(base::lower(name), value);

  auto response = handler(request);
  to.status = response.status;
  for (const auto& [name, value] : response.headers)
    to.set_header(name, value);
  if (!response.stream) return to.set_content(std::move(response.body), response.type);

  to.set_chunked_content_provider(
      response.type, [next = std::move(response.stream)](std::size_t, httplib::DataSink& sink) {
        while (const auto piece = next()) {
          if (!sink.write(piece->data(), piece->size())) return false;
        }
        sink.done();
        return true;
      });
}

std::string value_or_empty(const std::map<std::string, std::string>& values,
                           const std::string& name) {
  const auto at = values.find(name);
  return at == values.end() ? "" : at->second;
}

}  // namespace

class HttpServer::Listener final : private httplib::Server {
 public:
  Listener(TlsContext tls, std::size_t max_body_bytes, HttpServer::Handler handler)
      : tls_(std::move(tls)), max_body_bytes_(max_body_bytes) {
    // The default is SO_REUSEPORT, with which a second natsctl would get half of the requests.
    set_socket_options([](int socket) {
      const int on = 1;
      ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    });
    set_pre_routing_handler([handler = std::move(handler)](const auto& request, auto& response) {
      respond(handler, request, response);
      return HandlerResponse::Handled;
    });
  }

  ~Listener() override { stopped_ = SteadyClock::now(); }

  base::Result<void> listen_on(const plan::Address& address, bool is_urgent) {
    errno = 0;
    port_ = address.port == 0                          ? bind_to_any_port(address.host)
            : bind_to_port(address.host, address.port) ? address.port
                                                       : -1;
    if (port_ < 0) {
      const bool is_of_socket = errno == EADDRINUSE || errno == EADDRNOTAVAIL || errno == EACCES;
      return base::Error(base::ErrorCode::io,
                         fmt::format("cannot listen on {}: {}; choose another address",
                                     address.port == 0 ? address.host : address.text(),
                                     is_of_socket ? base::reason_of(errno) : "unknown host"));
    }

    socket_.reset(svr_sock_);
    ::fcntl(*socket_, F_SETFL, O_NONBLOCK);
    ::listen(*socket_, SOMAXCONN);  // cpp-httplib's backlog is 5
    thread_ = std::jthread([this, is_urgent] {
      // On Linux, setpriority() affects only this thread and the threads it starts.
      const auto thread = static_cast<id_t>(::gettid());
      if (!is_urgent)
        ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + kNiceness);
      receive_requests();
    });
    return {};
  }

  int port() const { return port_; }

 private:
  void receive_requests() {
    httplib::ThreadPool workers(kMaxConnections, kMaxConnections, kMaxWaiting);
    Connections waiting;
    while (stopped_.load() == kNever) {
      std::vector<pollfd> events;
      for (const auto& connection : waiting)
        events.push_back(connection->awaited());
      events.push_back({*socket_, POLLIN, 0});
      ::poll(events.data(), events.size(), kStopCheckMillis);

      for (std::size_t i = 0; i < waiting.size(); ++i) {
        auto& connection = waiting[i];
        const bool expects_more = events[i].revents == 0 || connection->receive();
        if (expects_more && !connection->is_late()) continue;
        if (connection->has_request()) workers.enqueue([this, connection] { serve(*connection); });
        connection = nullptr;
      }
      std::erase(waiting, nullptr);

      const int socket = ::accept4(*socket_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (socket >= 0)
        waiting.push_back(
            std::make_shared<Connection>(socket, tls_.get(), max_body_bytes_, stopped_));
      if (waiting.size() > kMaxWaiting) evict_connection(waiting);
    }
    workers.shutdown();
  }

  void serve(Connection& connection) {
    bool is_closed = false;
    const auto prepare = [&](httplib::Request& request) {
      request.ranges.clear();
      request.body = connection.body();
    };
    process_request(connection, connection.peer(), 0, "", 0, true, is_closed, prepare);
  }

  TlsContext tls_;
  const std::size_t max_body_bytes_;
  base::Descriptor socket_;
  int port_ = 0;
  std::atomic<base::Time> stopped_ = kNever;
  std::jthread thread_;
};

std::string HttpRequest::parameter(const std::string& name) const {
  return value_or_empty(parameters, name);
}

std::string HttpRequest::header(const std::string& name) const {
  return value_or_empty(headers, name);
}

base::Result<std::unique_ptr<HttpServer>> HttpServer::start(const Settings& settings,
                                                            Handler handler) {
  auto listener = std::make_unique<Listener>(
      TRY(tls_context(settings)), settings.max_body_bytes, std::move(handler));
  TRY(listener->listen_on(settings.address, settings.is_urgent));
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(listener)));
}

HttpServer::HttpServer(std::unique_ptr<Listener> listener) : listener_(std::move(listener)) {}

HttpServer::~HttpServer() = default;

int HttpServer::port() const {
  return listener_->port();
}

}  // namespace web
