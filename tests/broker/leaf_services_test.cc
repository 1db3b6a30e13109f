// SPDX-License-Identifier: Apache-2.0

// Service imports on both sides of a leaf node connection.
#include "tests/broker/leaf_pair.h"

#include <csignal>
#include <fstream>

using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

// Account IN imports the service "there" as "ask" from EXT, the account of the leaf node
// connection.
ServerSettings asking(const Release& release, int port) {
  return support::hub_settings(
      "HUB", release, port, "authorization { account: EXT, user: l, password: l }", R"(
accounts {
  IN { users: [ { user: ann, password: a } ],
       exports: [ { service: "back", response: singleton } ],
       imports: [ { service: { account: EXT, subject: "there" }, to: ask } ] }
  EXT { users: [ { user: eve, password: e } ],
        exports: [ { service: "there", response: singleton } ],
        imports: [ { service: { account: IN, subject: "back" }, to: here } ] }
})");
}

// Requests received on "there" are forwarded to account OWN on "foo".
ServerSettings serving(const Release& release, int port) {
  ServerSettings settings = support::spoke_settings("SPOKE", release, {port}, "account: GOOD", R"(
accounts {
  OWN { users: [ { user: ben, password: b } ],
        exports: [ { service: "foo", response: singleton } ],
        imports: [ { service: { account: GOOD, subject: "here" }, to: far } ] }
  GOOD { users: [ { user: joe, password: j } ],
         exports: [ { service: "here", response: singleton } ],
         imports: [ { service: { account: OWN, subject: "foo" }, to: there } ] }
})");
  const auto listener = settings.config.find("nats-leaf://");
  settings.config.insert(listener + std::string_view("nats-leaf://").size(), "l:l@");
  return settings;
}

std::string login(const std::string& user, const std::string& password) {
  return fmt::format(R"({{"verbose":false,"user":"{}","pass":"{}"}})", user, password);
}

void check_service(const ServerProcess& hub, const ServerProcess& spoke) {
  support::wait_for_leafs(hub, 1);
  Wire server = Wire::client(spoke.port(), login("ben", "b"));
  server.send("SUB foo 1");
  server.sync();
  Wire client = Wire::client(hub.port(), login("ann", "a"));
  client.send("SUB answer 1");
  client.sync();
  support::wait_for_interest(client, server, "ask");  // the leaf node connection may be new
  client.send_raw("PUB ask answer 5\r\nhello\r\n");
  const std::string asked = server.line_with("MSG foo 1 ");
  const std::string reply = asked.substr(10, asked.find(' ', 10) - 10);
  server.send_raw("PUB " + reply + " 5\r\nworld\r\n");
  CHECK(client.line_with("MSG").starts_with("MSG answer 1 5"));
}

void check_after_restart(const Release& above, const Release& below) {
  const int port = support::free_port();
  const ServerProcess hub(asking(above, port));
  ServerProcess spoke(serving(below, port));
  check_service(hub, spoke);
  spoke.kill();
  support::wait_for_leafs(hub, 0);
  spoke.start(below);
  check_service(hub, spoke);
}

}  // namespace

TEST_SUITE("broker: services behind leaf nodes") {
  TEST_CASE("services behind a leaf node are available again after its restart") {
    const Release ours = Release::broker();
    const Release real = Release::real("2.10");
    check_after_restart(real, real);
    check_after_restart(ours, ours);
    check_after_restart(ours, real);
    check_after_restart(real, ours);
  }

  TEST_CASE("leaf nodes receive interest for mappings added by a reload") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.version);
      const int port = support::free_port();
      const std::string before = "server_name: HUB\nmappings { before: target }\n";
      const ServerSettings settings = support::hub_settings("HUB", release, port, {}, before);
      const ServerProcess hub(settings);
      const ServerProcess spoke(support::spoke_settings("SPOKE", Release::broker(), {port}));
      Wire subscriber = Wire::client(hub.port());
      subscriber.send("SUB target 1");
      subscriber.sync();
      Wire publisher = Wire::client(spoke.port());
      support::wait_for_interest(publisher, subscriber, "before");
      std::string config = settings.config;
      config.replace(config.find("before"), 6, "after");
      std::ofstream(hub.config_file()) << config;
      hub.signal(SIGHUP);
      hub.wait_for_log("Reloaded server configuration");
      support::wait_for_interest(publisher, subscriber, "after");
    }
  }
}
