// SPDX-License-Identifier: Apache-2.0
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <regex>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fmt/core.h>
#include <sys/socket.h>
#include <unistd.h>

using support::Release;

namespace {

// A remote syslog daemon, on the loopback interface.
class Daemon {
 public:
  Daemon() : socket_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE(::bind(socket_, reinterpret_cast<sockaddr*>(&address), size) == 0);
    REQUIRE(::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size) == 0);
    port_ = ntohs(address.sin_port);
    const timeval timeout = {.tv_sec = 10, .tv_usec = 0};
    ::setsockopt(socket_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  }

  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  ~Daemon() { ::close(socket_); }

  std::string target() const { return fmt::format("udp://127.0.0.1:{}", port_); }

  // Returns the next line with this ending; empty if none arrives.
  std::string line_with(const std::string& end) const {
    char text[4096];
    for (;;) {
      const auto size = ::recv(socket_, text, sizeof text, 0);
      if (size < 0) return {};
      std::string line(text, static_cast<std::size_t>(size));
      if (line.ends_with(end + "\n")) return line;
    }
  }

 private:
  int socket_;
  int port_ = 0;
};

bool is_logged(const Daemon& daemon, int severity, const std::string& text) {
  const auto line = daemon.line_with(text);
  CAPTURE(line);
  const bool right = std::regex_match(
      line,
      std::regex(fmt::format(R"(<{}>\d{{4}}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d) \S+ )"
                             R"(nats-(server|broker)\[\d+\]: .*\n)",
                             severity)));
  CHECK(right);
  return right;
}

void check_lines(const Release& release) {
  CAPTURE(release.version);
  const Daemon daemon;
  const support::ServerProcess server(
      {.release = release, .arguments = {"-DV", "-r", daemon.target()}});
  CHECK(is_logged(daemon, 5, "Starting nats-server"));
  CHECK(is_logged(daemon, 7, "Created system account: \"$SYS\""));
  auto client = support::Wire::client(server.port(), "{}");
  client.sync();
  CHECK(is_logged(daemon, 5, " - <<- [CONNECT {}]"));
  CHECK(is_logged(daemon, 5, " - ->> [OK]"));
}

}  // namespace

TEST_SUITE("broker: syslog") {
  TEST_CASE("a remote syslog daemon receives each log line with its severity") {
    check_lines(Release::real("2.10"));
    check_lines(Release::broker());
  }

  TEST_CASE("an unusable syslog address is reported and fails the start") {
    for (const auto& release : {Release::real("2.10"), Release::broker()}) {
      CAPTURE(release.version);
      support::ServerProcess server(
          {.release = release, .may_fail = true, .arguments = {"-r", "foo://127.0.0.1:1"}});
      CHECK(server.wait_for_exit() == 1);
      CHECK(server.log().find("error invalid network type: \"foo\"") != std::string::npos);
    }
  }
}
