// SPDX-License-Identifier: Apache-2.0
#include "net/download.h"

#include "base/base64.h"
#include "base/environment.h"
#include "base/log.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/wait.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/core.h>
#include <openssl/ssl.h>

namespace net {

namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using base::Error;
using base::ErrorCode;
using base::Result;
using boost::system::error_code;

constexpr std::string_view kHttps = "https://";
constexpr std::chrono::seconds kConnectTimeout(10);
constexpr std::chrono::seconds kMaxSilence(30);
constexpr std::chrono::minutes kMaxDuration(15);
constexpr std::uint32_t kMaxHeaderBytes = 64 * 1024;

struct Url {
  std::string origin;       // "https://example.com:8443"
  std::string credentials;  // "ann:secret"
  std::string host;         // "example.com", "::1"
  int port = 0;             // 0: the default
  std::string path;         // "/a/b?c"; at least "/"

  bool is_tls() const { return origin.starts_with(kHttps); }

  int server_port() const { return port != 0 ? port : (is_tls() ? 443 : 80); }

  // "example.com:443", "[::1]:443"
  std::string host_and_port() const {
    const bool is_ipv6 = host.find(':') != std::string::npos;
    return fmt::format("{}:{}", is_ipv6 ? "[" + host + "]" : host, server_port());
  }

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

// Decodes %40 and the like in the credentials of a proxy.
std::string decode_percent(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const auto escaped = base::url_escape_at(text);
    decoded += escaped.value_or(text.front());
    text.remove_prefix(escaped ? 3 : 1);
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

// Adds context to a failure, but leaves a cancellation as it is.
Result<void> explained(Result<void> result, const std::string& context) {
  if (result || result.error().code == ErrorCode::canceled) return result;
  return std::move(result).error().in(context);
}

std::string basic_login(std::string_view header, const std::string& credentials) {
  if (credentials.empty()) return {};
  return fmt::format("{}: Basic {}\r\n", header, base::to_base64(decode_percent(credentials)));
}

// Separates the credentials from a URL that may have them.
std::pair<Url, std::string> split_login(const std::string& text) {
  auto url = split_url(text);
  auto credentials = std::exchange(url.credentials, {});
  if (!credentials.empty())
    url.origin.erase(url.origin.find(credentials + "@"), credentials.size() + 1);
  return {std::move(url), std::move(credentials)};
}

struct HttpMessage {
  std::string method = "GET";
  std::string headers = {};  // each with its line end
  std::string body = {};
  base::nanoseconds max_duration = kMaxDuration;
};

// The request for one URL, on a connection of its own.
class Fetch {
 public:
  using Response = http::response<http::string_body>;

  Fetch(Url url, const DownloadRequest& request, HttpMessage message = {})
      : url_(std::move(url)), request_(request), message_(std::move(message)) {
    buffer_.reserve(kMaxHeaderBytes);
  }

  Result<Response> run() {
    const auto proxy = proxy_for(url_);
    if (proxy.empty()) {
      TRY(explained(connect(url_.host, url_.server_port()), "no connection"));
      return url_.is_tls() ? send_over_tls() : send(socket(), url_.path, "");
    }
    return send_through(split_url(proxy));
  }

 private:
  using Parser = http::response_parser<http::string_body>;
  using Handler = std::function<void(const error_code&, std::size_t)>;

  tcp::socket& socket() { return stream_.next_layer(); }

  // Starts an operation and waits for it. After an error, `io_` must not run again.
  Result<void> complete(base::nanoseconds timeout, const std::function<void(Handler)>& start) {
    constexpr base::milliseconds kMaxCancelDelay(50);
    TRY(base::check_canceled());
    base::wait_context().keep_alive();
    timeout = std::min(timeout, message_.max_duration);
    std::optional<error_code> outcome;
    start([&outcome](const error_code& error, std::size_t) { outcome = error; });
    io_.restart();
    const auto has_completed = [&] {
      io_.run_one_for(kMaxCancelDelay);
      return outcome.has_value();
    };
    if (!TRY(base::wait_until({"waiting for " + url_.host, timeout, {}}, has_completed)))
      return Error(ErrorCode::timeout, "no response within " + base::format_duration(timeout));
    if (*outcome == http::error::body_limit || *outcome == http::error::header_limit)
      return Error(ErrorCode::io, "the response is too large");
    if (*outcome) return Error(ErrorCode::io, outcome->message());
    return {};
  }

  Result<void> connect(const std::string& host, int port) {
    return complete(kConnectTimeout, [&](const Handler& done) {
      const auto on_resolved = [this, done](const error_code& error,
                                            const tcp::resolver::results_type& addresses) {
        if (error) return done(error, 0);
        asio::async_connect(
            socket(), addresses, [done](const error_code& result, const tcp::endpoint&) {
              done(result, 0);
            });
      };
      resolver_.async_resolve(host, std::to_string(port), on_resolved);
    });
  }

  Result<Response> send_through(const Url& proxy) {
    constexpr int kProxyPort = 1080;  // curl's default
    const int port = proxy.port > 0 ? proxy.port : kProxyPort;
    const auto name = fmt::format("the proxy {}:{}", proxy.host, port);
    TRY(explained(connect(proxy.host, port), "no connection to " + name));
    const auto login = basic_login("Proxy-Authorization", proxy.credentials);
    if (!url_.is_tls()) return send(socket(), url_.origin + url_.path, login);
    Parser parser;
    parser.skip(true);  // the tunnel begins after the headers
    const auto request =
        fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n{1}\r\n", url_.host_and_port(), login);
    TRY(explained(exchange(socket(), request, parser), name + " does not respond"));
    if (const auto status = parser.get().result_int(); status / 100 != 2)
      return Error(ErrorCode::refused, fmt::format("{} responded with status {}", name, status));
    return send_over_tls();
  }

  Result<Response> send_over_tls() {
    error_code ignored;  // without certificates, no server is trusted
    tls_.set_default_verify_paths(ignored);
    stream_.set_verify_mode(asio::ssl::verify_peer);
    auto* session = stream_.native_handle();
    if (::SSL_set1_host(session, url_.host.c_str()) != 1)
      return Error(ErrorCode::invalid, "not a valid host name");
    SSL_set_tlsext_host_name(session, url_.host.c_str());
    const auto secured = complete(kMaxSilence, [&](const Handler& done) {
      stream_.async_handshake(asio::ssl::stream_base::client,
                              [done](const error_code& error) { done(error, 0); });
    });
    if (::SSL_get_verify_result(session) != X509_V_OK) {
      return Error(ErrorCode::refused,
                   "its SSL certificate is not trusted by the system or $SSL_CERT_FILE");
    }
    TRY(explained(secured, "no TLS connection"));
    return send(stream_, url_.path, "");
  }

  template <class Stream>
  Result<Response> send(Stream& stream, const std::string& target, const std::string& headers) {
    Parser parser;
    const auto request = fmt::format(
        "{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: natsctl\r\nAccept: */*\r\n"
        "Accept-Encoding: identity\r\nConnection: close\r\n{}\r\n{}",
        message_.method,
        target,
        url_.origin.substr(url_.origin.find("://") + 3),
        headers + message_.headers,
        message_.body);
    TRY(exchange(stream, request, parser));
    return parser.release();
  }

  // Sends a request and reads its response into `parser`.
  template <class Stream>
  Result<void> exchange(Stream& stream, const std::string& request, Parser& parser) {
    parser.header_limit(kMaxHeaderBytes);
    parser.body_limit(request_.max_bytes);
    const auto write = [&](Handler done) {
      asio::async_write(stream, asio::buffer(request), std::move(done));
    };
    const auto read = [&](Handler done) {
      http::async_read_some(stream, buffer_, parser, std::move(done));
    };
    TRY(complete(kMaxSilence, write));
    while (!parser.is_done()) {
      if (base::real_clock().now() >= deadline_)
        return Error(ErrorCode::timeout,
                     "not complete after " + base::format_duration(message_.max_duration));
      TRY(complete(kMaxSilence, read));
      request_.on_progress(parser.get().body().size(), parser.content_length().value_or(0));
    }
    return {};
  }

  const Url url_;
  const DownloadRequest& request_;
  const HttpMessage message_;
  const base::Time deadline_ = base::real_clock().now() + message_.max_duration;
  asio::io_context io_;
  tcp::resolver resolver_{io_};
  asio::ssl::context tls_{asio::ssl::context::tls_client};
  asio::ssl::stream<tcp::socket> stream_{io_, tls_};
  boost::beast::flat_buffer buffer_{2 * kMaxHeaderBytes};
};

}  // namespace

Result<Download> download(const DownloadRequest& request) {
  constexpr int kMaxRedirects = 10;
  auto address = request.url;
  for (int i = 0; i <= kMaxRedirects; ++i) {
    const auto url = split_url(address);
    if (!url.is_valid()) return Error(ErrorCode::invalid, "not a valid http or https URL");
    base::log::debug("download {}", base::redacted_url(address));
    auto response = TRY(Fetch(url, request).run());
    const auto status = static_cast<int>(response.result_int());
    address = std::string(response[http::field::location]);
    if (status / 100 != 3 || address.empty()) return Download{status, std::move(response.body())};
    if (address.starts_with('/')) address.insert(0, url.origin);
    if (url.is_tls() && !address.starts_with(kHttps)) {
      return Error(ErrorCode::refused,
                   "redirected to " + split_url(address).origin + ", which is not encrypted");
    }
  }
  return Error(ErrorCode::protocol, "too many redirects");
}

bool is_http_url(const std::string& url) {
  const auto is_visible = [](unsigned char c) { return c > ' ' && c != 0x7f; };
  return std::ranges::all_of(url, is_visible) && split_login(url).first.is_valid();
}

Result<int> post_json(const std::string& url, const std::string& json, base::nanoseconds timeout) {
  constexpr std::size_t kMaxResponseBytes = 1024 * 1024;
  if (!is_http_url(url)) return Error(ErrorCode::invalid, "not a valid http or https URL");
  const auto [server, credentials] = split_login(url);
  const DownloadRequest limits{.max_bytes = kMaxResponseBytes};
  const HttpMessage message{
      .method = "POST",
      .headers = fmt::format("Content-Type: application/json\r\nContent-Length: {}\r\n{}",
                             json.size(),
                             basic_login("Authorization", credentials)),
      .body = json,
      .max_duration = timeout};
  const auto response = TRY(Fetch(server, limits, message).run());
  return static_cast<int>(response.result_int());
}

}  // namespace net
