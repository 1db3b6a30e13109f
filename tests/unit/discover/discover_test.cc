// SPDX-License-Identifier: Apache-2.0
#include "discover/discover.h"

#include "cluster/offline_peers.h"
#include "cluster/temp_node_access.h"
#include "discover/down_members.h"
#include "discover/membership.h"
#include "discover/server_address.h"
#include "nats/config_parser.h"
#include "plan/plan_reader.h"
#include "plan/plan_writer.h"
#include "tests/support/server_config.h"

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;

discover::DiscoveredServer server(const std::string& name, int offset) {
  discover::DiscoveredServer seen{.monitor = {"127.0.0.1", 8222 + offset}, .varz = {}};
  seen.varz.server_id = "ID-" + name;
  seen.varz.server_name = name;
  seen.varz.version = "2.10.27";
  seen.varz.host = "0.0.0.0";
  seen.varz.port = 4222 + offset;
  seen.varz.cluster.name = "shop";
  seen.varz.cluster.addr = "0.0.0.0";
  seen.varz.cluster.cluster_port = 6222 + offset;
  seen.installation.binary = "/opt/nats/nats-server";
  seen.installation.command = {
      "nats-server", "-c", name + ".conf", "--pid=/run/" + name + ".pid", "-D"};
  seen.installation.working_directory = "/etc/nats";
  return seen;
}

discover::DiscoveryOptions to(const std::string& version = "") {
  return {.file = "/cluster/plan.yaml", .version = version, .binary = {}};
}

}  // namespace

TEST_SUITE("discover: discover") {
  TEST_CASE("running servers yield a valid plan with all paths and addresses") {
    const auto found = discover::discover({server("b", 100), server("a", 0)}, to("2.10.29"));
    const auto text = plan::write_plan(found.plan, found.comments);
    base::Problems problems;
    const auto plan = plan::parse_plan("/cluster/plan.yaml", text, problems);
    REQUIRE_MESSAGE(plan, base::to_text(problems));
    CHECK(plan->cluster == "shop");
    CHECK(plan->release.binary.empty());  // the official one is downloaded
    REQUIRE(plan->nodes.size() == 2);
    CHECK(plan->nodes[0].name == "a");
    CHECK(plan->nodes[0].client.text() == "127.0.0.1:4222");
    CHECK(plan->nodes[1].route.text() == "127.0.0.1:6322");
    CHECK(plan->nodes[0].config == "/etc/nats/a.conf");
    CHECK(plan->nodes[0].pid_file == "/run/a.pid");
    CHECK(plan->nodes[0].args == std::vector<std::string>{"--pid=/run/a.pid", "-D"});
    CHECK(plan->temp_node->node.client.text() == "127.0.0.1:4323");  // 4322 is used by b
  }

  TEST_CASE("a server with local-only monitoring has its host's client address") {
    auto a = server("a", 0);
    a.installation.executor.type = "ssh";
    a.installation.executor.host = "h1";
    a.installation.host = "10.0.0.1";
    const auto found = discover::discover({a}, to());
    CHECK(found.plan.nodes[0].monitor.text() == "127.0.0.1:8222");
    CHECK(found.plan.nodes[0].client.text() == "10.0.0.1:4222");
    CHECK(found.plan.nodes[0].route.text() == "10.0.0.1:6222");
  }

  TEST_CASE(
      "a container without published ports is reached by name, the temporary node by the host") {
    auto a = server("a", 0);
    a.installation.executor.type = "docker";
    a.installation.executor.container = a.installation.address = "shop-a-1";
    a.monitor = {"shop-a-1", 8222};
    a.installation.host = "127.0.0.1";
    a.installation.gateway = "172.20.0.1";
    auto discovery_options = to("2.10.29");
    discovery_options.binary = "/cluster/nats-server";
    const auto plan = discover::discover({a}, discovery_options).plan;
    CHECK(plan.nodes[0].client.text() == "shop-a-1:4222");
    CHECK(plan.nodes[0].route.text() == "shop-a-1:6222");
    REQUIRE(plan.temp_node);
    CHECK(plan.temp_node->node.client.text() == "172.20.0.1:4322");
    CHECK(plan.temp_node->node.route.text() == "172.20.0.1:6322");
  }

  TEST_CASE("servers found over ssh use ssh, and the temporary node does not inherit their unit") {
    auto a = server("a", 0);
    a.installation.executor.type = "ssh";
    a.installation.executor.host = "h1";
    a.installation.executor.sudo = true;
    a.installation.executor.service = "nats.service";
    const auto found = discover::discover({a}, to("2.10.29"));
    const auto text = plan::write_plan(found.plan, found.comments);
    base::Problems problems;
    const auto plan = plan::parse_plan("/cluster/plan.yaml", text, problems);
    REQUIRE_MESSAGE(plan, base::to_text(problems));
    const auto& executor = plan->nodes[0].executor;
    CHECK(executor.type == "ssh");
    CHECK(executor.host == "h1");
    CHECK(executor.sudo);
    CHECK(executor.service == "nats.service");
    CHECK(executor.dir == "/var/lib/natsctl/a");
    CHECK(plan->temp_node->node.executor.host == "h1");
    CHECK(plan->temp_node->node.executor.service == "");
    CHECK(plan->temp_node->node.executor.dir == "/var/lib/natsctl/temp");
    CHECK(found.plan.release.binary == "");  // downloaded by version
  }

  TEST_CASE("containers are reached where their ports are published, else at their own address") {
    auto a = server("a", 0);
    a.installation.command = {"/nats-server", "-c", "/etc/nats/nats.conf", "-D"};
    a.installation.executor.type = "docker";
    a.installation.executor.container = "shop-a-1";
    a.monitor = {"127.0.0.1", 18222};
    a.installation.published = {{4222, {"0.0.0.0", 14222}}, {8222, {"127.0.0.1", 18222}}};
    a.installation.address = "172.20.0.11";
    a.installation.image = "registry.example:5000/nats:2.9.10-alpine";
    const auto found = discover::discover({a}, to("2.10.29"));
    const auto text = plan::write_plan(found.plan, found.comments);
    base::Problems problems;
    const auto plan = plan::parse_plan("/cluster/plan.yaml", text, problems);
    REQUIRE_MESSAGE(plan, base::to_text(problems));
    const auto& node = plan->nodes[0];
    CHECK(node.client.text() == "127.0.0.1:14222");
    CHECK(node.route.text() == "172.20.0.11:6222");
    CHECK(node.config == "/etc/nats/nats.conf");
    CHECK(node.args == std::vector<std::string>{"-D"});
    CHECK(node.executor.container == "shop-a-1");
    CHECK(plan->release.image.empty());
    CHECK(plan->release.binary.empty());
    CHECK_FALSE(plan->temp_node);  // it would be a plain process, and the plan has no binary
    a.varz.host = "shop-a";        // as reported with client_advertise
    a.varz.port = 14222;
    CHECK(discover::discover({a}, to()).plan.nodes[0].client.text() == "127.0.0.1:14222");
    auto discovery_options = to("2.10.29");
    discovery_options.binary = "/cluster/nats-server";
    CHECK(discover::discover({a}, discovery_options)
              .plan.temp_node->node.executor.is_plain_process());
  }

  TEST_CASE("without a target release the plan names the running one and has a note") {
    const auto found = discover::discover({server("a", 0)}, to());
    CHECK(found.plan.release.version == "2.10.27");
    CHECK(found.plan.release.binary == "/opt/nats/nats-server");
    CHECK(found.comments.at("release").starts_with("The running version."));
  }

  TEST_CASE("an unnamed server is given a name, and a generated cluster name is omitted") {
    auto nameless = server("NDZ4", 0);
    nameless.varz.server_name = nameless.varz.server_id;
    nameless.varz.cluster.name = "p4kkTqTYrDu6tjcyhJX1Vd";
    const auto found = discover::discover({nameless}, to());
    CHECK(found.plan.nodes[0].name == "A");
    CHECK(found.comments.at("nodes[0]").find("server_name") != std::string::npos);
    CHECK(found.plan.cluster == "");
  }

  TEST_CASE("unnamed servers keep their names while a server that a route names is stopped") {
    std::vector<discover::DiscoveredServer> servers;
    for (int i = 0; i < 3; ++i) {
      auto& one = servers.emplace_back(server("ID-" + std::to_string(i), 1000 * i));
      one.varz.server_name = one.varz.server_id;
    }
    SUBCASE("on one host, with a seed") {
      servers[1].varz.cluster.urls = {"localhost:6222"};
      servers[2].varz.cluster.urls = {"127.0.0.1:6222"};
    }
    SUBCASE("on three hosts") {
      int host = 0;
      for (auto& one : servers) {
        one.varz.host = one.varz.cluster.addr = "10.0.0." + std::to_string(++host);
        one.varz.cluster.cluster_port = 6222;
        one.varz.cluster.urls = {"10.0.0.1:6222", "10.0.0.2:6222", "nats.example:6222"};
      }
    }
    const auto names = [&] {
      std::string text;
      for (const auto& node : discover::discover(servers, to()).plan.nodes)
        text += node.name;
      return text;
    };
    CHECK(names() == "ABC");
    servers.erase(servers.begin());
    CHECK(names() == "BC");
  }

  TEST_CASE("an unlisted member is noted, and one listed twice appears once") {
    auto a = server("a", 0);
    a.routez.emplace().peers = {{.remote_id = "ID-b", .remote_name = "b", .ip = "10.0.0.2"}};
    const auto found = discover::discover({a, a}, to());
    CHECK(found.plan.nodes.size() == 1);
    CHECK(found.gaps.back().starts_with("b at 10.0.0.2: "));
  }

  TEST_CASE("routes and the temporary node use the address that other members see") {
    auto a = server("a", 0);
    a.installation.executor = {.type = "ssh", .host = "h1"};
    a.installation.host = "gateway.example.net";
    a.peer_address = "10.0.0.1";
    const auto plan = discover::discover({a}, to()).plan;
    CHECK(plan.nodes[0].client.host == "gateway.example.net");
    CHECK(plan.nodes[0].route.host == "10.0.0.1");
    CHECK(plan.temp_node->node.client.host == "10.0.0.1");
  }

  TEST_CASE("the temporary node stays on the ssh address if the member binds only that") {
    auto a = server("a", 0);
    a.installation.executor = {.type = "ssh", .host = "10.0.0.1"};
    a.installation.host = a.varz.host = a.varz.http_host = a.monitor.host = "10.0.0.1";
    a.peer_address = "192.0.2.1";
    const auto temp = discover::discover({a}, to()).plan.temp_node->node;
    CHECK(temp.client.host == "10.0.0.1");
    CHECK(temp.monitor.host == "10.0.0.1");
    CHECK(temp.route.host == "192.0.2.1");
  }

  TEST_CASE("a name that each host resolves to itself is replaced by the bound address") {
    std::vector servers = {server("a", 0), server("b", 0)};
    for (auto& one : servers) {
      const auto host = "fdaa::" + one.varz.server_name;
      one.varz.host = one.varz.cluster.addr = "fly-local-6pn";
      one.installation.executor = {.type = "ssh", .host = one.varz.server_name};
      one.installation.listeners = {{host, 4222}, {host, 6222}};
    }
    discover::settle_addresses(servers, {});
    const auto plan = discover::discover(servers, to()).plan;
    CHECK(plan.nodes[0].client.text() == "[fdaa::a]:4222");
    CHECK(plan.nodes[1].route.text() == "[fdaa::b]:6222");
    base::Problems problems;
    CHECK(plan::parse_plan("/cluster/plan.yaml", plan::write_plan(plan), problems));
  }

  TEST_CASE("servers are one cluster only if something connects them") {
    const auto link = [](auto& one, auto& other) {
      one.routez.emplace().peers = {{.remote_id = other.varz.server_id}};
      other.routez.emplace().peers = {{.remote_id = one.varz.server_id}};
    };
    auto a = server("a", 0);
    auto b = server("b", 1);
    auto c = server("c", 2);
    auto d = server("d", 3);
    link(a, b);
    CHECK(discover::check_connected({a, b, c}));  // c has lost its routes
    link(c, d);
    CHECK_FALSE(discover::check_connected({a, b, c, d}));  // another cluster with the same name
    c.varz.cluster.name = d.varz.cluster.name = "west";
    const auto apart = discover::check_connected({a, c, b, d});
    REQUIRE_FALSE(apart);
    CHECK(apart.error().what.find("west (c, d)") != std::string::npos);
    a.varz.gateway = *base::Json::parse(R"({"gateways": [{"name": "west"}]})");
    CHECK(discover::check_connected({a, c, b, d}));
  }

  TEST_CASE("lame duck settings are read from the config") {
    auto a = server("a", 0);
    a.server_config =
        support::server_config("lame_duck_duration: \"45s\"\nlame_duck_grace_period: 5");
    const auto found = discover::discover({a}, to());
    CHECK(found.plan.policy.drain.duration == 45s);
    CHECK(found.plan.policy.drain.grace == 5s);
  }

  TEST_CASE("a remote process is noted, and passwords in arguments are not written") {
    auto remote = server("a", 0);
    remote.installation.command.clear();
    CHECK(
        discover::discover({remote}, to()).gaps.front().starts_with("a: server process not found"));
    auto loud = server("a", 0);
    loud.installation.command = {"nats-server", "--user", "ann", "--pass", "secret"};
    const auto found = discover::discover({loud}, to());
    CHECK(found.plan.nodes[0].args ==
          std::vector<std::string>{"--user", "ann", "--pass", "<secret>"});
    CHECK(found.comments.contains("nodes[0].args"));
  }

  TEST_CASE("the temporary node gets free ports, and nodes of other clusters get a cluster name") {
    auto discovery_options = to();
    discovery_options.is_free = [](int port) { return port != 4323; };
    auto other = server("b", 100);
    other.varz.cluster.name = "bar";
    const auto found = discover::discover({server("a", 0), other}, discovery_options);
    CHECK(found.plan.temp_node->node.client.port == 4324);
    // Adjacent ports, with the ports 100 above in use: each assigned port must count as taken.
    auto dense = server("a", 0);
    dense.varz.cluster.cluster_port = 4223;
    dense.monitor.port = 4224;
    discovery_options.is_free = [](int port) { return port < 4322 || port > 4324; };
    const auto temp = discover::discover({dense}, discovery_options).plan.temp_node->node;
    CHECK(std::set{temp.client.port, temp.route.port, temp.monitor.port} ==
          std::set{4325, 4326, 4327});
    CHECK(found.plan.cluster == "shop");
    CHECK(found.plan.nodes[0].cluster.empty());
    CHECK(found.plan.nodes[1].cluster == "bar");
  }

  TEST_CASE("a leaf node server is in no cluster, and members with gateways get a temporary node") {
    auto member = server("b", 100);
    auto leaf = server("a", 0);
    leaf.varz.cluster = {};
    leaf.varz.cluster.name = "a";  // as reported by 2.10
    auto found = discover::discover({leaf, member}, to());
    CHECK(found.plan.cluster == "shop");
    CHECK(found.plan.nodes[0].cluster == "a");
    CHECK(found.plan.nodes[1].cluster.empty());
    member.varz.gateway = base::Json::object({{"name", "shop"}});
    found = discover::discover({member}, to());
    CHECK(found.plan.temp_node);
  }

  TEST_CASE("a server without a cluster block belongs to the cluster that its gateway names") {
    auto lone = server("w", 0);
    lone.varz.cluster = {};
    lone.varz.gateway = base::Json::object({{"name", "west"}});
    CHECK(discover::discover({lone, server("b", 100)}, to()).plan.cluster_of("w") == "west");
    CHECK(discover::discover({lone}, to()).plan.cluster == "west");
  }

  TEST_CASE("no servers yield no plan") {
    CHECK(discover::discover({}, to()).plan.nodes.empty());
  }

  TEST_CASE("only processes of users known to run the cluster can be members") {
    const auto process = [](const std::string& host, const std::string& user, int port = 4222) {
      return platform::Candidate{
          .name = host,
          .installation = {.executor = {.type = "ssh", .host = "deploy@" + host},
                           .user = user,
                           .host = host + ".example"},
          .listens = {{host + ".example", port}}};
    };
    const auto service = [&](const std::string& host, const std::string& user) {
      auto candidate = process(host, user);
      candidate.installation.is_service = true;
      return candidate;
    };
    using discover::server_users;
    using Users = std::set<std::string>;
    CHECK(server_users({process("h1", ""), process("h1", "www"), process("h2", "www")}, {}) ==
          Users{""});
    CHECK(server_users({service("h1", "nats"), process("h1", "www"), process("h2", "www")}, {}) ==
          Users{"", "nats"});
    CHECK(server_users({service("h1", "nats"), service("h2", "nats"), service("h2", "edge")}, {}) ==
          Users{"", "nats"});
    CHECK(server_users({process("h1", "ann"), process("h2", "ann"), process("h2", "www")}, {}) ==
          Users{"", "ann"});
    CHECK(server_users({process("h1", "ann"), process("h2", "bob")}, {}) ==
          Users{"", "ann", "bob"});
    auto member = server("a", 0);
    member.installation.user = "ann";
    CHECK(server_users({process("h2", "www")}, {member}) == Users{"", "ann"});

    const std::vector shared = {process("h1", "ann"), process("h1", "www", 5222)};
    CHECK(server_users(shared, {}) == Users{""});
    for (const auto* host : {"h1", "h1.example"})
      CHECK(server_users(shared, {}, {{host, 4222}}) == Users{"", "ann"});
    CHECK(server_users(shared, {}, {{"h2", 5222}}) == Users{""});
    // They listen on different addresses that the host's name may stand for.
    CHECK(server_users({process("h1", "ann"), process("h1", "www")}, {}, {{"h1", 4222}}) ==
          Users{""});
  }

  TEST_CASE("neither the cluster's name nor claimed routes make a process a member") {
    std::vector servers = {server("a", 0), server("b", 1), server("z", 2)};
    for (auto& one : servers)
      one.installation.executor = {.type = "ssh", .host = "h1"};
    servers[0].routez.emplace().peers = {{.remote_id = "ID-b"}};
    servers[1].routez.emplace().peers = {{.remote_id = "ID-a"}};
    CHECK(discover::is_unrelated(servers[2], servers));
    servers[2].routez.emplace().peers = {{.remote_id = "ID-a"}, {.remote_id = "ID-b"}};
    CHECK(discover::is_unrelated(servers[2], servers));
    CHECK_FALSE(discover::is_unrelated(servers[0], servers));
    servers[2].routez.reset();
    servers[0].varz.cluster.urls = {"h1:6224"};  // a member that has lost its routes
    CHECK_FALSE(discover::is_unrelated(servers[2], servers));
  }

  TEST_CASE("a route is obsolete only once it is gone from every config that had it") {
    std::vector servers = {server("a", 0), server("b", 0)};
    const auto is_obsolete_with = [&](const std::string& routes_of_b) {
      const auto config = [](const std::string& routes) {
        return config::ServerConfig(
            *nats::parse_config("cluster { routes: [" + routes + "] }", "nats.conf"));
      };
      for (auto& one : servers)
        one.varz.cluster.urls = {"a:6222", "b:6222", "c:6222"};
      servers[0].server_config = config("nats://a:6222, nats://b:6222");
      servers[1].server_config = config(routes_of_b);
      return discover::is_removed_from_configs({"c", 6222}, servers);
    };
    CHECK_FALSE(is_obsolete_with("nats://a:6222, nats://c:6222"));
    CHECK_FALSE(is_obsolete_with(""));
    CHECK(is_obsolete_with("nats://a:6222, nats://d:6222"));
    servers[1].server_config.reset();
    CHECK_FALSE(discover::is_removed_from_configs({"c", 6222}, servers));
  }

  TEST_CASE("a route or a JetStream peer without a server reveals a member that is down") {
    std::vector servers = {server("a", 0), server("b", 0), server("c", 0)};
    servers[0].varz.cluster.urls = {"a:6222", "b.example.net:6222", "c:6222"};
    servers[0].varz.jetstream = *base::Json::parse(
        R"({"meta": {"leader": "a", "replicas": [{"name": "b"}, {"name": "c"}]}})");
    CHECK(discover::unused_routes(servers).empty());
    CHECK(discover::absent_meta_peers(servers).empty());
    servers[2].varz.server_name = "third";  // its host may be c
    CHECK(discover::unused_routes(servers).empty());
    servers.pop_back();
    CHECK(discover::unused_routes(servers) == std::vector<plan::Address>{{"c", 6222}});
    CHECK(discover::absent_meta_peers(servers) == std::vector<std::string>{"c"});
    servers.emplace_back(server("known by another name", 0)).installation.is_down = true;
    CHECK(discover::absent_meta_peers(servers).empty());
  }

  TEST_CASE("a JetStream peer whose name is unknown is identified by its ID") {
    std::vector servers = {server("n1", 0)};
    servers[0].varz.jetstream = *base::Json::parse(R"json({"meta": {"leader": "n1", "replicas": [
        {"name": "Server name unknown at this time (peerID: C7B8kAbl)", "peer": "C7B8kAbl"}]}})json");
    CHECK(discover::absent_meta_peers(servers) == std::vector<std::string>{"C7B8kAbl"});
    servers.push_back(server("n4", 0));
    CHECK(discover::absent_meta_peers(servers).empty());

    const nats::RaftPeer peer{.name = "Server name unknown at this time", .peer = "C7B8kAbl"};
    CHECK(cluster::is_peer(peer, "C7B8kAbl"));
    CHECK(cluster::is_peer(peer, "n4"));
    CHECK_FALSE(cluster::is_peer(peer, "n5"));
  }

  TEST_CASE("a peer that has never responded to a new meta leader counts as not responding") {
    cluster::MetaPeer listed{.peer = {.name = "n2", .lag = 4}, .domain = {}};  // from 2.12.15
    CHECK(listed.is_silent());
    listed.peer.active = 1s;
    CHECK_FALSE(listed.is_silent());
  }

  TEST_CASE(
      "the plan entry of a stopped member comes from its config, or else from the other members") {
    auto model = server("eu-nats-1", 0);
    model.varz.http_port = 8222;
    model.installation.executor = {.type = "kubernetes", .pod = "nats-1"};
    auto place = model.installation;
    place.address = place.executor.pod = "nats-0";
    const auto found =
        discover::discover({model, discover::describe_down_member(place, {}, model).value()}, to());
    CHECK(found.down == std::vector<std::string>{"eu-nats-0"});
    CHECK(found.plan.nodes.at(0).monitor.text() == "nats-0:8222");
    CHECK(found.gaps.empty());
    const auto in_cluster = [&](const std::string& name) {
      return discover::describe_down_member(
          place,
          support::server_config("server_name: x, port: 1, cluster { port: 2, name: " + name +
                                 " }"),
          model);
    };
    CHECK(client_address(in_cluster("shop").value()).text() == "nats-0:1");
    CHECK_FALSE(in_cluster("other"));
  }

  TEST_CASE("a temporary node is known by its tag, and adopted only with natsctl's record") {
    auto temp = server("temp", 1);
    temp.installation.working_directory = "/etc/tmpfiles.d";
    CHECK(discover::discover({server("a", 0), temp}, to()).plan.nodes.size() == 2);
    temp.varz.tags = {cluster::kAccessOnlyTag};
    const auto found = discover::discover({server("a", 0), temp}, to());
    CHECK(found.plan.nodes.size() == 1);
    CHECK(found.plan.temp_node == discover::discover({server("a", 0)}, to()).plan.temp_node);
    CHECK(found.gaps.empty());
    CHECK(found.notes.size() == 1);
    temp.installation.temp_node_config = "/state/temp/temp.conf";
    const auto adopted = discover::discover({server("a", 0), temp}, to());
    CHECK(adopted.plan.nodes.size() == 1);
    CHECK(adopted.plan.temp_node->node.client.port == 4223);
    CHECK(adopted.plan.temp_node->node.executor.dir == "/state/temp");
    CHECK(adopted.notes.empty());
  }
}
