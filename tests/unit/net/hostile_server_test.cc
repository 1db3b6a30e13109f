// SPDX-License-Identifier: Apache-2.0
#include "base/wait.h"
#include "cluster/io/http_monitoring_client.h"
#include "net/certificate.h"
#include "net/download.h"
#include "net/http_client.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"

#include <thread>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

// Servers that send endlessly or very slowly must not exhaust memory or block the client.

namespace {

constexpr std::size_t kMiB = 1024 * 1024;

// Accepts connections and sends `head`, then `piece` repeatedly until the client disconnects.
class HostileServer {
 public:
  HostileServer(std::string head, std::string piece, std::chrono::milliseconds pause)
      : thread_([this, head = std::move(head), piece = std::move(piece), pause](
                    const std::stop_token& stop) {
          while (!stop.stop_requested()) {
            try {
              auto client = listener_.accept(100ms);
              bool stays = client.send_bytes(head);
              while (stays && !stop.stop_requested()) {
                std::this_thread::sleep_for(pause);
                stays = client.send_bytes(piece);
                sent_ += piece.size();
              }
            } catch (const support::WireError&) {  // no client connected
            }
          }
        }) {}

  plan::Address address() const { return {"127.0.0.1", listener_.port()}; }

  std::size_t sent() const { return sent_; }

 private:
  support::WireListener listener_;
  std::atomic<std::size_t> sent_ = 0;
  std::jthread thread_;
};

constexpr char kHead[] = "HTTP/1.1 200 OK\r\n";

}  // namespace

TEST_SUITE("net: hostile servers") {
  TEST_CASE("an endless response is aborted with bounded memory") {
    const std::string piece(kMiB, 'x');
    for (const auto& head : {std::string(kHead) + "X: ",
                             std::string(kHead) + "Content-Length: 8589934592\r\n\r\n",
                             std::string(kHead) + "\r\n"}) {
      CAPTURE(head);
      const HostileServer server(head, piece, 0ms);
      cluster::HttpMonitoringClient client(server.address());
      const auto answer = client.request(cluster::MonitoringEndpoint::varz, {}, 5s);
      REQUIRE_FALSE(answer);
      const bool has_body = head.ends_with("\r\n\r\n");
      if (has_body) CHECK(answer.error().what == "response larger than the limit of 32 MiB");
      CHECK(server.sent() < 64 * kMiB);
    }
  }

  TEST_CASE("an endless list of headers is aborted") {
    const HostileServer server(kHead, "X: " + std::string(4000, 'x') + "\r\n", 0ms);
    net::HttpClient client({.host = "127.0.0.1", .port = server.address().port});
    CHECK(client.request({.path = "/"}).failure != net::HttpResponse::Failure::none);
    CHECK(server.sent() < 64 * kMiB);
  }

  TEST_CASE("the response to an upload is limited in size") {
    const HostileServer server(std::string(kHead) + "\r\n", std::string(kMiB, 'x'), 0ms);
    net::HttpClient client({.host = "127.0.0.1", .port = server.address().port});
    CHECK(
        client.request({.path = "/", .file = "/etc/passwd", .max_response_bytes = kMiB}).failure ==
        net::HttpResponse::Failure::too_large);
  }

  TEST_CASE("a long status line does not overflow the stack") {
    const HostileServer server("HTTP/1.1 200 " + std::string(30'000, 'x') + "\r\n\r\n", "", 20ms);
    net::HttpClient client({.host = "127.0.0.1", .port = server.address().port});
    CHECK(client.request({.path = "/"}).failure != net::HttpResponse::Failure::none);
  }

  TEST_CASE("a response that arrives byte by byte times out") {
    const HostileServer server(std::string(kHead) + "Content-Length: 100000\r\n\r\n", " ", 20ms);
    const auto started = std::chrono::steady_clock::now();
    cluster::HttpMonitoringClient client(server.address());
    const auto answer = client.request(cluster::MonitoringEndpoint::varz, {}, 200ms);
    REQUIRE_FALSE(answer);
    CHECK(answer.error().code == base::ErrorCode::timeout);
    CHECK(std::chrono::steady_clock::now() - started < 25s);
  }

  TEST_CASE("a download is limited in size") {
    for (const auto& head : {std::string(kHead) + "X: ", std::string(kHead) + "\r\n"}) {
      const HostileServer server(head, std::string(kMiB, 'x'), 0ms);
      CHECK_FALSE(net::download({.url = "http://" + server.address().text(), .max_bytes = kMiB}));
      CHECK(server.sent() < 64 * kMiB);
    }
  }

  TEST_CASE("a request and a download that hang can be canceled") {
    const HostileServer server(kHead, "x", 20ms);
    std::stop_source stop;
    const base::WaitScope scope({.stop = stop.get_token()});
    const std::jthread canceler([&] {
      support::eventually("the response has begun", [&] { return server.sent() > 0; });
      stop.request_stop();
    });
    const auto started = std::chrono::steady_clock::now();
    SUBCASE("a request") {
      net::HttpClient client({.host = "127.0.0.1", .port = server.address().port});
      CHECK(client.request({.path = "/"}).failure == net::HttpResponse::Failure::canceled);
    }
    SUBCASE("a download") {
      const auto result = net::download({.url = "http://" + server.address().text()});
      CHECK((!result && result.error().code == base::ErrorCode::canceled));
    }
    CHECK(std::chrono::steady_clock::now() - started < 25s);
  }

  TEST_CASE("an endless INFO or a missing handshake does not block") {
    const auto started = std::chrono::steady_clock::now();
    const HostileServer endless("INFO {", std::string(kMiB, ' '), 0ms);
    CHECK_FALSE(net::served_tls(endless.address(), net::Handshake::after_info, 5s));
    CHECK(endless.sent() < 64 * kMiB);
    const HostileServer slow("INFO {", " ", 20ms);
    CHECK_FALSE(net::served_tls(slow.address(), net::Handshake::after_info, 300ms));
    const HostileServer mute("INFO {\"tls_required\":true}\r\n", "", 20ms);
    CHECK_FALSE(net::served_tls(mute.address(), net::Handshake::after_info, 300ms));
    CHECK(std::chrono::steady_clock::now() - started < 25s);
  }
}
