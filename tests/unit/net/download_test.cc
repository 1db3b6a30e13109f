// SPDX-License-Identifier: Apache-2.0
#include "net/download.h"

#include "net/socket.h"
#include "tests/support/ports.h"
#include "tests/support/scripted_server.h"

#include <thread>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>

using namespace std::chrono_literals;
using namespace std::string_literals;

namespace {

// Accepts one connection, and answers each expected request. Stops at any other.
class ScriptedProxy {
 public:
  struct Exchange {
    std::string request;
    std::string response;
  };

  explicit ScriptedProxy(const std::vector<Exchange>& script) {
    sockaddr_in address{.sin_family = AF_INET,
                        .sin_port = htons(static_cast<std::uint16_t>(port_)),
                        .sin_addr = {htonl(INADDR_LOOPBACK)},
                        .sin_zero = {}};
    REQUIRE(::bind(*listener_, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0);
    REQUIRE(::listen(*listener_, 1) == 0);
    thread_ = std::jthread([this, script] { serve(script); });
  }

  int port() const { return port_; }

 private:
  void serve(const std::vector<Exchange>& script) const {
    const auto deadline = net::deadline_in(20s);
    if (!net::wait_for_socket(*listener_, POLLIN, deadline)) return;
    const base::Descriptor client(::accept4(*listener_, nullptr, nullptr, SOCK_NONBLOCK));
    for (const auto& [request, response] : script) {
      const auto received = net::receive_exactly(*client, request.size(), deadline);
      if (!received || *received != request || !net::send_all(*client, response, deadline)) return;
    }
    static_cast<void>(net::receive_until(*client, "until the client closes", deadline));
  }

  int port_ = support::free_port();
  base::Descriptor listener_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::jthread thread_;
};

base::Result<net::Download> download_through(const std::string& proxy) {
  const support::ScopedVariable variable("http_proxy", proxy);
  const support::ScopedVariable no_proxy("no_proxy", "other.example");
  return net::download(
      {.url = "http://mirror.example:258/a", .max_bytes = 100, .allows_plain_http = true});
}

}  // namespace

TEST_SUITE("net: proxies") {
  TEST_CASE("a download goes through a SOCKS 5 proxy, with its credentials") {
    const ScriptedProxy proxy(
        {{"\5\2\0\2"s, "\5\2"},
         {"\1\3ann\3p@w", "\1\0"s},
         {"\5\1\0\3\16mirror.example\1\2"s, "\5\0\0\1\177\0\0\1\0\0"s},
         {"GET /a HTTP/1.1\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"}});
    const auto file =
        download_through(fmt::format("socks5://ann:p%40w@127.0.0.1:{}", proxy.port()));
    REQUIRE_MESSAGE(file, file.error().what);
    CHECK(file->body == "ok");
  }

  TEST_CASE("a SOCKS proxy that needs credentials is named in the error") {
    const ScriptedProxy proxy({ScriptedProxy::Exchange{"\5\1\0"s, "\5\377"}});
    const auto file = download_through(fmt::format("socks5h://127.0.0.1:{}", proxy.port()));
    REQUIRE_FALSE(file);
    CHECK(file.error().what.contains("needs other credentials"));
  }

  TEST_CASE("a proxy that expects TLS gets no password in plain text") {
    const auto file =
        download_through(fmt::format("https://ann:hunter2@127.0.0.1:{}", support::free_port()));
    REQUIRE_FALSE(file);
    CHECK(file.error().what.contains("uses https://"));
    CHECK(!file.error().what.contains("hunter2"));
  }
}
