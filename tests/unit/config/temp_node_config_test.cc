// SPDX-License-Identifier: Apache-2.0
#include "config/temp_node_config.h"

#include "base/wait.h"
#include "cluster/io/poller.h"
#include "cluster/io/system_account.h"
#include "config/access.h"
#include "config/temp_node_addresses.h"
#include "nats/config_parser.h"
#include "net/port_check.h"
#include "plan/plan_reader.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"
#include "tests/support/wire.h"

#include <algorithm>
#include <map>
#include <ranges>

#include <base/process.h>
#include <doctest/doctest.h>

namespace {

using nats::ConfigValue;

struct Derivation {
  support::TempDir dir;
  plan::Plan plan;

  Derivation() {
    plan.cluster = "demo";
    plan.nodes.resize(2);
    plan.nodes[0].name = "A";
    plan.nodes[0].route = {"127.0.0.1", 6222};
    plan.nodes[1].name = "B";
    plan.nodes[1].route = {"127.0.0.1", 6333};
    plan.temp_node = plan::TempNode{};
    plan.temp_node->copy_from = "A";
    plan.temp_node->node.name = "C";
    plan.temp_node->node.client = {"127.0.0.1", 4444};
    plan.temp_node->node.route = {"127.0.0.1", 6444};
    plan.temp_node->node.monitor = {"127.0.0.1", 8444};
  }

  void configs(const std::string& a, const std::string& b) {
    plan.nodes[0].config = dir.file("a.conf", a);
    plan.nodes[1].config = dir.file("b.conf", b);
  }

  ConfigValue made() {
    const auto text = config::write_temp_config(plan, config::read_server_configs(plan));
    if (!text) throw std::runtime_error(text.error().what);
    return *nats::parse_config(*text, dir / "C.conf");
  }
};

// Returns the temporary node's config for a plan file with one member and these keys.
base::Result<config::ServerConfig> temp_config_beside(const std::string& addresses,
                                                      const std::string& member,
                                                      const std::string& temp_node = "use: auto") {
  const support::TempDir dir;
  dir.file("a.conf", member);
  base::Problems problems;
  auto plan = plan::parse_plan(dir / "plan.yaml",
                               "apiVersion: natsctl/v1\nkind: ClusterPlan\n"
                               "release: { version: 2.10.27 }\n"
                               "nodes: [ { name: A, config: a.conf, " +
                                   addresses + " } ]\ntemp_node: { " + temp_node + " }\n",
                               problems);
  REQUIRE_MESSAGE(plan, base::to_text(problems));
  if (plan->temp_node->node.line == 0) config::settle_temp_addresses(*plan);
  const auto text = TRY(config::write_temp_config(*plan, config::read_server_configs(*plan)));
  return config::ServerConfig(TRY(nats::parse_config(text, "temp.conf")));
}

support::ServerProcess start_temp_node(const support::Release& release,
                                       const support::ServerProcess& a,
                                       const support::ServerProcess& b) {
  Derivation derive;
  derive.configs("", "");
  derive.plan.release.version = release.version;
  derive.plan.nodes[0].route.port = a.cluster_port();
  derive.plan.nodes[1].route.port = b.cluster_port();
  auto& node = derive.plan.temp_node->node;
  for (auto* address : {&node.client, &node.route, &node.monitor})
    address->port = support::free_port();
  const auto text =
      config::write_temp_config(derive.plan, config::read_server_configs(derive.plan));
  REQUIRE(text);
  return support::ServerProcess({.release = release,
                                 .name = "C",
                                 .config = *text,
                                 .monitored = true,
                                 .port = node.client.port,
                                 .monitor_port = node.monitor.port});
}

// Counts the peers that a server has dialed through its configured routes, with every connection.
std::size_t count_configured_peers(const support::ServerProcess& server) {
  const auto varz = support::http_get(server.monitor_port(), "/varz").json();
  const auto pool_size = varz["cluster"]["pool_size"].integer();
  const auto expected = pool_size + 1;  // with the system account's route, or the only one of 2.9
  const auto routez = support::http_get(server.monitor_port(), "/routez").json();
  std::map<std::string, int> connections;
  for (const auto& route : routez["routes"].items()) {
    if (route["is_configured"].boolean()) ++connections[route["remote_id"].text()];
  }
  return static_cast<std::size_t>(std::ranges::count(std::views::values(connections), expected));
}

const std::string kUsers =
    "authorization { users: [ {user: a, password: \"p w\"}, {user: b, password: x, "
    "permissions: {subscribe: [\"in.>\", \"q.* workers\"]}} ] }\n";
const std::string kConfig =
    "server_name: A\nport: 4222\nhttp_port: 8222\nmax_payload: 2MB\npid_file: \"/tmp/a.pid\"\n"
    "jetstream { store_dir: \"/data\" }\nlame_duck_duration: \"30s\"\n"
    "include \"users.conf\"\n"
    "cluster { name: demo, listen: \"127.0.0.1:6222\", no_advertise: false\n"
    "  authorization { user: r, password: \"w@\" }\n  routes: [ \"nats://r:w@127.0.0.1:6333\" ] }\n"
    "leafnodes { port: 7422 }\n"
    "tls { cert_file: \"certs/a.pem\", key_file: \"/etc/a.key\" }\n";

}  // namespace

TEST_SUITE("config: temporary node config") {
  TEST_CASE("the temporary node has the JetStream domains of the members, but no JetStream") {
    Derivation derive;
    derive.dir.file("users.conf", kUsers);
    const auto member = kConfig + "jetstream { domain: hub }\ndefault_js_domain { \"$G\": hub }\n";
    derive.configs(member, member);
    const auto config = derive.made();
    CHECK(config.find("jetstream")->find("domain")->as_text() == "hub");
    CHECK_FALSE(config.find("jetstream")->find("enabled")->as_boolean());
    CHECK(config.find("default_js_domain") != nullptr);
  }

  TEST_CASE(
      "the temporary node has the member's users, limits and route credentials, and its own "
      "paths") {
    Derivation derive;
    derive.dir.file("users.conf", kUsers);
    derive.configs(kConfig, kConfig);
    derive.plan.release.version = "2.15.1";
    const auto config = derive.made();
    CHECK(config.find("server_name")->as_text() == "C");
    CHECK(config.find("listen")->as_text() == "127.0.0.1:4444");
    CHECK(config.find("http")->as_text() == "127.0.0.1:8444");
    CHECK(config.find("lame_duck_duration")->as_text() == "30s");
    CHECK(config.find("max_payload")->as_integer() == 2 * 1024 * 1024);
    for (const auto* gone : {"port", "http_port", "jetstream", "pid_file", "leafnodes"}) {
      CAPTURE(gone);
      CHECK(config.find(gone) == nullptr);
    }
    const auto* cluster = config.find("cluster");
    CHECK(cluster->find("name")->as_text() == "demo");
    CHECK(cluster->find("listen")->as_text() == "127.0.0.1:6444");
    REQUIRE(cluster->find("routes")->items().size() == 2);
    CHECK(cluster->find("routes")->items()[1].as_text() ==
          "nats-route://r:w%40@[::ffff:127.0.0.1]:6333/");
    CHECK(config.find("tls")->find("cert_file")->as_text() ==
          (derive.dir / "certs/a.pem").string());
    CHECK(config.find("tls")->find("key_file")->as_text() == "/etc/a.key");
    const auto member = config::read_server_config(derive.plan.nodes[0]);
    CHECK(config::access_differences(*member, config::ServerConfig(config)).empty());
  }

  // With another spelling, about one in 150 starts of 2.10.27 loses a route to a member on 2.9.
  TEST_CASE("the routes of the temporary node are spelled as nats-server spells a peer's URL") {
    Derivation derive;
    derive.configs("", "");
    derive.plan.release.version = "2.10.27";
    const auto config = derive.made();
    const auto& routes = config.find("cluster")->find("routes")->items();
    REQUIRE(routes.size() == 2);
    CHECK(routes[1].as_text() == "nats-route://127.0.0.1:6333/");
  }

  TEST_CASE("the temporary node keeps dialing a member that it has once discovered") {
    for (const auto& release : support::Release::installed()) {
      CAPTURE(release.version);
      support::ServerProcess a({.release = release, .clustered = true, .cluster_name = "demo"});
      support::ServerProcess b({.release = release,
                                .name = "B",
                                .clustered = true,
                                .cluster_name = "demo",
                                .routes = {a.cluster_port()}});
      const auto temp = start_temp_node(release, a, b);
      const auto is_connected_to = [&](std::size_t members) {
        support::eventually("the temporary node has dialed its routes",
                            [&] { return count_configured_peers(temp) == members; });
      };
      is_connected_to(2);
      b.stop();
      is_connected_to(1);
      b.start();  // A tells the temporary node about it
      is_connected_to(2);

      a.stop();
      b.stop();
      is_connected_to(0);
      b.start();  // no server does
      is_connected_to(1);
    }
  }

  TEST_CASE("the temporary node has the member's gateways on its own port") {
    Derivation derive;
    const std::string config =
        kUsers +
        "cluster { name: demo, listen: \"127.0.0.1:6222\" }\n"
        "gateway { name: demo, listen: \"127.0.0.1:7222\", advertise: \"a:7222\"\n"
        "  authorization { user: gw, password: s }\n"
        "  gateways: [ { name: west, url: \"nats://w:7222\" } ] }\n";
    derive.configs(config, config);
    const auto made = derive.made();
    const auto* gateway = made.find("gateway");
    REQUIRE(gateway != nullptr);
    CHECK(gateway->find("name")->as_text() == "demo");
    CHECK(gateway->find("listen")->as_text() == "127.0.0.1:-1");
    CHECK(gateway->find("advertise") == nullptr);
    CHECK(gateway->find("authorization")->find("user")->as_text() == "gw");
    REQUIRE(gateway->find("gateways")->items().size() == 1);
    CHECK(gateway->find("gateways")->items()[0].find("url")->as_text() == "nats://w:7222");
  }

  TEST_CASE("a temporary Pod listens on any address and advertises its name") {
    Derivation derive;
    derive.configs(kUsers + "cluster { listen: \"0.0.0.0:6222\", advertise: \"a:6222\" }\n",
                   kUsers);
    auto& node = derive.plan.temp_node->node;
    node.executor.type = "kubernetes";
    node.executor.dir = "/etc/natsctl";
    node.client.host = node.route.host = node.monitor.host = "natsctl-c.shop";
    const auto config = derive.made();
    CHECK(config.find("listen")->as_text() == "0.0.0.0:4444");
    CHECK(config.find("client_advertise")->as_text() == "natsctl-c.shop:4444");
    CHECK(config.find("http")->as_text() == "0.0.0.0:8444");
    CHECK(config.find("cluster")->find("listen")->as_text() == "0.0.0.0:6444");
    CHECK(config.find("cluster")->find("advertise")->as_text() == "natsctl-c.shop:6444");
  }

  TEST_CASE("a temporary Pod keeps a port on the loopback if the member does") {
    Derivation derive;
    derive.configs("http: localhost:8222", "");
    auto& node = derive.plan.temp_node->node;
    node.executor.type = "kubernetes";
    node.client.host = node.route.host = node.monitor.host = "natsctl-c.shop";
    const auto config = derive.made();
    CHECK(config.find("listen")->as_text() == "0.0.0.0:4444");
    CHECK(config.find("http")->as_text() == "localhost:8444");
  }

  TEST_CASE("no listener binds more widely than the member's, unless the plan sets its address") {
    using config::Listener;
    const std::string addresses =
        "client: '10.0.0.1:4222', route: '192.0.2.1:6222', monitor: '10.9.0.1:8222'";
    const std::string member =
        "listen: 10.0.0.1:4222, http: 10.9.0.1:8222, cluster { listen: 192.0.2.1:6222 }\n"
        "gateway { name: demo, listen: 10.7.0.1:7222 }";
    const auto placed = temp_config_beside(addresses, member);
    REQUIRE(placed);
    CHECK(placed->address(Listener::clients).text() == "10.0.0.1:4322");
    CHECK(placed->address(Listener::cluster).text() == "192.0.2.1:6322");
    CHECK(placed->tree().find("gateway")->find("listen")->as_text() == "10.7.0.1:-1");
    CHECK(placed->http_address().text() == "10.9.0.1:8322");

    // On all interfaces, the addresses in the plan may be those of a NAT gateway.
    const auto wildcard = temp_config_beside(addresses, "http_port: 8222");
    REQUIRE(wildcard);
    CHECK(wildcard->address(Listener::clients).host == "192.0.2.1");
    CHECK(wildcard->http_address().host == "192.0.2.1");

    const auto chosen =
        temp_config_beside(addresses, member, "client: '10.0.0.1:4444', route: 6444");
    REQUIRE(chosen);
    CHECK(chosen->http_address().text() == "10.9.0.1:8444");
    const auto apart =
        temp_config_beside(addresses, member, "client: '10.0.0.9:4444', route: 6444");
    REQUIRE(apart);
    CHECK(apart->address(Listener::clients).text() == "10.0.0.9:4444");
    CHECK(apart->http_address().text() == "127.0.0.1:8444");

    const std::string proxied = "client: '10.0.0.1:4222', route: 6222, monitor: 80";
    CHECK_FALSE(temp_config_beside(proxied, "http: 127.0.0.1:8222"));
    CHECK(temp_config_beside(proxied, "http: 127.0.0.1:8222", "monitor: '10.0.0.1:8444'"));
  }

  TEST_CASE("clients on other hosts can reach the temporary node if they can reach the member") {
    const auto host_beside = [](const std::string& member) {
      const auto config =
          temp_config_beside("client: '127.0.0.1:4222', route: '192.0.2.1:6222'", member);
      REQUIRE(config);
      return config->address(config::Listener::clients).host;
    };
    CHECK(host_beside("port: 4222") == "192.0.2.1");
    CHECK(host_beside("listen: 127.0.0.1:4222") == "127.0.0.1");
  }

  TEST_CASE("an old temp_node.binary gets no config with which it would admit anonymous clients") {
    Derivation derive;
    derive.plan.release.version = "2.10.27";
    auto& binary = derive.plan.temp_node->binary;
    const auto write = [&] {
      return config::write_temp_config(derive.plan, config::read_server_configs(derive.plan));
    };
    derive.configs(kUsers, kUsers);
    CHECK(derive.made().find("accounts") != nullptr);
    binary = support::Release::real("2.9").binary;
    CHECK(derive.made().find("accounts") == nullptr);

    const auto with_system =
        kUsers + "accounts { SYS { users: [ { user: s, password: s } ] } }, system_account: SYS";
    derive.configs(with_system, with_system);
    CHECK_FALSE(write());
    binary = support::Release::real("2.10").binary;
    CHECK(write());
  }

  TEST_CASE("a temporary node with different privileges than the member gets only safe keys") {
    Derivation derive;
    const config::ServerConfig member(*nats::parse_config(
        kUsers + "max_payload: 2MB, ocsp_cache { local_store: /evil }, tomorrow: /evil", "a.conf"));
    bool is_foreign = true;
    SUBCASE("next to a container") {
      derive.plan.nodes[0].executor.type = "docker";
    }
    SUBCASE("on another host") {
      derive.plan.temp_node->node.executor = {.type = "ssh", .dir = "/state/C", .host = "h9"};
    }
    SUBCASE("next to the member's process") {
      is_foreign = false;
    }
    for (const auto write : {+[](const plan::Plan& plan,
                                 const config::ServerConfigs& configs,
                                 findings::Findings* found) {
                               return config::write_temp_config(plan, configs, found);
                             },
                             &config::write_access_config}) {
      findings::Findings found;
      const auto text = write(derive.plan, {{"A", member}, {"B", member}}, &found);
      REQUIRE(text);
      CHECK(text->find("max_payload") != std::string::npos);
      CHECK((text->find("/evil") == std::string::npos) == is_foreign);
      REQUIRE(found.size() == (is_foreign ? 1 : 0));
      if (is_foreign) CHECK(found[0].what.ends_with(R"("ocsp_cache", "tomorrow".)"));
    }
  }

  TEST_CASE("the name of the cluster adds no key to the config of the temporary node") {
    Derivation derive;
    derive.configs(kUsers, kUsers);
    derive.plan.cluster = "demo\nlog_file: /evil\n#";
    CHECK(derive.made().find("log_file") == nullptr);
  }

  TEST_CASE("an access-only node has only natsctl's users") {
    Derivation derive;
    const std::string member =
        "accounts {\n"
        "  OPS { users: [ {user: ops, password: x} ] }\n"
        "  APP { jetstream: enabled, exports: [ {service: q} ], users: [ {user: a, password: x} ] "
        "}\n"
        "}\n"
        "system_account: OPS\nno_auth_user: a\n"
        "cluster { name: demo, no_advertise: false }\n";
    derive.configs(member, "token: never read");
    const auto configs = config::read_server_configs(derive.plan);
    const auto text = config::write_access_config(derive.plan, configs);
    REQUIRE(text);
    const auto config = *nats::parse_config(*text, derive.dir / "C.conf");
    const auto only_user = [](const ConfigValue* block) {
      const auto& users = block->find("users")->items();
      REQUIRE(users.size() == 1);
      return users[0].find("user")->as_text();
    };
    const auto* accounts = config.find("accounts");
    CHECK(only_user(accounts->find("OPS")) == "natsctl");
    CHECK(only_user(accounts->find("APP")) == "natsctl@APP");
    const auto& global = config.find("authorization")->find("users")->items();
    REQUIRE(global.size() == 2);
    CHECK(global[0].find("user")->as_text() == "natsctl@$G");
    CHECK(accounts->find("APP")->find("jetstream") != nullptr);  // or its API does not respond
    CHECK(accounts->find("APP")->find("exports") != nullptr);
    // Clients without a login become a user who may not connect.
    CHECK(config.find("no_auth_user")->as_text() == global[1].find("user")->as_text());
    CHECK(global[1].find("allowed_connection_types") != nullptr);
    CHECK(config.find("cluster")->find("no_advertise")->as_boolean());
    CHECK(*text != *config::write_access_config(derive.plan, configs));  // another password
  }

  TEST_CASE("a real access-only node admits only natsctl, whatever auth the members use") {
    for (const auto* member : {"",
                               "authorization { token: t }",
                               "authorization { user: u, password: p }",
                               "authorization { users: [ {user: u, password: p} ] }",
                               "accounts: [ ONE, TWO ]",
                               "accounts { APP { users: [ {user: u, password: p} ] } }"}) {
      CAPTURE(member);
      Derivation derive;
      derive.configs(member, member);
      const auto text =
          config::write_access_config(derive.plan, config::read_server_configs(derive.plan));
      REQUIRE(text);
      const auto file = derive.dir.file("C.conf", *text);
      for (const auto* line : {"2.9", "2.10", "newest"}) {
        const auto outcome = base::run_command(
            {{support::Release::real(line).binary.string(), "-t", "-c", file.string()}});
        CAPTURE(outcome->output);
        CHECK(outcome->ok());
      }
    }
  }

  TEST_CASE("access to the temporary node needs neither the cluster CA nor a client certificate") {
    const support::Authority authority;
    const auto member = authority.tls_block(authority.issue("server", "A"), "verify_and_map: true");
    Derivation derive;
    derive.configs(member, member);
    auto& temp = *derive.plan.temp_node;
    temp.node.executor.dir = derive.dir / "";
    for (auto* address : {&temp.node.client,
                          &temp.node.route,
                          &temp.node.monitor,
                          &derive.plan.nodes[0].route,
                          &derive.plan.nodes[1].route})
      address->port = support::free_port();
    const auto text =
        config::write_access_config(derive.plan, config::read_server_configs(derive.plan));
    REQUIRE(text);
    derive.dir.file("C.conf", *text);
    derive.dir.file("C.pem", *config::issue_access_certificate(temp));
    const support::ServerProcess server({.release = support::Release::real("2.10"),
                                         .name = "C",
                                         .config = *text,
                                         .port = temp.node.client.port});
    CHECK(cluster::SystemAccount(*cluster::system_settings(derive.plan)).verify());
    // It has no monitoring port that others could read, and natsctl needs none.
    CHECK(net::refuses_connections(temp.node.monitor, std::chrono::seconds(1)));
    cluster::Poller poller(base::current_clock(), cluster::system_settings(derive.plan));
    poller.add(temp.node);
    support::eventually("it is monitored",
                        [&] { return poller.fetch().find("C")->healthz.has_value(); });
    derive.dir.file("C.pem", *config::issue_access_certificate(temp));  // not that of the server
    CHECK_FALSE(cluster::SystemAccount(*cluster::system_settings(derive.plan)).verify());
  }

  TEST_CASE("an access-only node is rejected in operator mode, with an alternative") {
    Derivation derive;
    derive.configs("operator: eyJ.o.s\nsystem_account: ASYS\n", "");
    const auto refused =
        config::write_access_config(derive.plan, config::read_server_configs(derive.plan));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what.find("`system_auth`") != std::string::npos);
  }

  TEST_CASE("members that do not agree on their users get no temporary node") {
    Derivation derive;
    derive.dir.file("users.conf", kUsers);
    derive.configs(kConfig, "authorization { users: [ {user: a, password: \"p w\"} ] }\n");
    const auto refused =
        config::write_temp_config(derive.plan, config::read_server_configs(derive.plan));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what.find("compared with B") != std::string::npos);
    CHECK(refused.error().what.find("user 'b'") != std::string::npos);
    CHECK(refused.error().what.find("p w") == std::string::npos);
  }

  TEST_CASE("the config can be derived from a member that has only command-line arguments") {
    Derivation derive;
    derive.plan.nodes[0].args = {
        "-p", "4222", "-cluster", "nats://127.0.0.1:6222", "--user", "u", "--pass", "p"};
    derive.plan.nodes[1].args = {
        "-p", "4333", "-cluster", "nats://127.0.0.1:6333", "--user", "u", "--pass", "p"};
    const auto config = derive.made();
    CHECK(config.find("authorization")->find("user")->as_text() == "u");
    CHECK(config.find("cluster")->find("routes")->items().size() == 2);
  }

  TEST_CASE("real servers of both release lines accept the derived config") {
    Derivation derive;
    derive.dir.file("users.conf", kUsers);
    const auto plain = kConfig.substr(0, kConfig.find("tls {"));
    derive.configs(plain, plain);
    const auto text =
        config::write_temp_config(derive.plan, config::read_server_configs(derive.plan));
    REQUIRE(text);
    const auto file = derive.dir.file("C.conf", *text);
    for (const auto* line : {"2.9", "2.10"}) {
      const auto outcome = base::run_command(
          {{support::Release::real(line).binary.string(), "-t", "-c", file.string()}});
      CAPTURE(outcome->output);
      CHECK(outcome->ok());
    }
  }

  TEST_CASE("monitoring has TLS and stays on the loopback if that of the member does") {
    base::Problems problems;
    const auto plan = plan::parse_plan("/plan.yaml",
                                       R"(
apiVersion: natsctl/v1
kind: ClusterPlan
release: { version: 2.10.27 }
nodes:
  - { name: A, client: "10.0.0.1:4222", route: 6222, monitor: "127.0.0.1:8222", monitor_tls: true, config: a.conf }
temp_node: { name: C, client: "10.0.0.1:4444", route: 6444 }
)",
                                       problems);
    REQUIRE_MESSAGE(plan, base::to_text(problems));
    const auto text = config::write_temp_config(*plan, {{"A", config::ServerConfig()}});
    REQUIRE(text);
    const config::ServerConfig derived(*nats::parse_config(*text, "C.conf"));
    CHECK(derived.https_address().text() == "127.0.0.1:8444");
    CHECK(derived.http_address().port == 0);
  }
}
