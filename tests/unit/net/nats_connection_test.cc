// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection.h"

#include "base/files.h"
#include "base/text.h"
#include "net/login_backoff.h"
#include "net/nats_connection_error.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/scripted_server.h"
#include "tests/support/server_process.h"

#include <csignal>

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

  // Uses a nats CLI context with these fields.
  void use_context(const std::string& fields) {
    REQUIRE(base::create_directory(server.dir() / "nats/context"));
    server.dir().file("nats/context/prod.json", "{" + fields + "}");
    settings.auth = {.context = "prod"};
  }

  support::ServerProcess server;
  support::ScopedVariable config_home{"XDG_CONFIG_HOME", server.dir().path().string()};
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

  TEST_CASE("a server that is down does not hide that another rejects the credentials") {
    RealServer real("authorization { user: app, password: sesame }");
    real.settings.auth.user = "app";
    real.settings.servers.push_back(fmt::format("nats://127.0.0.1:{}", support::free_port()));
    for (int attempt = 0; attempt < 20; ++attempt) {  // libnats shuffles the servers
      net::login_backoff().reset();
      CHECK(net::is_login_rejected({base::ErrorCode::refused, real.find_error()}));
    }
  }

  TEST_CASE("a server's reason for refusing a connection is reported") {
    // The server checks this limit after CONNECT.
    const RealServer real(
        "no_auth_user: a, accounts { A { users: [{ user: a }], limits { max_connections: 1 } } }");
    const auto first = net::NatsConnection::open(real.settings);
    REQUIRE(first);
    const auto error = real.find_error();
    CHECK_MESSAGE(error.contains("active connections exceeded"), error);
  }

  TEST_CASE("the reason is also reported if the server closes the connection right after INFO") {
    RealServer real("max_connections: 1");
    const auto first = net::NatsConnection::open(real.settings);
    REQUIRE(first);
    for (int attempt = 0; attempt < 100; ++attempt) {  // the refusal races with the client's writes
      real.settings.is_unbuffered = attempt % 2 == 0;
      const auto error = real.find_error();
      REQUIRE_MESSAGE(error.contains("maximum connections exceeded"), error);
    }
  }

  TEST_CASE("a request that the user's permissions deny fails with the server's message") {
    RealServer real(R"(authorization { users: [
        { user: mute, password: p, permissions { publish { deny: "orders.*" } } },
        { user: deaf, password: p, permissions { subscribe: "orders.*" } }] })");
    const auto error_of = [&](const std::string& user, const std::string& subject) {
      real.use_context(fmt::format(R"("user": "{}", "password": "p")", user));
      const auto connection = net::NatsConnection::open(real.settings);
      REQUIRE(connection);
      return (*connection)->request(subject, "", 2s).error().what;
    };
    CHECK(error_of("mute", "orders.new").contains(R"(Violation for Publish to "orders.new")"));
    CHECK(error_of("deaf", "orders.new").contains("Violation for Subscription to"));
    CHECK(!error_of("mute", "other").contains("Violation"));
  }

  TEST_CASE("publishing to a frozen server fails once its buffers are full") {
    RealServer real("");
    real.settings.reconnect = net::ConnectSettings::Reconnect::none;
    real.settings.write_timeout = 100ms;
    const auto connection = net::NatsConnection::open(real.settings);
    REQUIRE(connection);
    ::kill(real.server.pid(), SIGSTOP);
    const std::string data(500'000, 'x');
    int published = 0;
    while (published < 1000 && (*connection)->publish("a", data))
      ++published;
    ::kill(real.server.pid(), SIGCONT);
    CHECK(published < 1000);
  }

  TEST_CASE("connections that share threads add none, and notice when their server exits") {
    RealServer real("");
    real.settings.reconnect = net::ConnectSettings::Reconnect::none;
    real.settings.is_unbuffered = real.settings.shares_threads = true;
    const std::string payload(900'000, 'x');  // more than the socket takes at once
    std::vector<std::unique_ptr<net::NatsConnection>> connections;
    const auto add_echo = [&] {
      auto opened = net::NatsConnection::open(real.settings);
      REQUIRE(opened);
      auto& connection = *connections.emplace_back(*std::move(opened));
      const auto subject = fmt::format("echo.{}", connections.size());
      REQUIRE(connection.subscribe(subject, "", [&connection](const net::Message& message) {
        static_cast<void>(connection.publish(message.reply, message.data));
      }));
      const auto response = connection.request(subject, payload, 30s);
      REQUIRE(response);
      CHECK(response->data.size() == payload.size());
    };
    const auto count_threads = [] {
      return std::ranges::distance(base::fs::directory_iterator("/proc/self/task"));
    };
    add_echo();
    const auto threads = count_threads();
    while (connections.size() < 20)
      add_echo();
    CHECK(count_threads() <= threads);

    connections.resize(10);
    real.server.signal(SIGKILL);
    support::eventually("all connections are closed", [&] {
      return std::ranges::all_of(connections,
                                 [](const auto& one) { return one->server().empty(); });
    });
  }

  TEST_CASE("a CA file replaces the system's CAs") {
    const support::Authority of_system;
    const support::Authority other;
    const support::ScopedVariable system_cas("SSL_CERT_FILE", of_system.file().string());
    RealServer real(of_system.tls_block(of_system.issue("server", "server")));
    real.settings.servers = {fmt::format("tls://127.0.0.1:{}", real.server.port())};
    CHECK(real.find_error() == std::string());
    real.settings.auth.ca = other.file();
    CHECK(real.find_error().contains("TLS handshake failed"));
    real.settings.auth.ca = of_system.file();
    CHECK(real.find_error() == std::string());
  }

  TEST_CASE("a subject with whitespace is not sent") {
    const RealServer real("");
    const auto connection = net::NatsConnection::open(real.settings);
    REQUIRE(connection);
    CHECK_FALSE((*connection)->publish("a b", "x"));
    CHECK_FALSE((*connection)->publish("a 0\r\n\r\nPUB b", "x"));
    CHECK((*connection)->publish("a.b", "x"));
    CHECK((*connection)->flush(10s));
  }

  TEST_CASE("a user who may subscribe only below the context's inbox prefix gets responses") {
    RealServer real(R"(system_account: SYS
        accounts { SYS { users: [{ user: ops, password: p, permissions { subscribe: "_OPS.>" } }] } })");
    real.use_context(R"("user": "ops", "password": "p", "inbox_prefix": "_OPS")");
    const auto connection = net::NatsConnection::open(real.settings);
    REQUIRE(connection);
    CHECK((*connection)->request("$SYS.REQ.SERVER.PING", "", 10s));
  }

  TEST_CASE("a context's password may be in a variable, a file, a data URI or 1Password") {
    RealServer real("authorization { user: app, password: sesame }");
    const auto& dir = real.server.dir();
    dir.file("password", "sesame\n");
    REQUIRE(base::write_file(dir / "op",
                             "#!/bin/sh\n[ \"$1 $2\" = 'read op://a b/c' ] && echo sesame\n",
                             base::FileMode::executable));
    const support::ScopedVariable path("PATH", dir.path().string());
    const support::ScopedVariable variable("NATSCTL_TEST_SECRET", "sesame");
    for (const std::string value : {"sesame",
                                    "env://NATSCTL_TEST_SECRET",
                                    "file://${XDG_CONFIG_HOME}/password",
                                    "FILE://$XDG_CONFIG_HOME/password",
                                    "data:;base64,c2VzYW1l",
                                    "op://a b/c"}) {
      CAPTURE(value);
      real.use_context(fmt::format(R"("User": "app", "Password": "{}", "nkey": "/unused")", value));
      CHECK(real.find_error() == std::string());
    }
  }

  TEST_CASE("a field of a context that natsctl cannot honor is an error that names it") {
    RealServer real("");
    for (const std::string name :
         {"nsc", "socks_proxy", "user_jwt", "windows_cert_store", "creds"}) {
      real.use_context(fmt::format(R"("{}": "data:;base64,c2VzYW1l")", name));
      const auto error = real.find_error();
      CAPTURE(error);
      CHECK(error.contains("`" + name + "`"));
      CHECK(!error.contains("c2VzYW1l"));
    }
  }
}
