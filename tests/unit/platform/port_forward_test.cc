// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/port_forward.h"

#include "net/socket.h"
#include "platform/kubernetes/login_prompts.h"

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
  base::Result<base::Descriptor> forward(const std::string& response,
                                         platform::Upgrade upgrade = platform::Upgrade::spdy) {
    std::array<int, 2> ends{};
    REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()) == 0);
    api.reset(ends[0]);
    REQUIRE(net::send_all(*api, response, soon()));
    return platform::forward_port(base::Descriptor(ends[1]), "/pods/nats-0", 4222, upgrade);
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
  }

  TEST_CASE_FIXTURE(ScriptedApi, "only the API server's own refusal is a missing permission") {
    const auto code = [&](const std::string& response) { return forward(response).error().code; };
    CHECK(code("HTTP/1.1 500 Internal Server Error\r\n\r\n") == base::ErrorCode::protocol);
    CHECK(code("HTTP/1.1 403 Forbidden\r\n\r\n") == base::ErrorCode::protocol);
    CHECK(code("HTTP/1.1 403 Forbidden\r\nContent-Type: application/json\r\n\r\n") ==
          base::ErrorCode::invalid);
  }

  TEST_CASE_FIXTURE(ScriptedApi, "an expired token is told from other refusals of the upgrade") {
    CHECK(platform::is_unauthorized(forward("HTTP/1.1 401 Unauthorized\r\n\r\n").error()));
    CHECK_FALSE(platform::is_unauthorized(forward("HTTP/1.1 403 Forbidden\r\n\r\n").error()));
  }

  TEST_CASE_FIXTURE(ScriptedApi, "a WebSocket carries the same frames, however it splits them") {
    const auto head_end = kSwitched.find("\r\n\r\n") + 4;
    const auto frames =
        kSwitched.substr(head_end) + data_frame(3, std::string(120, 'a')) + data_frame(3, "b\n", 1);
    const auto rest = frames.substr(5);
    const auto response = kSwitched.substr(0, head_end) + "\x02\x05" + frames.substr(0, 5) +
                          "\x89\0"s + "\x80\x7e\0"s + static_cast<char>(rest.size()) + rest;
    const auto socket = forward(response, platform::Upgrade::websocket);
    REQUIRE(socket);
    CHECK(*net::receive_until(**socket, "\n", soon()) == std::string(120, 'a') + "b\n");
    const auto request = net::receive_until(*api, "\r\n\r\n", soon());
    REQUIRE(request);
    CHECK(request->starts_with("GET /pods/nats-0/portforward "));
    CHECK(net::receive_until(*api, "\x8a\x80", soon()));  // the pong
  }

  TEST_CASE("the prompt of a credential plugin is told from kubectl's log") {
    CHECK(platform::lines_of_plugin("E0105 14:02:15.123 7 proxy.go:1] closed\nEnter ABCD-1234\n\n"
                                    "2027/01/05 14:02:16 http: proxy error\n") ==
          std::vector<std::string>{"Enter ABCD-1234"});
  }
}
