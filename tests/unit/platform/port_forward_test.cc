// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/port_forward.h"

#include "net/socket.h"

#include <array>
#include <string>

#include <doctest/doctest.h>
#include <sys/socket.h>

namespace {

using namespace std::string_literals;

const auto kSwitched = "HTTP/1.1 101 Switching Protocols\r\n\r\n"s + "\x80\3\0\2\0\0\0\4\0\0\0\1"s +
                       "\x80\3\0\2\0\0\0\4\0\0\0\3"s;

std::string data_frame(char stream, const std::string& data, char flags = 0) {
  return "\0\0\0"s + stream + flags + "\0\0"s + static_cast<char>(data.size()) + data;
}

base::Time soon() {
  return net::deadline_in(std::chrono::seconds(20));
}

// An API server that has sent all of its response in advance.
struct ScriptedApi {
  base::Result<base::Descriptor> forward(const std::string& response) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    api.reset(ends[0]);
    REQUIRE(net::send_all(*api, response, soon()));
    return platform::forward_port(base::Descriptor(ends[1]), "/pods/nats-0", 4222);
  }

  base::Descriptor api;
};

}  // namespace

TEST_SUITE("platform: port forwarding to a Pod") {
  TEST_CASE_FIXTURE(ScriptedApi, "data flows both ways until the Pod closes the connection") {
    const auto socket = forward(kSwitched + data_frame(3, "INFO {}\r\n"));
    REQUIRE(socket);
    CHECK(*net::receive_until(**socket, "\n", soon()) == "INFO {}\r\n");
    REQUIRE(net::send_all(**socket, "PING\r\n", soon()));
    const auto sent = net::receive_until(*api, data_frame(3, "PING\r\n"), soon());
    REQUIRE(sent);
    CHECK(sent->starts_with("POST /pods/nats-0/portforward "));
    REQUIRE(net::send_all(*api, data_frame(3, "PONG\r\n", 1), soon()));
    CHECK(*net::receive_until(**socket, "\n", soon()) == "PONG\r\n");
    CHECK(net::receive_exactly(**socket, 1, soon()).error().code == base::ErrorCode::io);
  }

  TEST_CASE_FIXTURE(ScriptedApi,
                    "a port counts as closed only if the Pod itself refuses the connection") {
    const auto ended = kSwitched + data_frame(3, "", 1);
    const auto code = [&](const std::string& response) { return forward(response).error().code; };
    CHECK(code(ended + data_frame(1, "connect: connection refused")) == base::ErrorCode::refused);
    CHECK(code(ended + data_frame(1, "network namespace is closed")) == base::ErrorCode::io);
    CHECK(code("HTTP/1.1 500 Internal Server Error\r\n\r\n") == base::ErrorCode::io);
    CHECK(code("HTTP/1.1 403 Forbidden\r\n\r\n") == base::ErrorCode::invalid);
  }
}
