// SPDX-License-Identifier: Apache-2.0

// Leaf node connections over WebSocket, also with real servers as the peer.
#include "tests/broker/leaf_pair.h"
#include "tests/support/certificates.h"

#include <utility>

using support::Authority;
using support::free_port;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;

namespace {

// Returns pairs of hub and leaf node releases.
std::vector<std::pair<Release, Release>> pairs() {
  const Release broker = Release::broker();
  return {{broker, broker},
          {broker, Release::real("2.10")},
          {broker, Release::real("newest")},
          {Release::real("2.10"), broker},
          {Release::real("newest"), broker}};
}

// `listener`: additional lines of the hub's websocket block; `scheme` and `remote`: URL scheme and
// additional lines of the leaf node's remote.
void check_all(const std::string& listener, const std::string& scheme, const std::string& remote) {
  for (const auto& [hub_release, spoke_release] : pairs()) {
    CAPTURE(hub_release.binary.string());
    CAPTURE(spoke_release.binary.string());
    const int port = free_port();
    ServerProcess hub(support::hub_settings(
        "HUB",
        hub_release,
        free_port(),
        "",
        fmt::format("websocket {{ listen: \"127.0.0.1:{}\"\n{} }}", port, listener)));
    ServerSettings settings;
    settings.name = "SPOKE";
    settings.release = spoke_release;
    settings.monitored = true;
    settings.config = fmt::format(
        "leafnodes {{ reconnect: 1, remotes: [ {{ url: \"{}://127.0.0.1:{}\"\n{} }} ] }}\n",
        scheme,
        port,
        remote);
    ServerProcess spoke(settings);
    support::wait_for_leafs(hub, 1);
    support::wait_for_leafs(spoke, 1);
    support::check_message(hub, spoke);
    support::check_message(spoke, hub);
    hub.wait_for_log("lid_ws:");
    spoke.wait_for_log("lid_ws:");
  }
}

}  // namespace

TEST_SUITE("broker: leaf nodes over websockets") {
  TEST_CASE("WebSocket leaf nodes exchange messages with and without masking") {
    check_all("no_tls: true", "ws", "");
    check_all("no_tls: true", "ws", "ws_no_masking: true");
  }
  TEST_CASE("WebSocket leaf nodes support compression") {
    check_all("no_tls: true, compression: true", "ws", "ws_compression: true");
  }
  TEST_CASE("a wss URL starts with the TLS handshake") {
    const Authority authority;
    check_all(authority.tls_block(authority.issue("server", "hub")),
              "wss",
              "tls { ca_file: \"" + authority.file().string() + "\" }");
  }
}
