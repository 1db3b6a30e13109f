// SPDX-License-Identifier: Apache-2.0

// One run of each operation against real servers, as a part of `make test`.
#include "base/files.h"
#include "base/text.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>

namespace {

using support::Release;
using Words = std::vector<std::string>;

// Real servers with a replicated stream.
class Cluster : public e2e::Testbed {
 public:
  Cluster(const Words& members, const std::string& from, const std::string& to)
      : Testbed(options_for(members, from, to)) {
    change_plan("use: always", "use: auto");
    up();
    auto app = client();
    app.make_stream("ORDERS", 3);
    REQUIRE(app.publish_many("ORDERS.new", 10, 10) == 10);
  }

  // The command must succeed, and keep the messages.
  e2e::CommandOutput apply(Words command) const {
    command.insert(command.end(), {"--yes", plan()});
    const auto result = natsctl(command);
    REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    CHECK(client().state("ORDERS")["messages"].integer() == 10);
    return result;
  }

 private:
  static e2e::TestbedOptions options_for(const Words& members,
                                         const std::string& from,
                                         const std::string& to) {
    e2e::TestbedOptions options;
    options.members = members;
    options.from = Release::real(from);
    options.to = Release::real(to);
    options.jetstream = true;
    options.gate_timeout = "90s";
    return options;
  }

  e2e::JetStreamClient client() const { return e2e::JetStreamClient(base::split(urls(), ',')); }
};

}  // namespace

TEST_SUITE("smoke") {
  TEST_CASE("upgrade") {
    const Cluster cluster({"A", "B", "D"}, "2.9", "2.10");
    cluster.apply({"upgrade", "--accept", "no-rollback,duplicate-messages"});
    for (const auto* node : {"A", "B", "D"})
      CHECK(cluster.version(node) == Release::real("2.10").version);
  }

  TEST_CASE("reload") {
    const Cluster cluster({"A", "B", "D"}, "newest", "newest");
    const auto ids = cluster.server_ids();
    for (const auto& [node, id] : ids)
      cluster.file("new/" + node + ".conf", cluster.config_of(node) + "max_connections: 100000\n");
    cluster.apply({"reload", "--config", cluster.path("new/{node}.conf")});
    for (const auto& [node, id] : ids)
      CHECK(cluster.varz(node)["max_connections"].integer() == 100000);
    CHECK(cluster.server_ids() == ids);
  }

  TEST_CASE("repair") {
    const Cluster cluster({"A", "B", "D"}, "newest", "newest");
    CHECK(cluster.apply({"repair", "--good", "ORDERS=B"}).has("ORDERS was rebuilt from B"));
  }

  TEST_CASE("replace") {
    const Cluster cluster({"A", "B", "D", "E"}, "newest", "newest");
    cluster.apply({"replace", "A", "--with", "E"});
    CHECK_FALSE(cluster.answers("A"));
    // The temporary node was to copy A, and has kept the port in the plan.
    CHECK(base::read_or_empty(cluster.newest_run() / "plan.yaml")
              .contains("127.0.0.1:" + std::to_string(cluster.client_port("C"))));
  }
}
