// SPDX-License-Identifier: Apache-2.0
#include "broker/monitor/http_server.h"

#include "base/text.h"
#include "broker/net/connection.h"
#include "broker/net/listener.h"

#include <algorithm>
#include <map>
#include <optional>
#include <thread>

#include <fmt/format.h>

namespace broker {

namespace {

// Max size of a request head. Source: Go net/http (DefaultMaxHeaderBytes)
constexpr std::size_t kMaxRequestHeadBytes = 1024 * 1024;

// Max time to receive a request. Source: nats-server server/server.go (ReadHeaderTimeout)
constexpr auto kRequestTimeout = std::chrono::seconds(5);

constexpr auto kWriteTimeout = std::chrono::seconds(30);  // for a peer that accepts no output

// If exceeded, the least recently served connection is closed.
constexpr std::size_t kMaxConnections = 256;
constexpr std::size_t kMaxPendingBytes = 64 * 1024 * 1024;

std::string_view status_text(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 400:
      return "Bad Request";
    case 404:
      return "Not Found";
    case 431:
      return "Request Header Fields Too Large";
    case 503:
      return "Service Unavailable";
    default:
      return "Internal Server Error";
  }
}

// The response of Go's server to an invalid request.
HttpServerResponse http_error(int status) {
  return {.status = status,
          .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
          .body = fmt::format("{} {}", status, status_text(status))};
}

// Length of the request body; none if it has no valid Content-Length.
std::optional<std::size_t> body_length(const HttpRequest& request) {
  if (!request.has_body()) return 0;
  const auto bytes = base::parse_int(request.header("content-length"));
  if (!bytes || *bytes < 0 || !request.header("transfer-encoding").empty()) return std::nullopt;
  return static_cast<std::size_t>(*bytes);
}

}  // namespace

struct HttpServer::State {
  // One connection. Requests are handled one at a time: the next one is read after the response to
  // the previous one was written.
  class ClientConnection final : private ConnectionHandler {
   public:
    ClientConnection(State& server, Socket socket, std::uint64_t id)
        : server_(server),
          id_(id),
          transport_(server.loop, std::move(socket), kWriteTimeout, *this),
          request_timeout_(server.loop),
          next_request_(server.loop) {
      transport_.set_write_timeout(WriteTimeout::retry);
      if (server.tls) transport_.start_tls({.context = server.tls(), .is_https = true});
      wait_for_request();
      transport_.start();
    }

    // Sequence number of the last write progress, comparable across connections.
    std::uint64_t last_served() const { return last_served_; }

    std::size_t pending_bytes() const { return transport_.pending_bytes(); }

   private:
    std::size_t on_bytes(std::string_view bytes) override {
      if (is_closing_) return bytes.size();
      const std::size_t skipped = std::min(body_bytes_left_, bytes.size());
      body_bytes_left_ -= skipped;

      const std::string_view input = bytes.substr(skipped);
      const auto end = end_of_head(input);
      if (end != std::string_view::npos) {
        request_timeout_.stop();
        transport_.pause_reading();
        on_request(input.substr(0, end));
        return skipped + end;
      }

      if (input.size() > kMaxRequestHeadBytes) {
        respond(http_error(431), false);
      } else if (input.empty() && body_bytes_left_ == 0) {
        request_timeout_.stop();
      } else {
        wait_for_request();
      }
      return skipped;
    }

    void on_written(std::size_t bytes) override {
      if (bytes > 0) last_served_ = server_.served++;
      // Resumes reading in a later event loop iteration, so that a peer with many pipelined
      // requests does not block others.
      if (transport_.pending_bytes() == 0)
        next_request_.start({}, [this] { transport_.resume_reading(); });
    }

    void on_error(ConnectionError) override { server_.remove(id_); }

    void wait_for_request() {
      if (!request_timeout_.is_running())
        request_timeout_.start(kRequestTimeout, [this] { server_.remove(id_); });
    }

    void on_request(std::string_view head) {
      const auto request = HttpRequest::parse(head);
      if (!request) return respond(http_error(400), false);
      const auto body_bytes = body_length(*request);
      body_bytes_left_ = body_bytes.value_or(0);
      const bool keep_alive = body_bytes && !request->lists("connection", "close") &&
                              (!request->is_1_0 || request->lists("connection", "keep-alive"));
      respond(server_.answer(*request), keep_alive, request->method == "HEAD");
    }

    void respond(const HttpServerResponse& response, bool keep_alive, bool head_only = false) {
      std::string head =
          fmt::format("HTTP/1.1 {} {}\r\n", response.status, status_text(response.status));
      for (const auto& [name, value] : response.headers)
        head += fmt::format("{}: {}\r\n", name, value);
      head += fmt::format("Content-Length: {}\r\n{}\r\n",
                          response.body.size(),
                          keep_alive ? "" : "Connection: close\r\n");
      transport_.write(head);
      if (!head_only) transport_.write(response.body);

      last_served_ = server_.served++;
      server_.evict_connections();
      if (keep_alive) return;
      is_closing_ = true;
      transport_.close_when_written([this] { server_.remove(id_); });
    }

    State& server_;
    const std::uint64_t id_;
    Connection transport_;
    Timer request_timeout_;  // runs while a request is expected or arriving
    Timer next_request_;
    std::uint64_t last_served_ = server_.served++;
    std::size_t body_bytes_left_ = 0;  // bytes of the request body still to be skipped
    bool is_closing_ = false;
  };

  void add(Socket socket) {
    const std::uint64_t id = next_id++;
    connections.emplace(id, std::make_unique<ClientConnection>(*this, std::move(socket), id));
    evict_connections();
  }

  // Destroys the connection in a later event loop iteration, since it may be on the call stack.
  void remove(std::uint64_t id) {
    loop.post([this, id] { connections.erase(id); });
  }

  // Closes the least recently served connections until the limits hold; keeps at least one.
  void evict_connections() {
    std::size_t pending = 0;
    for (const auto& [id, connection] : connections)
      pending += connection->pending_bytes();
    while (connections.size() > 1 &&
           (connections.size() > kMaxConnections || pending > kMaxPendingBytes)) {
      const auto oldest = std::min_element(
          connections.begin(), connections.end(), [](const auto& a, const auto& b) {
            return a.second->last_served() < b.second->last_served();
          });
      pending -= oldest->second->pending_bytes();
      connections.erase(oldest);
    }
  }

  EventLoop loop = {};
  TlsProvider tls = {};
  RequestHandler answer = {};
  std::map<std::uint64_t, std::unique_ptr<ClientConnection>> connections = {};  // by connection ID
  std::uint64_t next_id = 0;
  std::uint64_t served = 0;
  std::unique_ptr<Listener> listener = {};
  std::thread thread = {};
};

base::Result<std::unique_ptr<HttpServer>> HttpServer::open(const std::string& host,
                                                           int port,
                                                           TlsProvider tls,
                                                           RequestHandler answer) {
  auto state = std::make_unique<State>();
  state->tls = std::move(tls);
  state->answer = std::move(answer);
  state->listener = TRY(Listener::open(state->loop, host, port, [raw = state.get()](Socket socket) {
    raw->add(std::move(socket));
  }));
  state->thread = std::thread([raw = state.get()] { raw->loop.run(); });
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(state)));
}

HttpServer::HttpServer(std::unique_ptr<State> state) : state_(std::move(state)) {}

HttpServer::~HttpServer() {
  state_->loop.stop();
  state_->thread.join();
}

const Address& HttpServer::address() const {
  return state_->listener->address();
}

}  // namespace broker
