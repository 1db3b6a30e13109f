// SPDX-License-Identifier: Apache-2.0
#include "config/config_files.h"

#include "tests/support/fake_executor.h"

#include <doctest/doctest.h>

namespace {

// The output of 2.15.1.
constexpr const char* kAnswer =
    "nats-server: configuration file a.conf is valid "
    "(sha256:82ba6fb8d95d3c923ee3327d5e1a810761715fa13439130338682963f40f916c)\n";
constexpr const char* kDigest =
    "sha256:82ba6fb8d95d3c923ee3327d5e1a810761715fa13439130338682963f40f916c";

struct TestHost {
  support::FakeExecutor executor{"A", std::make_shared<std::vector<std::string>>()};
  plan::Node node;
  nats::Varz varz;

  TestHost() {
    node.name = "A";
    node.config = "/etc/a.conf";
    executor.files["/etc/a.conf"] = "port: 4222\n";
    executor.state.active_release = "2.15.1";
    executor.state.releases = {"2.15.1"};
    executor.outcome.output = kAnswer;
    varz.config_digest = kDigest;
  }

  std::optional<bool> has_same_digest() { return config::has_same_digest({node, varz, executor}); }
};

}  // namespace

TEST_SUITE("config: files on a host") {
  TEST_CASE("the config digest is read from the output of -t since 2.11") {
    CHECK(config::digest_in(kAnswer) == kDigest);
    CHECK(config::digest_in("nats-server: configuration file a.conf is valid\n").empty());
    CHECK(config::digest_in("").empty());
  }

  TEST_CASE("a server started with another file has a different digest") {
    TestHost host;
    CHECK(host.has_same_digest() == true);
    host.varz.config_digest = "sha256:0000000000000000";
    CHECK(host.has_same_digest() == false);
  }

  TEST_CASE("digests are not compared if one is unavailable") {
    TestHost host;
    host.varz.config_digest = "sha256:0000000000000000";
    host.executor.files["/etc/a.conf"] = "port: $PORT\n";  // depends on the server's environment
    CHECK(host.has_same_digest() == false);
    host.node.executor.type = "docker";
    CHECK(host.has_same_digest() == std::nullopt);
    host.executor.files["/etc/a.conf"] = "port: 4222\n";
    host.executor.outcome.output = "nats-server: configuration file a.conf is valid\n";
    CHECK(host.has_same_digest() == std::nullopt);
    host.varz.config_digest.reset();
    CHECK(host.has_same_digest() == std::nullopt);
  }

  TEST_CASE("a config load by reload or start is detected with the server's own clock") {
    using namespace std::chrono_literals;
    nats::Varz varz;
    varz.server_id = "NA1";
    varz.start = base::WallTime(1000h);
    varz.config_load_time = varz.start;
    const cluster::NodeBaseline before{.server_id = "NA1", .up = 60s};
    CHECK_FALSE(config::has_loaded_since(before, varz));
    varz.config_load_time = varz.start + 59s;  // the reload was already complete
    CHECK_FALSE(config::has_loaded_since(before, varz));
    varz.config_load_time = varz.start + 61s;
    CHECK(config::has_loaded_since(before, varz));
    varz = {.server_id = "NB2"};
    CHECK(config::has_loaded_since(before, varz));
  }
}
