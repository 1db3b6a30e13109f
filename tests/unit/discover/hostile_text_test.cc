// SPDX-License-Identifier: Apache-2.0
// What a server says is data (I30). This test replaces each text of the monitoring data and of the
// process in turn, and compares whole plans. It therefore covers fields that are added later.
#include "cluster/temp_node_access.h"
#include "discover/discover.h"
#include "plan/plan_reader.h"
#include "plan/plan_schema.h"
#include "plan/plan_writer.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

using discover::DiscoveredServer;

// Each contains "EVIL", or is a step in a path.
const std::vector<std::string> kHostileTexts = {"${EVIL}",
                                                "/a/${EVIL}/b",
                                                "$${EVIL}",
                                                "$$${EVIL}",
                                                "${EVIL",
                                                "EVIL{node}",
                                                "EVIL{{node}}",
                                                "{{{EVIL}}}",
                                                "${a {node} EVIL}",
                                                "{release.version}EVIL",
                                                "..",
                                                ".",
                                                "../../EVIL",
                                                "/etc/EVIL",
                                                "EVIL/../..",
                                                "-oEVIL",
                                                "EVIL\n",
                                                "EVIL\nhooks: {before_node: x}",
                                                "EVIL\" #",
                                                "EVIL: [a, *b]",
                                                "$(EVIL)`EVIL`",
                                                "EVIL\\",
                                                "EVIL\x1b[2J",
                                                "EVIL\xff",
                                                " EVIL ",
                                                "!!binary EVIL",
                                                "~/EVIL"};

// Calls `visit` with a copy of `json` for each of its texts, in which that text is replaced.
void replace_each_text(const base::Json& json,
                       const std::string& text,
                       const std::function<void(const base::Json&)>& visit) {
  if (json.is_text()) visit(text);
  for (const auto& field : json.fields()) {
    replace_each_text(field.second, text, [&](const base::Json& value) {
      auto copy = json;
      copy.set(field.first, value);
      visit(copy);
    });
  }
  for (std::size_t i = 0; i < json.items().size(); ++i) {
    replace_each_text(json.items()[i], text, [&](const base::Json& value) {
      auto items = json.items();
      items[i] = value;
      visit(items);
    });
  }
}

// An invalid version, for example, ends discovery before there is a plan.
bool is_readable(const base::Json& said) {
  return nats::Varz::from_json(said["varz"]) && nats::RoutePeers::from_json(said["routez"]);
}

// A member behind ssh with sudo. `said` has all that its user controls.
DiscoveredServer server_that_says(const base::Json& said, const std::string& host) {
  DiscoveredServer server{.monitor = {host, 8222},
                          .varz = *nats::Varz::from_json(said["varz"]),
                          .routez = *nats::RoutePeers::from_json(said["routez"]),
                          .monitor_path = said["http_base_path"].text(),
                          .peer_address = said["peer_address"].text()};
  server.installation = {
      .executor = {.type = "ssh", .host = host, .sudo = true},
      .command = said["command"].texts(),
      .binary = "/" + said["binary"].text(),  // the kernel reports absolute paths
      .working_directory = "/" + said["directory"].text(),
      .user = "nats",
      .host = host};
  return server;
}

base::Json honest_words(const std::string& name, const std::string& tag = "zone:a") {
  nats::Varz varz{
      .server_id = "ID" + name,
      .server_name = name,
      .version = "2.10.27",
      .host = name + ".example",
      .port = 4222,
      .ip = "10.0.0.1",
      .connect_urls = {"h1:4222"},
      .http_base_path = "/nats",
      .cluster = {.name = "shop", .addr = "0.0.0.0", .cluster_port = 6222, .urls = {"h1:6222"}},
      .tags = {tag}};
  const nats::Routez routez{
      .server_id = varz.server_id,
      .routes = {{.remote_id = "IDh2", .remote_name = "h2", .ip = "10.0.0.2"}}};
  const std::vector<std::string> command = {
      "nats-server", "-c", name + ".conf", "--pid", "nats.pid", "--user", "ann", "-D"};
  return base::Json::object({{"varz", varz.to_json()},
                             {"routez", routez.to_json()},
                             {"command", command},
                             {"binary", "usr/bin/nats-server"},
                             {"directory", "var/lib/nats"},
                             {"http_base_path", "/nats"},
                             {"peer_address", "10.0.0." + name.substr(1)}});
}

base::Json as_json(const plan::Plan& plan) {
  return plan::write_map(plan::plan_map(), plan, {});
}

// Returns the plan as it is read from its file, or nothing if the reader rejects it.
std::optional<plan::Plan> saved_and_read(const plan::Plan& plan,
                                         const std::map<std::string, std::string>& comments = {}) {
  const auto environment = [](const std::string& name) {
    FAIL_CHECK("the reader has asked for the variable " << name);
    return std::optional<std::string>("secret of the operator");
  };
  base::Problems problems;
  return plan::parse_plan(plan.file, plan::write_plan(plan, comments), problems, environment);
}

// Returns what tells natsctl what to do: the executors, and all but the descriptions of the servers.
base::Json instructions_in(plan::Plan plan) {
  const auto keep_executor = [](plan::Node& node) {
    CHECK(node.executor.dir.lexically_normal().parent_path() == "/var/lib/natsctl");
    CHECK(node.executor.dir.lexically_normal().has_filename());
    node = {.executor = node.executor};
    node.executor.dir.clear();
  };
  std::ranges::for_each(plan.nodes, keep_executor);
  std::ranges::sort(plan.nodes, {}, [](const auto& node) { return node.executor.host; });
  if (plan.temp_node) {
    keep_executor(plan.temp_node->node);
    plan.temp_node->node.executor.host.clear();  // that of the first member by name
    plan.temp_node->copy_from.clear();
  }
  plan.cluster.clear();
  plan.release.version.clear();
  return as_json(plan);
}

}  // namespace

TEST_SUITE("discover: hostile text") {
  TEST_CASE("text from a server or process is never expanded or treated as an instruction") {
    const auto h2 = server_that_says(honest_words("h2"), "h2");
    const auto discover_with = [&](std::vector<DiscoveredServer> servers) {
      servers.push_back(h2);
      return discover::discover(servers, {.file = "/cluster/plan.yaml", .version = ""});
    };
    const auto h1 = server_that_says(honest_words("h1"), "h1");
    const auto expected = instructions_in(discover_with({h1}).plan);
    base::Problems problems;
    const auto honest = plan::write_plan(discover_with({h1}).plan);
    REQUIRE_MESSAGE(
        plan::parse_plan("plan.yaml", honest, problems), problems.front().text(), "\n", honest);
    int accepted = 0;
    const auto check = [&](const discover::DiscoveredPlan& found) {
      const auto text = plan::write_plan(found.plan);
      INFO(text);
      CHECK(instructions_in(found.plan) == expected);  // also of a draft, which nobody has read yet
      const auto read = saved_and_read(found.plan, found.comments);
      if (!read) return;
      CHECK(as_json(*read).dump() == as_json(found.plan).dump());
      accepted += text.find("EVIL") == std::string::npos ? 0 : 1;
    };
    auto texts = kHostileTexts;
#ifdef SANITIZED  // all of them would take many minutes
    texts.resize(1);
#endif
    for (const auto& text : texts) {
      CAPTURE(text);
      replace_each_text(honest_words("h1"), text, [&](const base::Json& said) {
        if (is_readable(said)) check(discover_with({server_that_says(said, "h1")}));
      });
      replace_each_text(honest_words("h3", cluster::kAccessOnlyTag), text, [&](const auto& said) {
        if (!is_readable(said)) return;
        const auto impostor = server_that_says(said, "h1");
        if (discover::is_temp_node(impostor)) check(discover_with({h1, impostor}));
      });
    }
    CHECK(accepted > std::ssize(texts));  // a reader that rejects all would pass, too
  }
}
