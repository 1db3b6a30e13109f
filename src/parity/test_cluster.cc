// SPDX-License-Identifier: Apache-2.0
#include "parity/test_cluster.h"

#include "base/box.h"
#include "base/digest.h"
#include "base/text.h"

#include <fmt/format.h>

namespace parity {

namespace {

constexpr int kListeners = 4;

// The first wildcard of each subject stands for the ID of an operation's run.
constexpr const char* kTestAccounts = R"(
accounts {
  APP {
    JETSTREAM
    users: [
      { user: app, password: PASSWORD }
      { user: responder, password: PASSWORD, permissions: { subscribe: ">", allow_responses: true } }
      { user: limited, password: PASSWORD, permissions: {
          publish: { allow: ["*.open.>", "_INBOX.>"], deny: "*.open.secret" }
          subscribe: { allow: ["*.open.>", "_INBOX.>", "*.jobs workers"], deny: "*.open.secret" }
      } }
    ]
    mappings: {
      "from.*.plain": "to.$1.plain"
      "from.*.swap.*.*": "to.$1.$3.$2"
      "from.*.rest.>": "to.$1.rest.>"
      "from.*.split.*": "to.{{wildcard(1)}}.{{partition(5,2)}}.{{wildcard(2)}}"
      "from.*.weighted": [{ destination: "to.$1.weighted", weight: 100 }]
    }
    exports: [
      { stream: "events.>" }
      { service: "service.>" }
      { service: "chunks.>", response_type: stream }
      EXPORTS
    ]
  }
  PARTNER {
    JETSTREAM
    users: [{ user: partner, password: PASSWORD }]
    imports: [
      { stream: { account: APP, subject: "events.>" }, prefix: imported }
      { service: { account: APP, subject: "service.>" }, to: "remote.>" }
      { service: { account: APP, subject: "chunks.>" } }
      IMPORTS
    ]
  }
  DEVICES {
    JETSTREAM
    users: [{ user: device, password: PASSWORD }]
  }
  SYS { users: [{ user: system, password: PASSWORD }] }
}
system_account: SYS
)";

// For a mirror in another account. Source: docs.nats.io, "Source and Mirror Streams".
constexpr const char* kMirrorExports = R"({ service: "$JS.API.CONSUMER.>", response_type: stream }
      { service: "$JS.FC.>" }
      { stream: "copies.>" })";
constexpr const char* kMirrorImports =
    R"({ service: { account: APP, subject: "$JS.API.CONSUMER.>" }, to: "app.API.CONSUMER.>" }
      { service: { account: APP, subject: "$JS.FC.>" } }
      { stream: { account: APP, subject: "copies.>" } })";

}  // namespace

TestCluster::TestCluster(Side side, Usage usage, platform::TestServers& servers, int first_port)
    : side_(side),
      usage_(std::move(usage)),
      servers_(servers),
      first_port_(first_port),
      password_("p" + base::sha256(base::random_bytes(32)).substr(0, 32)) {}

int TestCluster::port(int server, Listener listener) const {
  return first_port_ + (server % size()) * kListeners + static_cast<int>(listener);
}

base::Result<base::Descriptor> TestCluster::dial(int server, Listener listener) const {
  return servers_.dial(port(server, listener));
}

std::vector<platform::TestServer> TestCluster::configs() const {
  std::vector<platform::TestServer> servers;
  for (int server = 0; server < size(); ++server) {
    const auto name = fmt::format("{}-{}", side_ == Side::target ? "target" : "running", server);
    servers.push_back({name, side_ == Side::target && server < 2, config_of(server, name)});
  }
  return servers;
}

std::string TestCluster::config_of(int server, const std::string& name) const {
  const auto address = [&](int of, Listener listener) {
    return fmt::format("{}:{}", servers_.host(), port(of, listener));
  };
  auto text = fmt::format("server_name: {}\nlisten: \"{}\"\nmax_payload: {}\n",
                          server_name(server),
                          address(server, Listener::clients),
                          usage_.max_payload);
  if (usage_.is_clustered) {
    text += fmt::format(
        "cluster {{\n  name: natsctl-test\n  listen: \"{0}\"\n"
        "  authorization {{ user: route, password: PASSWORD }}\n"
        "  routes: [\"nats://route:PASSWORD@{1}\", \"nats://route:PASSWORD@{2}\"]\n}}\n",
        address(server, Listener::routes),
        address(server + 1, Listener::routes),
        address(server + 2, Listener::routes));
  }
  if (usage_.has_jetstream) {
    text += fmt::format(
        "server_tags: [\"server:{}\"{}]\n"
        "jetstream {{ store_dir: \"{}\", max_file_store: 512MB, max_memory_store: 256MB }}\n",
        server,
        server < 2 ? ", pair" : "",
        name);
  }
  if (usage_.has_websocket) {
    text += fmt::format("websocket {{ listen: \"{}\", no_tls: true }}\n",
                        address(server, Listener::websocket));
  }
  if (usage_.has_mqtt) {
    text += fmt::format("mqtt {{ listen: \"{}\", stream_replicas: 1 }}\n",
                        address(server, Listener::mqtt));
  }

  text += kTestAccounts;
  text = base::replace_all(text, "JETSTREAM", usage_.has_jetstream ? "jetstream: enabled" : "");
  text = base::replace_all(text, "EXPORTS", usage_.has_jetstream ? kMirrorExports : "");
  text = base::replace_all(text, "IMPORTS", usage_.has_jetstream ? kMirrorImports : "");
  return base::replace_all(text, "PASSWORD", password_);
}

}  // namespace parity
