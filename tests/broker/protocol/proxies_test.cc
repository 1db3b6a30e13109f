// SPDX-License-Identifier: Apache-2.0

// Connections through proxies, with nats-broker and nats-server 2.12 and newer: load balancers that
// forward the client's address, and trusted proxies that sign for clients.
#include "nats/nkey.h"
#include "tests/support/eventually.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using base::Json;
using nats::NkeyKind;
using support::KeyPair;
using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

constexpr char kRejected[] = "-ERR 'Authorization Violation'";

Json connz(const ServerProcess& server, const std::string& query = {}) {
  return support::http_get(server.monitor_port(), "/connz" + query).json()["connections"];
}

// ---- PROXY protocol

// Checks the response to a client after the PROXY `header`, and its address in /connz.
void expect_address(const ServerProcess& server,
                    std::string_view header,
                    const std::string& ip,
                    std::int64_t port) {
  Wire client(server.port());
  REQUIRE(client.send_bytes(std::string(header) +
                            "CONNECT {\"verbose\":false,\"protocol\":1}\r\nPING\r\n"));
  const Json info = client.info();
  CHECK(info.find("client_ip") == nullptr);  // it would be that of the load balancer
  CHECK(client.line_with("PONG") == "PONG");
  const Json shown = connz(server).items().back();
  CHECK(shown["ip"].text() == ip);
  if (port != 0) CHECK(shown["port"].integer() == port);
}

void proxy_header_sets_client_address(const Release& release) {
  const ServerProcess server(
      {.release = release, .config = "proxy_protocol: true\n", .monitored = true});
  expect_address(server, "PROXY TCP4 192.0.2.7 192.0.2.1 50000 4222\r\n", "192.0.2.7", 50000);
  expect_address(server, "PROXY TCP6 2001:db8::7 2001:db8::1 50001 4222\r\n", "2001:db8::7", 50001);
  expect_address(server, "PROXY UNKNOWN\r\n", "127.0.0.1", 0);
  expect_address(server, "", "127.0.0.1", 0);
  const std::string begin("\r\n\r\n\0\r\nQUIT\n", 12);
  expect_address(
      server,
      begin + std::string("\x21\x11\x00\x0c\xc0\x00\x02\x08\xc0\x00\x02\x01\xc3\x50\x10\x7e", 16),
      "192.0.2.8",
      50000);
  expect_address(server, begin + std::string("\x20\x00\x00\x00", 4), "127.0.0.1", 0);  // LOCAL
}

void invalid_header_is_rejected(const Release& release) {
  const ServerProcess server({.release = release, .config = "proxy_protocol: true\n"});
  for (const std::string header : {"PROXY TCP4 192.0.2.7\r\n",
                                   "PROXY TCP4 ::1 192.0.2.1 50000 4222\r\n",
                                   "PROXY UDP4 192.0.2.7 192.0.2.1 50000 4222\r\n",
                                   "PROXY TCP4 192.0.2.7 192.0.2.1 70000 4222\r\n"}) {
    CAPTURE(header);
    Wire client(server.port());
    REQUIRE(client.send_bytes(header + "PING\r\n"));
    CHECK(client.rest().find("PONG") == std::string::npos);
  }
  CHECK(server.log().find("Error reading PROXY protocol header from 127.0.0.1:") !=
        std::string::npos);
}

// ---- trusted proxies

const KeyPair& known() {
  static const KeyPair key = KeyPair::named(NkeyKind::server, "known proxy");
  return key;
}

std::string trusting_config() {
  return fmt::format(
      "proxies {{ trusted: [ {{ key: {} }} ] }}\n"
      "authorization {{ users: [ {{ user: ann, password: p, proxy_required: true }},"
      " {{ user: bob, password: p }} ] }}\n",
      known().public_key());
}

// Returns the response to `user` when connected through the proxy with `key`; null: without a
// proxy.
std::string answer_to(const ServerProcess& server, const std::string& user, const KeyPair* key) {
  Wire client(server.port());
  const std::string nonce = client.info()["nonce"].text();
  CHECK_FALSE(nonce.empty());
  Json connect = Json::object({{"verbose", false}, {"user", user}, {"pass", "p"}});
  if (key != nullptr) connect.set("proxy_sig", key->sign(nonce));
  client.send("CONNECT " + connect.dump());
  client.send("PING");
  const std::string result = client.line();
  if (result == "PONG" && key != nullptr)
    CHECK(connz(server).items().back()["proxy"]["key"].text() == key->public_key());
  return result;
}

void proxy_required_needs_trusted_proxy(const Release& release) {
  const ServerProcess server({.release = release, .config = trusting_config(), .monitored = true});
  const KeyPair strange = KeyPair::named(NkeyKind::server, "strange proxy");
  CHECK(answer_to(server, "ann", &known()) == "PONG");
  CHECK(answer_to(server, "bob", &known()) == "PONG");
  CHECK(answer_to(server, "bob", nullptr) == "PONG");
  CHECK(answer_to(server, "ann", nullptr) == kRejected);
  CHECK(answer_to(server, "bob", &strange) == kRejected);
  support::eventually("two refusals are listed", [&] {
    const Json closed = connz(server, "?state=closed");
    int needed = 0;
    int strangers = 0;
    for (const Json& each : closed.items()) {
      needed += each["reason"].text() == "Proxy Required" ? 1 : 0;
      strangers += each["reason"].text() == "Proxy Not Trusted" ? 1 : 0;
    }
    return needed == 1 && strangers == 1;
  });
  const Json varz = support::http_get(server.monitor_port(), "/varz").json();
  CHECK(varz["proxies"]["trusted"].items().front()["key"].text() == known().public_key());
}

// ---- HTTP proxies

// The proxy requires credentials and connects to a hub, which the test also provides.
void leaf_nodes_dial_through_a_proxy(const Release& release) {
  support::WireListener listener;
  const ServerProcess server(
      {.release = release,
       .config =
           fmt::format("leafnodes {{ reconnect: 1, remotes: [ {{ url: \"nats://127.0.0.1:7422\",\n"
                       "  proxy {{ url: \"http://127.0.0.1:{}\", username: ann, password: p }} "
                       "}} ] }}\n",
                       listener.port())});
  Wire refused = listener.accept();
  CHECK(refused.line() == "CONNECT 127.0.0.1:7422 HTTP/1.1");
  CHECK(refused.line() == "Host: 127.0.0.1:7422");
  CHECK(refused.line_with("Proxy-Authorization:") == "Proxy-Authorization: Basic YW5uOnA=");
  CHECK(refused.line().empty());
  refused.send("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n");
  server.wait_for_log("proxy CONNECT failed: 403 Forbidden");
  Wire hub = listener.accept();
  while (!hub.line().empty())
    continue;
  hub.send_bytes("HTTP/1.1 200 OK\r\n\r\n");
  hub.send(R"(INFO {"server_id":"NHUB","server_name":"HUB","version":"2.10.27","proto":1,)"
           R"("host":"127.0.0.1","port":7422,"headers":true,"max_payload":1048576,)"
           R"("leafnode_urls":["127.0.0.1:7422"],"client_id":5,"nonce":"abc"})");
  CHECK(hub.line_with("CONNECT ").find("\"remote_account\":\"$G\"") != std::string::npos);
}

void on_both(void (*check)(const Release&)) {
  for (const Release& release : {Release::real("newest"), Release::broker()}) {
    CAPTURE(release.binary.string());
    check(release);
  }
}

}  // namespace

TEST_SUITE("protocol: proxies") {
  TEST_CASE("a PROXY header sets the client address") {
    on_both(proxy_header_sets_client_address);
  }
  TEST_CASE("an invalid PROXY header closes the connection") {
    on_both(invalid_header_is_rejected);
  }
  TEST_CASE("leaf nodes dial through an HTTP proxy, and the log has its refusal") {
    on_both(leaf_nodes_dial_through_a_proxy);
  }
  TEST_CASE("users that require a proxy are admitted only through a trusted one") {
    on_both(proxy_required_needs_trusted_proxy);
  }
}
