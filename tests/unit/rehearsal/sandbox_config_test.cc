// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_config.h"

#include "tests/support/server_config.h"

#include <doctest/doctest.h>

using nats::ConfigValue;
using rehearsal::SandboxServer;

namespace {

SandboxServer server(const std::string& name, int port, const std::string& text) {
  SandboxServer server;
  server.node.name = name;
  server.node.client = {.host = "127.0.0.1", .port = port};
  server.node.route = {.host = "127.0.0.1", .port = port + 1};
  server.node.monitor = {.host = "127.0.0.1", .port = port + 2};
  server.node.executor.dir = "/sandbox/state/" + name;
  server.original.client = {.host = name + ".example.net", .port = 4222};
  server.cluster = "shop";
  server.original_config = support::server_config(text);
  server.gateway_port = port + 3;
  server.leaf_port = port + 4;
  server.websocket_port = port + 5;
  return server;
}

std::vector<std::string> texts(const ConfigValue& list) {
  std::vector<std::string> all;
  for (const auto& item : list.items())
    all.push_back(item.as_text());
  return all;
}

}  // namespace

TEST_SUITE_BEGIN("rehearsal: configs of the sandbox");

TEST_CASE("only addresses and paths of a usual config are replaced") {
  std::vector<std::string> left_out;
  const auto configs = rehearsal::make_sandbox_configs(
      {server("a",
              1000,
              "listen: 0.0.0.0:4222, client_advertise: a.example.net, http: 8222\n"
              "log_file: /var/log/nats.log, pid_file: /run/nats.pid, syslog: true\n"
              "max_payload: 2MB\n"
              "cluster { name: shop, port: 6222, routes: [\"nats://u:p@b.example.net:6222\"] }\n"
              "jetstream { store_dir: /data, domain: hub, limits { max_ack_pending: 5 } }\n"
              "websocket { port: 443, no_tls: true }\n"),
       server("b", 2000, "cluster { name: shop }\n")},
      left_out);
  REQUIRE(configs.size() == 2);
  const auto& config = configs.front().tree();
  CHECK(config.find("listen")->as_text() == "127.0.0.1:1000");
  CHECK(config.find("http")->as_text() == "127.0.0.1:1002");
  for (const auto* key : {"client_advertise", "log_file", "pid_file", "syslog"})
    CHECK_FALSE(config.find(key));
  CHECK(config.find("max_payload")->as_integer() == 2 * 1024 * 1024);
  CHECK(texts(*config.find("cluster")->find("routes")) ==
        std::vector<std::string>{"nats-route://u:p@127.0.0.1:2001/"});
  CHECK(config.find("cluster")->find("listen")->as_text() == "127.0.0.1:1001");
  const auto* jetstream = config.find("jetstream");
  CHECK(jetstream->find("store_dir")->as_text() == "/sandbox/jetstream/a");
  CHECK(jetstream->find("domain")->as_text() == "hub");
  CHECK(jetstream->find("limits")->find("max_ack_pending")->as_integer() == 5);
  CHECK(config.find("websocket")->find("listen")->as_text() == "127.0.0.1:1005");
  CHECK(left_out.empty());
}

TEST_CASE("a hostile config cannot reach outside the sandbox, and the removed keys are reported") {
  std::vector<std::string> left_out;
  const auto configs = rehearsal::make_sandbox_configs(
      {server(
           "a",
           1000,
           "\"log_f\u0130le\": /evil, key_of_tomorrow: /evil, ocsp_cache { local_store: /evil }\n"
           "jetstream: enabled, JetStream { store_dir: /evil }\n"
           "cluster { port: 6222 }, CLUSTER { routes: [ 'nats://evil:1' ] }\n"
           "leafnodes { listen: 'evil:7422', port: 0\n"
           "            remotes: [ { url: '//evil/://b.example.net:7422' } ] }\n"),
       server("b", 2000, "leafnodes { port: 7422 }\n")},
      left_out);
  const auto text = configs.front().text();
  CHECK_MESSAGE(text.find("evil") == std::string::npos, text);
  CHECK(left_out == std::vector<std::string>{"the config key \"key_of_tomorrow\"",
                                             "the config key \"ocsp_cache\""});
}

TEST_CASE("JetStream has the limits of the running server where the config has none") {
  std::vector<std::string> left_out;
  auto own = server("a", 1000, "jetstream: enabled\n");
  own.jetstream_limits = {.file = 5000, .memory = 1000};
  auto limited = server("b", 2000, "jetstream { max_file: 70 }\n");
  limited.jetstream_limits = own.jetstream_limits;
  const auto configs = rehearsal::make_sandbox_configs(
      {own, limited, server("c", 3000, "jetstream: disabled\n")}, left_out);
  CHECK(configs[0].tree().find("jetstream")->find("max_file_store")->as_integer() == 5000);
  CHECK(configs[0].tree().find("jetstream")->find("max_memory_store")->as_integer() == 1000);
  CHECK(configs[1].jetstream().limits.file == 70);
  CHECK(configs[2].tree().find("jetstream")->as_text() == "disabled");
}

TEST_CASE("gateways and leaf nodes are redirected to the sandbox, or reported as omitted") {
  std::vector<std::string> left_out;
  auto west = server("w",
                     2000,
                     "gateway { name: west, port: 7222, gateways: [] }\n"
                     "leafnodes { port: 7422 }\n");
  west.cluster = "west";
  const auto configs = rehearsal::make_sandbox_configs(
      {server("a",
              1000,
              "gateway { name: shop, port: 7222, gateways: [\n"
              "  { name: west, url: \"nats://g:s@w.example.net:7222\", tls { timeout: 3 } }\n"
              "  { name: east, url: \"nats://e.example.net:7222\" } ] }\n"
              "leafnodes { remotes: [ { url: \"nats-leaf://l:p@w.example.net\", account: APP }\n"
              "  { url: \"nats-leaf://hub.example.net:7000\", credentials: /hub.creds } ] }\n"),
       west},
      left_out);
  const auto& gateways = configs[0].tree().find("gateway")->find("gateways")->items();
  REQUIRE(gateways.size() == 2);
  CHECK(gateways[1].find("name")->as_text() == "west");
  CHECK(gateways[1].find("tls")->find("timeout")->as_integer() == 3);
  CHECK(texts(*gateways[1].find("urls")) == std::vector<std::string>{"nats://g:s@127.0.0.1:2003"});
  const auto& remotes = configs[0].tree().find("leafnodes")->find("remotes")->items();
  REQUIRE(remotes.size() == 1);
  CHECK(remotes[0].find("account")->as_text() == "APP");
  CHECK(texts(*remotes[0].find("urls")) ==
        std::vector<std::string>{"nats-leaf://l:p@127.0.0.1:2004"});
  CHECK(left_out == std::vector<std::string>{"the gateways to cluster 'east'",
                                             "the leaf node connection to hub.example.net:7000"});
}

TEST_SUITE_END();
