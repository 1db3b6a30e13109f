// SPDX-License-Identifier: Apache-2.0
#include "broker/ocsp/http_get.h"

#include "broker/net/connection.h"
#include "broker/net/dialer.h"
#include "nats/url.h"

#include <optional>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/format.h>

namespace broker {

namespace http = boost::beast::http;

namespace {

constexpr std::uint64_t kMaxBodyBytes = 16 * 1024 * 1024;

struct HttpTarget {
  bool secured = false;
  nats::HostPort server = {};
  std::string path = {};
};

base::Result<HttpTarget> parse_http_url(const std::string& url) {
  const auto scheme = url.find("://");
  const std::string name = scheme == std::string::npos ? "" : url.substr(0, scheme);
  if (name != "http" && name != "https") {
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("unsupported protocol scheme \"{}\"", name));
  }
  const bool secured = name == "https";
  const std::string rest = url.substr(scheme + 3);
  const auto path = std::min(rest.find('/'), rest.size());
  auto server = TRY(nats::HostPort::parse(rest.substr(0, path), secured ? 443 : 80));
  return HttpTarget{secured, std::move(server), path == rest.size() ? "/" : rest.substr(path)};
}

// One HTTP request. Uses HTTP/1.0, so that the server closes the connection after the response.
class HttpFetch final : private ConnectionHandler {
 public:
  HttpFetch(HttpTarget target, std::shared_ptr<const TlsContext> tls)
      : target_(std::move(target)), tls_(std::move(tls)) {
    response_.body_limit(kMaxBodyBytes);
    response_.eager(true);
  }

  base::Result<HttpReply> run(base::nanoseconds timeout) {
    if (target_.secured && tls_ == nullptr) tls_ = TRY(TlsContext::load({}));
    timeout_.start(timeout, [this] { fail(base::ErrorCode::timeout, "i/o timeout"); });
    dialer_.dial(target_.server.host,
                 static_cast<std::uint16_t>(target_.server.port),
                 timeout,
                 [this, timeout](base::Result<Socket> socket) {
                   if (!socket) return fail(socket.error().code, socket.error().what);
                   send_request(*std::move(socket), timeout);
                 });
    loop_.run();
    if (error_) return *std::move(error_);
    auto& response = response_.get();
    return HttpReply{static_cast<int>(response.result_int()),
                     fmt::format("{} {}", response.result_int(), std::string(response.reason())),
                     std::move(response.body())};
  }

 private:
  void send_request(Socket socket, base::nanoseconds timeout) {
    ConnectionHandler& handler = *this;
    connection_.emplace(loop_, std::move(socket), timeout, handler);
    if (target_.secured) connection_->start_tls({tls_, target_.server.host});
    connection_->start();
    connection_->write(fmt::format(
        "GET {} HTTP/1.0\r\nHost: {}\r\nAccept: */*\r\n\r\n", target_.path, target_.server.text()));
  }

  std::size_t on_bytes(std::string_view bytes) override {
    boost::system::error_code error;
    const std::size_t parsed = response_.put(boost::asio::buffer(bytes), error);
    if (error && error != http::error::need_more) {
      fail(base::ErrorCode::protocol, "malformed HTTP response: " + error.message());
      return bytes.size();
    }
    if (response_.is_done()) loop_.stop();
    return parsed;
  }

  void on_written(std::size_t) override {}

  void on_error(ConnectionError connection_error) override {
    if (connection_error == ConnectionError::end_of_stream) {
      boost::system::error_code error;
      response_.put_eof(error);
      if (!error && response_.is_header_done()) return loop_.stop();
      return fail(base::ErrorCode::io, "unexpected EOF");
    }
    const std::string& reason = connection_->failure();
    fail(base::ErrorCode::io, reason.empty() ? "connection reset by peer" : reason);
  }

  void fail(base::ErrorCode code, std::string reason) {
    error_.emplace(code, std::move(reason));
    loop_.stop();
  }

  const HttpTarget target_;
  std::shared_ptr<const TlsContext> tls_;
  EventLoop loop_;
  Dialer dialer_{loop_};
  Timer timeout_{loop_};
  std::optional<Connection> connection_;
  http::response_parser<http::string_body> response_;
  std::optional<base::Error> error_;
};

}  // namespace

base::Result<HttpReply> http_get(const std::string& url,
                                 base::nanoseconds timeout,
                                 std::shared_ptr<const TlsContext> tls) {
  return HttpFetch(TRY(parse_http_url(url)), std::move(tls)).run(timeout);
}

}  // namespace broker
