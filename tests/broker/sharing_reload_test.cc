// SPDX-License-Identifier: Apache-2.0

// Reload of exports, imports and mappings while clients are connected, with nats-broker and a real
// server.
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <csignal>
#include <fstream>

#include <doctest/doctest.h>

using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

std::string config(const std::string& of_a, const std::string& of_b) {
  // At a reload, a real server ignores its -n.
  return "server_name: A\naccounts {\n  A: { users: [ { user: ann, password: a } ]\n" + of_a +
         " }\n  B: { users: [ { user: ben, password: b } ]\n" + of_b + " }\n}\n";
}

// A server whose exports and imports change at run time.
class ReloadableServer {
 public:
  ReloadableServer(const Release& release, const std::string& text)
      : server_(settings(release, text)) {}

  Wire client(const std::string& user, const std::string& password) const {
    return Wire::client(
        server_.port(),
        "{\"verbose\":false,\"user\":\"" + user + "\",\"pass\":\"" + password + "\"}");
  }

  void change(const std::string& text) {
    {
      std::ofstream file(server_.config_file());
      file << text;
    }
    server_.signal(SIGHUP);
    server_.wait_for_log("Reloaded server configuration", ++reloads_);
  }

 private:
  static ServerSettings settings(const Release& release, const std::string& text) {
    ServerSettings result;
    result.release = release;
    result.config = text;
    return result;
  }

  ServerProcess server_;
  int reloads_ = 0;
};

void publish(Wire& client, const std::string& subject, const std::string& payload) {
  client.send_raw("PUB " + subject + " " + std::to_string(payload.size()) + "\r\n" + payload +
                  "\r\n");
}

void check_streams(const Release& release) {
  ReloadableServer server(release, config("", ""));
  Wire ann = server.client("ann", "a");
  Wire ben = server.client("ben", "b");
  ben.send("SUB > 1");
  ben.sync();
  publish(ann, "st.x", "0");
  ann.sync();
  server.change(config("exports: [ { stream: \"st.>\" } ]",
                       "imports: [ { stream: { account: A, subject: \"st.>\" }, prefix: p } ]"));
  publish(ann, "st.x", "1");
  CHECK(ben.line_with("MSG ") == "MSG p.st.x 1 1");
  CHECK(ben.line() == "1");
  server.change(config("exports: [ { stream: \"st.>\" } ]",
                       "imports: [ { stream: { account: A, subject: st.x }, to: other } ]"));
  publish(ann, "st.x", "2");
  CHECK(ben.line_with("MSG ") == "MSG other 1 1");
  CHECK(ben.line() == "2");
  server.change(config("", ""));
  publish(ann, "st.x", "3");
  ann.sync();
  CHECK(ben.count_messages() == 0);
}

void check_services(const Release& release) {
  ReloadableServer server(release, config("", ""));
  Wire ann = server.client("ann", "a");
  ann.send("SUB svc 1");
  ann.sync();
  Wire ben = server.client("ben", "b");
  publish(ben, "svc", "0");
  ben.sync();
  CHECK(ann.count_messages() == 0);
  server.change(config("exports: [ { service: svc } ]",
                       "imports: [ { service: { account: A, subject: svc }, to: mine } ]"));
  publish(ben, "mine", "1");
  CHECK(ann.line_with("MSG ") == "MSG svc 1 1");
  CHECK(ann.line() == "1");
  server.change(config("", ""));
  publish(ben, "mine", "2");
  ben.sync();
  CHECK(ann.count_messages() == 0);
}

void check_mappings(const Release& release) {
  ReloadableServer server(release, config("", ""));
  Wire ann = server.client("ann", "a");
  ann.send("SUB > 1");
  ann.sync();
  server.change(config("mappings: { \"old.*\": \"new.$1\" }", ""));
  // A real server looks up mappings when it starts to process a read; they apply from the next read
  // on.
  ann.sync();
  publish(ann, "old.x", "1");
  CHECK(ann.line_with("MSG ") == "MSG new.x 1 1");
  CHECK(ann.line() == "1");
  server.change(config("", ""));
  ann.sync();
  publish(ann, "old.x", "2");
  CHECK(ann.line_with("MSG ") == "MSG old.x 1 1");
}

void on_both(void (*check)(const Release&)) {
  for (const Release& release : {Release::broker(), Release::real("2.10")}) {
    CAPTURE(release.binary.string());
    check(release);
  }
}

}  // namespace

TEST_SUITE("broker: sharing reloaded") {
  TEST_CASE("existing subscriptions follow added and removed stream imports") {
    on_both(check_streams);
  }
  TEST_CASE("a reload adds and removes service imports") {
    on_both(check_services);
  }
  TEST_CASE("reloaded mappings apply to connected clients") {
    on_both(check_mappings);
  }
}
