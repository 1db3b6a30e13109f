// SPDX-License-Identifier: Apache-2.0

// A container that natsctl replaces with a copy keeps its fixed MAC address.
#include "tests/system/containers/engine_lab.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Docker before 25 takes the address from the config, and later engines from the endpoint.
constexpr const char* kWithFixedMac = R"({{"Image":"{0}","MacAddress":"{1}",
  "HostConfig":{{"NetworkMode":"{2}"}},
  "NetworkingConfig":{{"EndpointsConfig":{{"{2}":{{"MacAddress":"{1}"}}}}}}}})";

void check_mac_is_kept(const std::string& type, const std::string& default_network) {
  containers::EngineLab engine(type);
  const auto& release = support::new_server();
  for (const auto& server : {support::old_server(), release})
    engine.load(engine.archive_of(server, containers::image_of(server)));
  engine.post("/networks/create", base::Json::object({{"Name", "lan"}}));

  for (const auto& network : {default_network, std::string("lan")}) {
    CAPTURE(network);
    const std::string address = "02:00:00:00:47:11";
    containers::ContainerHost host(engine);
    const auto name = host.node.executor.container;
    engine.remove(name);
    engine.post("/containers/create?name=" + name,
                *base::Json::parse(fmt::format(
                    kWithFixedMac, containers::image_of(support::old_server()), address, network)));
    engine.post("/containers/" + name + "/start");

    const auto old = host.facts().running->id;
    REQUIRE(host.executor->stage(host.to_stage(release)));
    REQUIRE(host.executor->activate(release.version));
    REQUIRE(host.executor->restart({.server = old, .stop_timeout = std::chrono::seconds(30)}));
    REQUIRE(host.executor->start({}));
    CHECK(host.facts().running->release == release.version);
    CHECK(engine.inspect(name)["NetworkSettings"]["Networks"][network]["MacAddress"].text() ==
          address);
  }
}

}  // namespace

TEST_SUITE("containers: MAC address") {
  TEST_CASE("the copy of a Docker container keeps its fixed MAC address") {
    check_mac_is_kept("docker", "bridge");
  }

  TEST_CASE("the copy of a Podman container keeps its fixed MAC address") {
    check_mac_is_kept("podman", "podman");
  }
}
