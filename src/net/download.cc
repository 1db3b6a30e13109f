// SPDX-License-Identifier: Apache-2.0
#include "net/download.h"

#include "base/base64.h"
#include "base/clock.h"
#include "base/environment.h"
#include "base/log.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/http_client.h"
#include "net/socket.h"
#include "net/socks.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <filesystem>
#include <future>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>

#include <arpa/inet.h>
#include <fmt/core.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr std::string_view kHttps = "https://";
constexpr std::chrono::seconds kConnectTimeout(10);
constexpr std::chrono::seconds kMaxSilence(30);
constexpr std::chrono::seconds kMaxDuration(base::limits::kDownloadTime.value);

struct Url {
  std::string origin;       // "https://example.com:8443"
  std::string credentials;  // "ann:secret"
  std::string host;         // "example.com", "::1"
  int port = 0;             // 0: the default
  std::string path;         // "/a/b?c"; at least "/"

  bool is_tls() const { return origin.starts_with(kHttps); }

  // In lower case. A proxy may be given without one.
  std::string scheme() const {
    const auto end = origin.find("://");
    return end == std::string::npos ? "http" : base::lower(origin.substr(0, end));
  }

  bool is_socks() const { return scheme() == "socks5" || scheme() == "socks5h"; }

  int server_port() const { return port != 0 ? port : (is_tls() ? 443 : 80); }

  // "example.com:443", "[::1]:443"
  std::string host_and_port() const {
    const bool is_ipv6 = host.contains(':');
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
std::string first_set_variable(std::initializer_list<const char*> names) {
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
  auto entries = first_set_variable({"no_proxy", "NO_PROXY"});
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
  return url.is_tls() ? first_set_variable({"https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"})
                      : first_set_variable({"http_proxy", "all_proxy", "ALL_PROXY"});
}

bool is_loopback(const std::string& host) {
  return base::lower(host) == "localhost" || host == "::1" || is_in_network(host, "127.0.0.0/8");
}

// Returns whether the response is safe from tampering on the network.
bool is_tamper_proof(const Url& url) {
  return url.is_tls() || (is_loopback(url.host) && proxy_for(url).empty());
}

std::string basic_auth_header(const std::string& credentials) {
  return "Basic " + base::to_base64(decode_percent(credentials));
}

// Separates the credentials from a URL that may have them.
std::pair<Url, std::string> split_credentials(const std::string& text) {
  auto url = split_url(text);
  auto credentials = std::exchange(url.credentials, {});
  if (!credentials.empty())
    url.origin.erase(url.origin.find(credentials + "@"), credentials.size() + 1);
  return {std::move(url), std::move(credentials)};
}

Result<base::Descriptor> connect_directly(const Url& url) {
  auto socket = connect_tcp(socket_addresses({url.host, url.server_port()}), kConnectTimeout);
  if (!socket) return std::move(socket).error().in("cannot connect");
  return socket;
}

SocksLogin socks_login(const std::string& credentials) {
  const auto colon = credentials.find(':');
  return {decode_percent(credentials.substr(0, colon)),
          colon == std::string::npos ? "" : decode_percent(credentials.substr(colon + 1))};
}

// For https or a SOCKS proxy, the result is a tunnel to the server.
Result<base::Descriptor> connect_to_proxy(const Url& proxy, const Url& url) {
  constexpr int kProxyPort = 1080;  // curl's default
  const plan::Address address{proxy.host, proxy.port > 0 ? proxy.port : kProxyPort};
  const auto name = "the proxy " + address.text();
  auto socket = connect_tcp(socket_addresses(address), kConnectTimeout);
  if (!socket) return std::move(socket).error().in("cannot connect to " + name);
  if (proxy.is_socks()) {
    auto opened = open_socks_tunnel(**socket,
                                    {url.host, url.server_port()},
                                    socks_login(proxy.credentials),
                                    deadline_in(kMaxSilence));
    if (!opened) return std::move(opened).error().in(name);
    return socket;
  }
  if (!url.is_tls()) return socket;

  auto request = fmt::format("CONNECT {0} HTTP/1.1\r\nHost: {0}\r\n", url.host_and_port());
  if (!proxy.credentials.empty())
    request += "Proxy-Authorization: " + basic_auth_header(proxy.credentials) + "\r\n";
  const auto deadline = deadline_in(kMaxSilence);
  const auto sent = send_all(**socket, request + "\r\n", deadline);
  auto head = sent ? receive_until(**socket, "\r\n\r\n", deadline) : sent.error();
  if (!head) return std::move(head).error().in(name);

  const auto status = head->substr(head->find(' ') + 1, 3);
  if (status.starts_with('2')) return socket;
  return Error(ErrorCode::io, fmt::format("{} responded with status {}", name, status));
}

// Connects in a detached thread, because a DNS lookup cannot be interrupted. Cancellation abandons
// the thread.
Result<base::Descriptor> connect_for(const Url& url, const Url& proxy, base::nanoseconds timeout) {
  constexpr base::milliseconds kMaxCancelDelay(50);
  std::packaged_task<Result<base::Descriptor>()> task([url, proxy] {
    return proxy.host.empty() ? connect_directly(url) : connect_to_proxy(proxy, url);
  });
  auto socket = task.get_future();
  std::thread(std::move(task)).detach();
  const auto is_ready = [&] {
    return socket.wait_for(kMaxCancelDelay) == std::future_status::ready;
  };
  if (TRY(base::wait_until({"waiting for " + url.host, timeout, {}}, is_ready)))
    return socket.get();
  return Error(ErrorCode::timeout, "connection timed out after " + base::format_duration(timeout));
}

// Makes the request for one URL, on a connection of its own.
Result<HttpResponse> request_url(const Url& url, HttpRequest request) {
  const auto proxy = split_url(proxy_for(url));
  // Plain HTTP would fail with such a proxy, and would reveal its password.
  if (proxy.scheme() != "http" && !proxy.is_socks()) {
    return Error(ErrorCode::io,
                 fmt::format("the proxy {} uses {}://, which natsctl does not support; use an "
                             "http:// or socks5:// proxy, or add {} to $no_proxy",
                             proxy.host,
                             proxy.scheme(),
                             url.host));
  }
  request.path = url.path;
  request.is_path_encoded = true;
  if (!proxy.host.empty() && !proxy.is_socks() && !url.is_tls()) {
    request.path.insert(0, url.origin);
    if (!proxy.credentials.empty())
      request.headers["Proxy-Authorization"] = basic_auth_header(proxy.credentials);
  }

  HttpClient::Server server{.host = url.host, .port = url.server_port()};
  server.connect = [&] { return connect_for(url, proxy, request.max_duration); };
  if (url.is_tls()) server.tls.emplace().tls_name = url.host;
  auto response = HttpClient(server).request(request);

  switch (response.failure) {
    case HttpResponse::Failure::none:
      return response;
    case HttpResponse::Failure::canceled:
      return Error(ErrorCode::canceled, "canceled");
    case HttpResponse::Failure::untrusted:
      return Error(ErrorCode::io,
                   "the server's TLS certificate is not trusted by the system or $SSL_CERT_FILE");
    case HttpResponse::Failure::lost:
      return Error(ErrorCode::timeout,
                   "the connection was lost, or there was no response within " +
                       base::format_duration(request.timeout));
    default:
      return Error(ErrorCode::io, response.body);
  }
}

// Lets another thread cancel this thread's waits and requests until the end of the scope.
class CancelScope {
 public:
  void cancel() { source_.request_stop(); }

  // Returns whether cancel() was called, and the outer context was not canceled.
  bool has_canceled() const { return source_.stop_requested() && !outer_.stop_requested(); }

 private:
  base::WaitContext inner_context() const {
    auto context = base::wait_context();
    context.stop = source_.get_token();
    return context;
  }

  std::stop_source source_;
  const std::stop_token outer_ = base::wait_context().stop;
  const std::stop_callback<std::function<void()>> on_stop_{outer_, [this] { cancel(); }};
  const base::WaitScope scope_{inner_context()};
};

// Requests one URL of a download, and cancels the request if it stalls. A timeout for each read
// would never end a server that sends a byte now and then.
Result<HttpResponse> request_unless_stalled(const Url& url, const DownloadRequest& request) {
  const auto min_bytes = base::limits::kKiB * base::to_seconds(request.stall_time);
  auto& clock = base::current_clock();
  const auto started = clock.now();
  std::atomic<std::size_t> received = 0;
  CancelScope scope;
  const base::Thread watch([&](const std::stop_token& done) {
    for (std::size_t before = 0; clock.wait(request.stall_time, done); before = received) {
      if (static_cast<double>(received - before) < min_bytes) scope.cancel();
    }
  });

  const auto on_progress = [&](std::size_t bytes, std::size_t total) {
    received = bytes;
    request.on_progress(bytes, total);
  };
  auto response = request_url(url,
                              {.timeout = kMaxSilence,
                               .max_response_bytes = request.max_bytes,
                               .max_duration = kMaxDuration,
                               .on_progress = on_progress});
  if (response) return response;
  if (scope.has_canceled())
    return Error(ErrorCode::timeout, "stalled past " + base::limits::kDownloadStall.text());
  if (clock.now() - started >= kMaxDuration)
    return Error(ErrorCode::timeout, "not complete within " + base::limits::kDownloadTime.text());
  return response;
}

// Source: RFC 3986, section 5.2.
std::string resolve_location(const Url& url, std::string location) {
  location.erase(std::min(location.find('#'), location.size()));
  const auto query = std::min(location.find('?'), location.size());
  const auto path = location.substr(0, query);
  if (path.contains("://")) return location;
  if (path.starts_with("//")) return url.scheme() + ":" + location;
  std::filesystem::path resolved = url.path.substr(0, url.path.find('?'));
  if (!path.empty()) resolved.replace_filename(path);
  return url.origin + resolved.lexically_normal().string() + location.substr(query);
}

// Returns how long a busy server asks to wait. A date counts as a few seconds.
std::optional<std::chrono::seconds> retry_delay(const HttpResponse& response) {
  constexpr std::int64_t kDefaultSeconds = 5;
  constexpr std::int64_t kMaxSeconds = 60;
  if ((response.status != 429 && response.status != 503) || response.retry_after.empty()) return {};
  const auto number = base::parse_int(base::trim(response.retry_after));
  const auto seconds = number ? *number : kDefaultSeconds;
  if (seconds < 0 || seconds > kMaxSeconds) return {};
  return std::chrono::seconds(seconds);
}

Result<HttpResponse> request_unless_busy(const Url& url, const DownloadRequest& request) {
  constexpr int kMaxRetries = 3;
  for (int retries = 0;; ++retries) {
    auto response = TRY(request_unless_stalled(url, request));
    const auto delay = retry_delay(response);
    if (!delay || retries == kMaxRetries) return response;
    if (request.timeout && *delay >= *request.timeout) return response;
    TRY(base::wait_until({url.host + " is busy; waiting to try again", *delay},
                         [] { return false; }));
  }
}

Result<Download> follow_redirects(const DownloadRequest& request) {
  constexpr int kMaxRedirects = 10;
  auto address = request.url;
  for (int i = 0; i <= kMaxRedirects; ++i) {
    const auto url = split_url(address);
    if (!url.is_valid() || !is_http_url(address))
      return Error(ErrorCode::invalid, "not a valid http or https URL");
    if (!request.allows_plain_http && !is_tamper_proof(url))
      return Error(ErrorCode::refused, url.origin + " is not encrypted");

    base::log::debug("download {}", base::redacted_url(address));
    auto response = TRY(request_unless_busy(url, request));
    if (response.status / 100 != 3 || response.location.empty())
      return Download{response.status, std::move(response.body)};

    address = resolve_location(url, response.location);
    if (url.is_tls() && !address.starts_with(kHttps)) {
      return Error(ErrorCode::protocol,
                   "redirected to " + split_url(address).origin + ", which is not encrypted");
    }
  }
  return Error(ErrorCode::protocol, "too many redirects");
}

}  // namespace

Result<Download> download(const DownloadRequest& request) {
  if (!request.timeout) return follow_redirects(request);
  CancelScope scope;
  const base::Thread timer([&](const std::stop_token& done) {
    if (base::current_clock().wait(*request.timeout, done)) scope.cancel();
  });
  auto result = follow_redirects(request);
  if (result || !scope.has_canceled()) return result;
  return Error(ErrorCode::timeout, "no response within " + base::format_duration(*request.timeout));
}

bool is_http_url(const std::string& url) {
  const auto is_visible = [](unsigned char c) { return c > ' ' && c != 0x7f; };
  return std::ranges::all_of(url, is_visible) && split_credentials(url).first.is_valid();
}

Result<int> post_json(const std::string& url, const std::string& json, base::nanoseconds timeout) {
  if (!is_http_url(url)) return Error(ErrorCode::invalid, "not a valid http or https URL");
  const auto [server, credentials] = split_credentials(url);
  HttpRequest request{.method = "POST",
                      .body = json,
                      .type = "application/json",
                      .timeout = timeout,
                      .max_response_bytes = base::limits::kWebhookReply.value,
                      .max_duration = timeout};
  if (!credentials.empty()) request.headers["Authorization"] = basic_auth_header(credentials);
  return TRY(request_url(server, request)).status;
}

}  // namespace net
