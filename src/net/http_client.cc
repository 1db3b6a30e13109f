// SPDX-License-Identifier: Apache-2.0
#include "net/http_client.h"

#include "base/base64.h"
#include "base/environment.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <fstream>
#include <functional>
#include <string_view>

#include <arpa/inet.h>
#include <fmt/core.h>
#include <httplib.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>

namespace net {

namespace {

using Steady = std::chrono::steady_clock;

constexpr std::size_t kChunkBytes = 1024 * 1024;  // chunk size of file uploads
// cpp-httplib reads headers byte by byte, so they get a lower limit than the body.
constexpr std::size_t kMaxHeaderBytes = 64 * 1024;

// The limits of one request.
struct Limits {
  base::nanoseconds silence;   // max time without data from the server
  base::nanoseconds duration;  // max time of the complete request
  std::size_t max_bytes;       // of the response, including headers
};

// A single request on a connected socket, over TLS if `tls` is set. Fails at the first limit.
class BoundedStream final : public httplib::Stream {
 public:
  BoundedStream(int socket, SSL* tls, const Limits& limits)
      : socket_(socket),
        tls_(tls),
        read_timeout_(limits.silence),
        deadline_(Steady::now() + limits.duration),
        bytes_left_(limits.max_bytes) {}

  bool is_too_large() const { return bytes_left_ == 0 || head_.size() > kMaxHeaderBytes; }

  // The first bytes of the response, at least its headers.
  const std::string& head() const { return head_; }

  bool is_readable() const override {
    return (tls_ && ::SSL_pending(tls_) > 0) || is_ready(POLLIN);
  }

  bool is_writable() const override { return is_ready(POLLOUT); }

  ssize_t read(char* to, std::size_t size) override {
    if (unread_.empty()) {
      if (is_too_large() || !is_readable()) return -1;
      const ssize_t received =
          tls_ ? ::SSL_read(tls_, buffer_.data(), static_cast<int>(buffer_.size()))
               : ::recv(socket_, buffer_.data(), buffer_.size(), 0);
      if (received <= 0) return received;
      unread_ = {buffer_.data(), static_cast<std::size_t>(received)};
      if (head_.find("\r\n\r\n") == std::string::npos) head_ += unread_;
      bytes_left_ -= std::min(bytes_left_, unread_.size());
    }
    const std::size_t copied = unread_.copy(to, size);
    unread_.remove_prefix(copied);
    return static_cast<ssize_t>(copied);
  }

  ssize_t write(const char* bytes, std::size_t size) override {
    if (!is_writable()) return -1;
    return tls_ ? ::SSL_write(tls_, bytes, static_cast<int>(size))
                : ::send(socket_, bytes, size, MSG_NOSIGNAL);
  }

  // Only servers use these.
  void get_remote_ip_and_port(std::string&, int&) const override {}

  void get_local_ip_and_port(std::string&, int&) const override {}

  int socket() const override { return socket_; }

 private:
  bool is_ready(short event) const {
    const auto left = std::min<base::nanoseconds>(read_timeout_, deadline_ - Steady::now());
    if (left <= base::nanoseconds(0)) return false;
    pollfd entry{socket_, event, 0};
    const auto millis = std::chrono::ceil<base::milliseconds>(left).count();
    int ready = 0;
    do {
      ready = ::poll(&entry, 1, static_cast<int>(millis));
    } while (ready < 0 && errno == EINTR);
    return ready == 1;
  }

  const int socket_;
  SSL* const tls_;
  const base::nanoseconds read_timeout_;
  const Steady::time_point deadline_;
  std::size_t bytes_left_;
  std::array<char, 16 * 1024> buffer_{};
  std::string_view unread_;
  std::string head_;
};

HttpResponse::Failure failure_of(httplib::Error error) {
  switch (error) {
    case httplib::Error::Connection:
      return HttpResponse::Failure::refused;
    case httplib::Error::ConnectionTimeout:
      return HttpResponse::Failure::unreachable;
    case httplib::Error::Read:
    case httplib::Error::Write:
      return HttpResponse::Failure::lost;
    default:
      return HttpResponse::Failure::other;
  }
}

}  // namespace

class HttpClient::Bounded final : public httplib::ClientImpl {
 public:
  Bounded(const std::string& host, int port, std::size_t max_bytes)
      : ClientImpl(host, port), max_bytes_(max_bytes) {}

  HttpResponse request(const HttpRequest& request) {
    read_timeout_ = request.timeout;
    auto result = send(request);
    if (result) return {.status = result->status, .body = std::move(result->body)};
    return {
        .failure = is_too_large_ ? HttpResponse::Failure::too_large : failure_of(result.error()),
        .body = httplib::to_string(result.error())};
  }

 private:
  httplib::Result send(const HttpRequest& request) {
    is_too_large_ = false;
    if (!request.file.empty()) return send_file(request);
    if (request.method == "GET") return Get(request.path);
    if (request.method == "PUT") return Put(request.path, request.body, request.type);
    if (request.method == "DELETE") return Delete(request.path);
    return Post(request.path, request.body, request.type);
  }

  httplib::Result send_file(const HttpRequest& request) {
    std::ifstream file(request.file, std::ios::binary);
    std::error_code failed;
    const auto size = std::filesystem::file_size(request.file, failed);
    return Post(
        request.path,
        failed ? 0 : size,
        [&](std::size_t at, std::size_t left, httplib::DataSink& sink) {
          std::string chunk(std::min(left, kChunkBytes), '\0');
          file.seekg(static_cast<std::streamoff>(at));
          if (!file.read(chunk.data(), static_cast<std::streamsize>(chunk.size()))) return false;
          return sink.write(chunk.data(), chunk.size());
        },
        request.type);
  }

  bool process_socket(const Socket& socket,
                      std::function<bool(httplib::Stream& stream)> callback) override {
    BoundedStream stream(
        socket.sock,
        nullptr,
        {read_timeout_, HttpClient::kMaxTimeoutFactor * read_timeout_, max_bytes_});
    const bool done = callback(stream);
    is_too_large_ = !done && stream.is_too_large();
    return done;
  }

  const std::size_t max_bytes_;
  base::nanoseconds read_timeout_{};
  bool is_too_large_ = false;  // refers to the last response
};

HttpClient::HttpClient(const Server& server) {
  constexpr int kAnyPort = 80;  // placeholder; sockets have no port
  const bool is_socket = !server.socket.empty();
  client_ = std::make_unique<Bounded>(is_socket ? server.socket.string() : server.host,
                                      is_socket ? kAnyPort : server.port,
                                      server.max_response_bytes);
  // A small compressed response may expand to a large one.
  client_->set_decompress(false);
  httplib::Headers headers{{"Accept-Encoding", "identity"}};
  if (is_socket) {
    client_->set_address_family(AF_UNIX);
    // By default cpp-httplib sends the socket path as Host, which Go's server rejects.
    headers.emplace("Host", "localhost");
  }
  client_->set_default_headers(std::move(headers));
  client_->set_connection_timeout(
      std::chrono::ceil<std::chrono::seconds>(server.connect_timeout).count());
  client_->set_keep_alive(true);
  client_->set_tcp_nodelay(true);
}

HttpClient::~HttpClient() = default;

HttpResponse HttpClient::request(const HttpRequest& request) {
  return client_->request(request);
}

namespace {

constexpr std::string_view kHttps = "https://";
constexpr std::chrono::seconds kConnectTimeout(10);
constexpr Limits kDownloadLimits{
    .silence = std::chrono::seconds(30), .duration = std::chrono::minutes(15), .max_bytes = 0};

struct Url {
  std::string origin;       // "https://example.com:8443"
  std::string credentials;  // "ann:secret"
  std::string host;         // "example.com", "::1"
  int port = 0;             // 0: the default
  std::string path;         // "/a/b?c"; at least "/"

  bool is_tls() const { return origin.starts_with(kHttps); }

  // Returns whether it is an address that download() can use.
  bool is_valid() const {
    return (is_tls() || origin.starts_with("http://")) && !host.empty() && port >= 0 &&
           port <= 65535 && credentials.empty();
  }
};

Url split_url(const std::string& text) {
  const auto scheme = text.find("://");
  const auto start = scheme == std::string::npos ? 0 : scheme + 3;
  const auto end = std::min(text.find('/', start), text.size());
  Url url{.origin = text.substr(0, end),
          .credentials = {},
          .host = text.substr(start, end - start),
          .port = 0,
          .path = end < text.size() ? text.substr(end) : "/"};
  if (const auto at = url.host.rfind('@'); at != std::string::npos) {
    url.credentials = url.host.substr(0, at);
    url.host.erase(0, at + 1);
  }
  const auto colon = url.host.rfind(':');
  if (colon != std::string::npos && url.host.back() != ']') {
    const auto port = base::parse_int(url.host.substr(colon + 1));
    url.port = port && *port > 0 && *port <= 65535 ? static_cast<int>(*port) : -1;
    url.host.erase(colon);
  }
  if (url.host.starts_with('[') && url.host.ends_with(']'))
    url.host = url.host.substr(1, url.host.size() - 2);
  return url;
}

std::string reason_of(httplib::Error error) {
  switch (error) {
    case httplib::Error::Connection:
      return "no connection";
    case httplib::Error::ConnectionTimeout:
      return "no connection in time";
    case httplib::Error::Read:
      return "the connection broke, or the server did not respond in time";
    case httplib::Error::SSLServerVerification:
      return "its SSL certificate is not trusted by the system or $SSL_CERT_FILE";
    default:
      return httplib::to_string(error);
  }
}

// Decodes %40 and the like in the credentials of a proxy.
std::string decode_percent(std::string_view text) {
  std::string decoded;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto digits = text.substr(i, 3);
    if (digits.size() == 3 && digits[0] == '%' && std::isxdigit(digits[1]) != 0 &&
        std::isxdigit(digits[2]) != 0) {
      decoded += static_cast<char>(std::stoi(std::string(digits.substr(1)), nullptr, 16));
      i += 2;
    } else {
      decoded += text[i];
    }
  }
  return decoded;
}

// Returns the first of these environment variables that is set.
std::string first_variable(std::initializer_list<const char*> names) {
  for (const auto* name : names) {
    if (auto value = base::environment_variable(name); !value.empty()) return value;
  }
  return {};
}

// Returns whether an IPv4 address is in a network like "10.0.0.0/8".
bool is_in_network(const std::string& host, std::string_view network) {
  const auto slash = network.find('/');
  if (slash == std::string_view::npos) return false;
  const auto bits = base::parse_int(network.substr(slash + 1));
  in_addr address{};
  in_addr first{};
  if (!bits || *bits < 1 || *bits > 32 || ::inet_pton(AF_INET, host.c_str(), &address) != 1 ||
      ::inet_pton(AF_INET, std::string(network.substr(0, slash)).c_str(), &first) != 1)
    return false;
  return ((ntohl(address.s_addr) ^ ntohl(first.s_addr)) >> (32 - *bits)) == 0;
}

// Returns whether $no_proxy contains the host, one of its domains or its network:
// "localhost,.example.com,10.0.0.0/8".
bool needs_no_proxy(const std::string& host) {
  auto entries = first_variable({"no_proxy", "NO_PROXY"});
  std::replace(entries.begin(), entries.end(), ' ', ',');
  const auto name = base::lower(host);
  for (const auto& entry : base::split(entries, ',')) {
    auto domain = base::lower(entry);
    if (domain == "*" || is_in_network(name, domain)) return true;
    if (domain.starts_with('.')) domain.erase(0, 1);
    if (!domain.empty() && (name == domain || name.ends_with("." + domain))) return true;
  }
  return false;
}

// Returns the URL of the proxy for a server; empty if there is none. $HTTP_PROXY is not used,
// because clients can set it in CGI programs.
//
// Source: curl(1), "ENVIRONMENT".
std::string proxy_for(const Url& url) {
  if (needs_no_proxy(url.host)) return {};
  return url.is_tls() ? first_variable({"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"})
                      : first_variable({"http_proxy", "all_proxy", "ALL_PROXY"});
}

// Blocks SIGPIPE, which OpenSSL causes by writing to a connection that the server has closed.
class BlockedPipeSignal {
 public:
  BlockedPipeSignal() {
    sigemptyset(&signal_);
    sigaddset(&signal_, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &signal_, &previous_);
  }

  ~BlockedPipeSignal() {
    const timespec now{};
    while (::sigtimedwait(&signal_, nullptr, &now) < 0 && errno == EINTR) {
    }
    ::pthread_sigmask(SIG_SETMASK, &previous_, nullptr);
  }

  BlockedPipeSignal(const BlockedPipeSignal&) = delete;
  BlockedPipeSignal& operator=(const BlockedPipeSignal&) = delete;

 private:
  sigset_t signal_{};
  sigset_t previous_{};
};

// Requests one URL; Base is httplib::SSLClient or httplib::ClientImpl. Replaces two parts of
// cpp-httplib 0.11:
// - Its CONNECT deadlocks if the proxy closes the connection, and sends the proxy's password to the
//   server, too.
// - It decodes the values of headers, which breaks redirections to signed URLs.
template <class Base>
class DownloadClient final : public Base {
 public:
  DownloadClient(const Url& url, std::size_t max_bytes)
      : Base(url.host, url.port != 0 ? url.port : (url.is_tls() ? 443 : 80)),
        is_tls_(url.is_tls()),
        limits_(kDownloadLimits) {
    limits_.max_bytes = max_bytes;
    this->set_connection_timeout(kConnectTimeout);
    this->set_read_timeout(limits_.silence);  // for parts of a TLS record
    this->set_url_encode(false);
    this->set_decompress(false);
    this->set_default_headers({{"Accept-Encoding", "identity"}});
    if (const auto proxy = proxy_for(url); !proxy.empty()) use_proxy(split_url(proxy));
  }

  // Sets `redirect` to the URL of a redirection, as the server wrote it.
  HttpResponse get(const Url& url, const httplib::Progress& progress, std::string& redirect) {
    auto result = this->Get(url.path, progress);
    if (is_too_large_)
      return {.failure = HttpResponse::Failure::too_large, .body = "the response is too large"};
    if (!result) {
      return {.failure = failure_of(result.error()),
              .body = refusal_.empty() ? reason_of(result.error()) : refusal_};
    }
    if (result->status / 100 == 3) redirect = location_;
    return {.status = result->status, .body = std::move(result->body)};
  }

 private:
  using Socket = typename Base::Socket;

  void use_proxy(const Url& proxy) {
    constexpr int kProxyPort = 1080;  // curl's default
    this->set_proxy(proxy.host, proxy.port > 0 ? proxy.port : kProxyPort);
    if (proxy.credentials.empty()) return;
    authorization_ = "Basic " + base::to_base64(decode_percent(proxy.credentials));
    if (!is_tls_) {
      this->set_default_headers(
          {{"Accept-Encoding", "identity"}, {"Proxy-Authorization", authorization_}});
    }
  }

  bool create_and_connect_socket(Socket& socket, httplib::Error& error) override {
    // SSLClient connects in the same way.
    // NOLINTNEXTLINE(bugprone-parent-virtual-call)
    if (!httplib::ClientImpl::create_and_connect_socket(socket, error)) {
      if (!this->proxy_host_.empty()) {
        refusal_ =
            fmt::format("no connection to the proxy {}:{}", this->proxy_host_, this->proxy_port_);
      }
      return false;
    }
    if (!is_tls_ || this->proxy_host_.empty()) return true;
    const bool connected = open_tunnel(socket.sock);
    this->proxy_host_.clear();  // the rest is as without a proxy
    if (connected) return true;
    error = httplib::Error::Connection;
    this->shutdown_socket(socket);
    this->close_socket(socket);
    return false;
  }

  // Asks the proxy for a connection to the server.
  bool open_tunnel(int socket) {
    BoundedStream stream(
        socket, nullptr, {limits_.silence, limits_.silence, /*max_bytes=*/64 * 1024});
    auto request = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n", this->host_and_port_);
    if (!authorization_.empty()) request += "Proxy-Authorization: " + authorization_ + "\r\n";
    request += "\r\n";
    std::string answer;
    char next = 0;
    if (stream.write(request.data(), request.size()) == static_cast<ssize_t>(request.size())) {
      while (!answer.ends_with("\r\n\r\n") && stream.read(&next, 1) == 1)
        answer += next;
    }
    const auto status = answer.substr(0, answer.find("\r\n"));  // "HTTP/1.1 200 OK"
    if (answer.ends_with("\r\n\r\n") && status.starts_with("HTTP/1.") &&
        status.find(" 2") == std::string_view("HTTP/1.1").size())
      return true;
    refusal_ =
        fmt::format("the proxy {}:{} {}",
                    this->proxy_host_,
                    this->proxy_port_,
                    answer.empty() ? "does not respond" : "responded with " + base::quoted(status));
    return false;
  }

  bool process_socket(const Socket& socket,
                      std::function<bool(httplib::Stream& stream)> callback) override {
    BoundedStream stream(socket.sock, socket.ssl, limits_);
    const bool done = callback(stream);
    is_too_large_ = !done && stream.is_too_large();
    location_.clear();
    for (const auto& line : base::split(stream.head(), '\n')) {
      if (line == "\r") break;
      const auto colon = std::min(line.find(':'), line.size());
      if (base::equals_ignoring_case(line.substr(0, colon), "Location"))
        location_ = base::trim(std::string_view(line).substr(colon + 1));
    }
    return done;
  }

  const bool is_tls_;
  Limits limits_;
  std::string authorization_;  // for the proxy
  std::string refusal_;        // what the proxy did wrong
  std::string location_;
  bool is_too_large_ = false;
};

HttpResponse get(const std::string& address, const HttpDownload& options, std::string& redirect) {
  const auto url = split_url(address);
  if (!url.is_valid())
    return {.failure = HttpResponse::Failure::other, .body = "not a valid http or https URL"};
  const auto progress = [&](std::uint64_t received, std::uint64_t total) {
    return !options.progress || options.progress(received, total);
  };
  auto response =
      url.is_tls()
          ? DownloadClient<httplib::SSLClient>(url, options.max_bytes).get(url, progress, redirect)
          : DownloadClient<httplib::ClientImpl>(url, options.max_bytes)
                .get(url, progress, redirect);
  if (redirect.starts_with('/')) redirect.insert(0, url.origin);
  return response;
}

}  // namespace

HttpResponse download(const HttpDownload& options) {
  constexpr int kMaxRedirects = 10;
  const BlockedPipeSignal no_signal;
  auto url = options.url;
  for (int i = 0; i <= kMaxRedirects; ++i) {
    std::string redirect;
    auto response = get(url, options, redirect);
    if (redirect.empty()) return response;
    if (url.starts_with(kHttps) && !redirect.starts_with(kHttps)) {
      return {.failure = HttpResponse::Failure::other,
              .body = "redirected to " + split_url(redirect).origin + ", which is not encrypted"};
    }
    url = std::move(redirect);
  }
  return {.failure = HttpResponse::Failure::other, .body = "too many redirects"};
}

}  // namespace net
