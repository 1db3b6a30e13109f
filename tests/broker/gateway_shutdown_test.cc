// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/super_cluster.h"
#include "tests/support/certificates.h"

#include <doctest/doctest.h>

using support::first_of;
using support::next_of;
using support::Region;
using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

// A server of another cluster that has connected to this region and received the gateway URLs of
// its servers.
Wire remote_server(const Region& region,
                   const std::string& name,
                   const support::Authority& authority) {
  Wire wire(region.port);
  const auto mine = authority.issue("far", "far");
  wire.secure(authority.file(), mine.cert, mine.key);
  wire.info();
  wire.send(R"(CONNECT {"verbose":false,"headers":false,"name":")" + name +
            R"(","gateway":"FAR"})");
  wire.send(R"(INFO {"server_id":")" + name + R"(","server_name":")" + name +
            R"(","version":"2.10.27","proto":1,"gateway":"FAR","gateway_nrp":true,)" +
            R"("gateway_iom":true})");
  wire.sync();
  return wire;
}

}  // namespace

TEST_SUITE("broker: gateways") {
  TEST_CASE("a shutdown does not remove the other servers of its cluster from remote gateways") {
    // Connections are closed in random order, with the route among them.
    constexpr int kRemote = 16;
    const support::Authority authority;
    const auto secured = [&](support::ServerSettings settings) {
      settings.config.insert(settings.config.find('{') + 1,
                             " " + authority.tls_block(authority.issue("near", "near")));
      return settings;
    };
    for (const auto& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.version);
      const Region west("WEST");
      support::ServerSettings settings = secured(first_of(west, "B1", {}, release));
      settings.processors = 8;
      ServerProcess leaving(settings);
      const ServerProcess staying(secured(next_of(west, "B2", leaving, release)));
      support::wait_for_remotes(leaving, 1);
      std::vector<Wire> remote;
      for (int i = 0; i < kRemote; ++i)
        remote.push_back(remote_server(west, "NFAR" + std::to_string(i), authority));
      leaving.wait_for_log("Inbound gateway connection from \"FAR\"", kRemote);
      leaving.stop();
      for (Wire& each : remote)
        CHECK(each.rest().find("gateway_urls") == std::string::npos);
    }
  }
}
