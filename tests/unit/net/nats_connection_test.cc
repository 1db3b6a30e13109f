// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection.h"

#include "base/files.h"
#include "base/text.h"
#include "tests/support/scripted_server.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace std::chrono_literals;

namespace {

// A real server, and the settings to connect to it.
struct RealServer {
  explicit RealServer(const std::string& config)
      : server({.release = support::Release::real("2.10"), .config = config + "\n"}) {
    settings.servers = {fmt::format("nats://127.0.0.1:{}", server.port())};
  }

  // Returns why the connection fails, or an empty string.
  std::string find_error() const {
    const auto connection = net::NatsConnection::open(settings);
    return connection ? "" : connection.error().what;
  }

  support::ServerProcess server;
  net::ConnectSettings settings = {};
};

}  // namespace

TEST_SUITE("net: NATS connections") {
  TEST_CASE("any password, token, user and client name is sent as it is") {
    for (const std::string text :
         {R"(k"7x)", R"(k\7x\)", R"(x","user":"y)", " a\tb ", "\u00fc%s"}) {
      CAPTURE(text);
      const support::ScopedVariable variable("NATSCTL_TEST_SECRET", text);
      RealServer by_user(fmt::format("authorization {{ user: '{0}', password: '{0}' }}", text));
      by_user.settings.auth = {.user = text, .password = {.variable = "NATSCTL_TEST_SECRET"}};
      by_user.settings.name = text;
      CHECK(by_user.find_error() == std::string());

      RealServer by_token(fmt::format("authorization {{ token: '{}' }}", text));
      by_token.settings.auth = {.token = {.variable = "NATSCTL_TEST_SECRET"}};
      CHECK(by_token.find_error() == std::string());
    }
  }
}
