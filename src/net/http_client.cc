// SPDX-License-Identifier: Apache-2.0
#include "net/http_client.h"

#include "base/descriptor.h"
#include "base/injected.h"
#include "base/log.h"
#include "base/wait.h"
#include "net/blocked_pipe_signal.h"
#include "net/credential_files.h"
#include "net/dialer.h"
#include "net/network.h"
#include "net/server_name.h"
#include "net/socket.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <fstream>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <fmt/core.h>
#include <httplib.h>
#include <sys/socket.h>

namespace net {

namespace {

using Failure = HttpResponse::Failure;

constexpr std::size_t kChunkBytes = 1024 * 1024;  // chunk size of file uploads
constexpr base::milliseconds kWatchInterval(25);

// Aborts a canceled or timed-out request by shutting down its socket. One thread checks all
// watchdogs, because polling 100 servers makes hundreds of requests.
class Watchdog {
 public:
  // Watches the request that this thread makes.
  explicit Watchdog(base::nanoseconds max_duration) : deadline_(deadline_in(max_duration)) {
    const std::lock_guard lock(registry().mutex);
    registry().watchdogs.insert(this);
  }

  ~Watchdog() {
    const std::lock_guard lock(registry().mutex);
    registry().watchdogs.erase(this);
  }

  Watchdog(const Watchdog&) = delete;
  Watchdog& operator=(const Watchdog&) = delete;

  // Keeps a duplicate, because cpp-httplib may close its descriptor at any time.
  void set_socket(int socket) {
    const std::lock_guard lock(registry().mutex);
    socket_.reset(::fcntl(socket, F_DUPFD_CLOEXEC, 0));
  }

  // Returns why the request was aborted, or Failure::none.
  Failure failure() const { return failure_; }

 private:
  struct Registry {
    std::mutex mutex;
    std::set<Watchdog*> watchdogs;
    std::jthread thread{[this](const std::stop_token& stop) {
      while (base::current_clock().wait(kWatchInterval, stop)) {
        const std::lock_guard lock(mutex);
        for (auto* watchdog : watchdogs)
          watchdog->check();
      }
    }};
  };

  static Registry& registry() {
    static Registry instance;
    return instance;
  }

  void check() {
    if (failure_ == Failure::none) failure_ = find_failure();
    if (failure_ == Failure::none || !socket_) return;
    // Without a reset, a server that is still sending would wait for minutes.
    const linger reset{.l_onoff = 1, .l_linger = 0};
    ::setsockopt(*socket_, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    ::shutdown(*socket_, SHUT_RDWR);
  }

  Failure find_failure() const {
    if (stop_.stop_requested()) return Failure::canceled;
    return base::current_clock().now() >= deadline_ ? Failure::lost : Failure::none;
  }

  const std::stop_token stop_ = base::wait_context().stop;
  const base::Time deadline_;
  std::atomic<Failure> failure_ = Failure::none;
  base::Descriptor socket_;  // protected by the mutex of the registry
};

Failure failure_of(httplib::Error error) {
  switch (error) {
    case httplib::Error::SSLLoadingCerts:
    case httplib::Error::SSLServerVerification:
    case httplib::Error::SSLServerHostnameVerification:
      return Failure::untrusted;
    case httplib::Error::Read:
    case httplib::Error::Write:
      return Failure::lost;
    default:
      return Failure::other;
  }
}

HttpResponse failure_response(Failure failure, httplib::Error error) {
  return {.failure = failure, .body = httplib::to_string(error)};
}

httplib::Result send_text(httplib::ClientImpl& client,
                          const HttpRequest& request,
                          const httplib::ContentReceiver& receive) {
  httplib::Request message;
  message.method = request.method;
  message.path = request.path;
  message.headers = {request.headers.begin(), request.headers.end()};
  message.body = request.body;
  if (!request.type.empty()) message.set_header("Content-Type", request.type);
  std::size_t received = 0;
  message.content_receiver =
      [&](const char* data, std::size_t size, std::size_t, std::size_t total) {
        received += size;
        if (request.on_progress) request.on_progress(received, total);
        return receive(data, size);
      };
  return client.send(message);
}

httplib::Result send_file(httplib::ClientImpl& client,
                          const HttpRequest& request,
                          const httplib::ContentReceiver& receive) {
  std::ifstream file(request.file, std::ios::binary);
  std::error_code error;
  const auto size = std::filesystem::file_size(request.file, error);
  const auto provide = [&](std::size_t at, std::size_t left, httplib::DataSink& sink) {
    base::wait_context().keep_alive();
    std::string chunk(std::min(left, kChunkBytes), '\0');
    file.seekg(static_cast<std::streamoff>(at));
    return file.read(chunk.data(), std::ssize(chunk)) && sink.write(chunk.data(), chunk.size());
  };
  const httplib::Headers headers(request.headers.begin(), request.headers.end());
  return client.Post(request.path, headers, error ? 0 : size, provide, request.type, receive);
}

HttpResponse send(httplib::ClientImpl& client, const HttpRequest& request, std::size_t max_bytes) {
  // A growing string would need up to three times the limit before it reaches it.
  constexpr std::size_t kPartBytes = 8 * 1024 * 1024;
  std::vector<std::string> parts(1);
  std::size_t received = 0;
  const auto receive = [&](const char* data, std::size_t size) {
    base::wait_context().keep_alive();
    received += size;
    if (parts.back().size() + size > kPartBytes) parts.emplace_back().reserve(kPartBytes);
    parts.back().append(data, size);
    return received <= max_bytes;
  };
  const auto result = (request.file.empty() ? send_text : send_file)(client, request, receive);
  if (received > max_bytes) {
    return {.failure = Failure::too_large,
            .body = "the response is larger than the limit of " + base::format_bytes(max_bytes)};
  }
  if (!result) return failure_response(failure_of(result.error()), result.error());

  auto body = std::move(parts.front());
  body.reserve(received);
  for (auto part = parts.begin() + 1; part != parts.end(); ++part)
    body += std::exchange(*part, {});
  return {.status = result->status,
          .body = std::move(body),
          .location = result->get_header_value("Location"),
          .retry_after = result->get_header_value("Retry-After")};
}

HttpResponse dial_failure_response(const base::Error& error) {
  const auto failure = error.code == base::ErrorCode::refused    ? Failure::refused
                       : error.code == base::ErrorCode::canceled ? Failure::canceled
                                                                 : Failure::unreachable;
  return {.failure = failure, .body = error.what};
}

// A client of cpp-httplib that does not open its sockets itself.
template <class Client>
class DialingClient final : public Client {
 public:
  // `next_socket` returns -1 on failure, and must outlive the client.
  DialingClient(const std::string& host, int port, const std::function<int()>& next_socket)
      : Client(host, port), next_socket_(next_socket) {}

 private:
  bool create_and_connect_socket(Client::Socket& socket, httplib::Error& error) override {
    socket.sock = next_socket_();
    if (!socket.is_open()) error = httplib::Error::Connection;
    return socket.is_open();
  }

  const std::function<int()>& next_socket_;
};

}  // namespace

HttpClient::HttpClient(Server server) : server_(std::move(server)) {
  create_client();
}

HttpClient::~HttpClient() = default;

void HttpClient::create_client() {
  if (const auto& tls = server_.tls) {
    const auto name = tls->tls_name.empty() ? server_name(address()) : tls->tls_name;
    client_ = std::make_unique<DialingClient<httplib::SSLClient>>(name, server_.port, next_socket_);
    client_->set_ca_cert_path(tls->ca.string());
    client_->enable_server_certificate_verification(!server_.trusts_any_certificate);
  } else {
    constexpr int kDefaultPort = 80;
    const auto host = server_.socket.empty() ? address() : plan::Address{"localhost", kDefaultPort};
    client_ = std::make_unique<DialingClient<httplib::ClientImpl>>(
        without_zone(host.host), host.port, next_socket_);
  }
  // Disable compression, because a small response could expand to a huge one.
  client_->set_default_headers({{"Accept-Encoding", "identity"}, {"User-Agent", "natsctl"}});
  client_->set_decompress(false);
  client_->set_keep_alive(true);
}

base::Result<base::Descriptor> HttpClient::connect() const {
  auto socket = TRY(server_.connect          ? server_.connect()
                    : server_.socket.empty() ? dial(address(), server_.connect_timeout)
                                             : connect_local(server_.socket));
  ::fcntl(*socket, F_SETFL, 0);  // cpp-httplib expects a blocking socket
  return socket;
}

HttpResponse HttpClient::attempt(const HttpRequest& request) {
  if (auto* network = base::Injected<Network>::get()) return network->request(address(), request);

  // Connect first, so that opening a tunnel does not count toward the request timeout.
  auto socket = client_->is_socket_open() != 0 ? base::Descriptor() : connect();
  if (!socket) return dial_failure_response(socket.error());

  const BlockedPipeSignal no_signal;
  Watchdog watchdog(request.max_duration.count() > 0 ? request.max_duration
                                                     : kMaxTimeoutFactor * request.timeout);
  if (client_->is_socket_open() != 0) watchdog.set_socket(client_->socket());
  next_socket_ = [&] {
    if (socket && !*socket) socket = connect();  // the server closed the keep-alive connection
    if (!socket) return -1;
    watchdog.set_socket(**socket);
    return socket->release();
  };

  client_->set_connection_timeout(request.timeout);  // limits the TLS handshake
  client_->set_read_timeout(request.timeout);
  client_->set_write_timeout(request.timeout);
  client_->set_path_encode(!request.is_path_encoded);
  auto response =
      send(*client_, request, std::max(server_.max_response_bytes, request.max_response_bytes));
  next_socket_ = nullptr;

  if (!socket) return dial_failure_response(socket.error());
  // A response without a Content-Length looks complete even if the watchdog truncated it.
  if (watchdog.failure() != Failure::none)
    return failure_response(watchdog.failure(), httplib::Error::Canceled);
  return response;
}

HttpResponse HttpClient::request(const HttpRequest& request) {
  if (!base::check_canceled()) return failure_response(Failure::canceled, httplib::Error::Canceled);
  const auto started = base::current_clock().now();
  auto response = attempt(request);
  if (server_.connect) return response;  // the remedies do not apply, and the path may be a secret

  const auto has_wrong_name = [&] {
    return response.failure == Failure::untrusted &&
           response.body == httplib::to_string(httplib::Error::SSLServerHostnameVerification);
  };
  if (has_wrong_name() && server_.tls->tls_name.empty() &&
      learn_server_name(address(), Handshake::first)) {
    create_client();
    response = attempt(request);
  }
  const auto tls_files = response.failure == Failure::untrusted
                             ? check_tls_files({.ca = server_.tls->ca})
                             : base::Result<void>();
  if (!tls_files) {
    response.body = tls_files.error().what;
  } else if (has_wrong_name()) {
    response.body = describe_wrong_name(address(), Handshake::first, *server_.tls);
  } else if (response.failure == Failure::untrusted) {
    response.body =
        "the certificate is not trusted; specify the CA that signed it with --tlsca FILE "
        "(`auth.ca` in a plan)";
  }

  // Log writes to a container engine or the Kubernetes API proxy at info level.
  const bool is_command = request.method != "GET" && !server_.socket.empty();
  base::log::write(
      is_command ? base::log::Level::info : base::log::Level::debug,
      fmt::format("http {} {} {}: {} after {}",
                  server_.socket.empty() ? address().text() : server_.socket.string(),
                  request.method,
                  request.path,
                  response.failure == Failure::none ? std::to_string(response.status) : "failed",
                  base::format_duration(base::current_clock().now() - started)));
  return response;
}

}  // namespace net
