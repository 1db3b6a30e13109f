// SPDX-License-Identifier: Apache-2.0

// Service imports with unpredictable reply subjects, which transcripts cannot express. The same
// tests run with nats-broker and with a real server, alone and in one mesh.
#include "base/json.h"
#include "tests/broker/json_shape.h"
#include "tests/broker/super_cluster.h"

#include <doctest/doctest.h>

using base::Json;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

constexpr char kAccounts[] = R"(
accounts {
  A: { users: [ { user: ann, password: a } ]
       exports: [ { service: one, latency: times, threshold: 30s }
                  { service: many, response_type: stream }
                  { service: short, threshold: 200ms }
                  { stream: "st.>" } ] }
  B: { users: [ { user: ben, password: b } ]
       imports: [ { service: { account: A, subject: one } }
                  { service: { account: A, subject: many }, share: true }
                  { service: { account: A, subject: short } }
                  { stream: { account: A, subject: "st.>" }, prefix: p } ] }
}
)";

constexpr char kServer[] =
    R"({"verbose":false,"user":"ann","pass":"a","headers":true,"name":"serves","lang":"c","version":"3.4.1"})";
constexpr char kClient[] = R"({"verbose":false,"user":"ben","pass":"b","name":"asks"})";

ServerSettings settings(const Release& release) {
  ServerSettings result;
  result.release = release;
  result.config = kAccounts;
  return result;
}

// Returns the reply subject of the next message on `subject`.
std::string next_reply(Wire& service, const std::string& subject) {
  const std::string line = service.line_with("MSG " + subject + " ");
  const auto at = line.find("_R_.");
  REQUIRE(at != std::string::npos);
  return line.substr(at, line.find(' ', at) - at);
}

void answer(Wire& service, const std::string& to, const std::string& payload) {
  service.send_raw("PUB " + to + " " + std::to_string(payload.size()) + "\r\n" + payload + "\r\n");
}

// A responder and a requester.
struct Pair {
  explicit Pair(const ServerProcess& server) : Pair(server, server) {}

  Pair(const ServerProcess& serves, const ServerProcess& asks)
      : service(Wire::client(serves.port(), kServer)), client(Wire::client(asks.port(), kClient)) {
    for (const char* subject : {"one", "many", "short", "times"})
      service.send(std::string("SUB ") + subject + " of-" + subject);
    service.sync();
    client.send("SUB inbox.* 9");
    client.sync();
  }

  void send_request(const std::string& subject) {
    client.send_raw("PUB " + subject + " inbox.1 2\r\nhi\r\n");
  }

  Json measured() {
    service.line_with("MSG times of-times");
    const auto json = Json::parse(service.line());
    REQUIRE(json);
    return *json;
  }

  Wire service;
  Wire client;
};

void check_single(const ServerProcess& server) {
  Pair pair(server);
  pair.send_request("one");
  const std::string reply = next_reply(pair.service, "one");
  answer(pair.service, reply, "1");
  answer(pair.service, reply, "2");
  CHECK(pair.client.line_with("MSG inbox.1") == "MSG inbox.1 9 1");
  CHECK(pair.client.line() == "1");
  pair.service.sync();
  CHECK(pair.client.count_messages() == 0);
}

void check_stream(const ServerProcess& server) {
  Pair pair(server);
  pair.send_request("many");
  const std::string reply = next_reply(pair.service, "many");
  for (const char* payload : {"1", "2", "", "3"})
    answer(pair.service, reply, payload);
  pair.service.sync();
  CHECK(pair.client.count_messages() == 3);  // the empty response ends the stream
}

void check_reply_to_reply(const ServerProcess& server) {
  Pair pair(server);
  pair.service.send("SUB more.* 2");
  pair.send_request("one");
  const std::string reply = next_reply(pair.service, "one");
  pair.service.send_raw("PUB " + reply + " more.1 1\r\n?\r\n");
  const std::string line = pair.client.line_with("MSG inbox.1 9 ");
  const auto at = line.find("_R_.");
  REQUIRE(at != std::string::npos);
  pair.client.line();
  answer(pair.client, line.substr(at, line.find(' ', at) - at), "!");
  CHECK(pair.service.line_with("MSG more.1") == "MSG more.1 2 1");
}

void check_threshold(const ServerProcess& server) {
  Pair pair(server);
  pair.send_request("short");
  const std::string reply = next_reply(pair.service, "short");
  const auto requested_at = std::chrono::steady_clock::now();
  support::eventually("more than twice the threshold has passed", [&] {
    return std::chrono::steady_clock::now() - requested_at > std::chrono::milliseconds(600);
  });
  answer(pair.service, reply, "late");
  pair.service.sync();
  CHECK(pair.client.count_messages() == 0);
}

Json measured_once(const ServerProcess& serves, const ServerProcess& asks) {
  Pair pair(serves, asks);
  // Until interest is propagated, requests have no responder.
  std::string reply;
  support::eventually("a request arrives", [&] {
    pair.send_request("one");
    pair.client.sync();
    pair.service.send("PING");
    const std::string line = pair.service.line_with_any({"MSG one", "PONG"});
    if (line == "PONG") return false;
    const auto at = line.find("_R_.");
    reply = line.substr(at, line.find(' ', at) - at);
    return true;
  });
  answer(pair.service, reply, "1");
  pair.client.line_with("MSG inbox.1");
  while (true) {
    Json message = pair.measured();
    if (message["status"].integer() == 200) return message;
  }
}

void on_both(void (*check)(const ServerProcess&)) {
  for (const Release& release : {Release::broker(), Release::real("2.10")}) {
    CAPTURE(release.version);
    const ServerProcess server(settings(release));
    check(server);
  }
}

ServerSettings in_mesh(const std::string& name, const Release& release, std::vector<int> routes) {
  ServerSettings result = support::member(name, release);
  result.cluster_name = "X";
  result.routes = std::move(routes);
  result.config = kAccounts;
  return result;
}

// Checks a stream import and a service import between two servers, in both directions.
void check_across(const ServerProcess& serves, const ServerProcess& asks) {
  support::eventually("the responder's server knows the latency subscriber", [&] {
    const Json routes = support::http_get(serves.monitor_port(), "/routez?subs=1").json();
    return routes.dump().find("$SYS.LATENCY.M2.") != std::string::npos;
  });
  Pair pair(serves, asks);
  pair.client.send("SUB p.st.* 4");
  pair.client.sync();
  support::eventually("a stream crosses", [&] {
    pair.service.send_raw("PUB st.x 2\r\nhi\r\n");
    pair.service.sync();
    return pair.client.count_messages() > 0;
  });
  const Json message = measured_once(serves, asks);
  CHECK(message["requestor"]["acc"].text() == "B");
  CHECK(message["responder"]["name"].text() == "serves");
  CHECK(message["responder"]["server"].text() == serves.name());
  CHECK(message["total"].integer() > 0);
}

}  // namespace

TEST_SUITE("broker: service imports") {
  TEST_CASE("a singleton service delivers one response") {
    on_both(check_single);
  }
  TEST_CASE("a streamed response ends with an empty message on every server") {
    on_both(check_stream);
  }
  TEST_CASE("a response can have a reply subject") {
    on_both(check_reply_to_reply);
  }
  TEST_CASE("a response after the threshold is dropped") {
    on_both(check_threshold);
  }

  TEST_CASE("a latency sample has the fields and types of nats-server 2.10") {
    const ServerProcess ours(settings(Release::broker()));
    const ServerProcess theirs(settings(Release::real("2.10")));
    CHECK(support::difference(measured_once(ours, ours), measured_once(theirs, theirs)) == "");
  }

  TEST_CASE("latency is measured for a responder in another cluster") {
    const std::vector<Release> releases = {Release::broker(), Release::real("2.10")};
    for (const Release& serving : releases) {
      for (const Release& asking : releases) {
        CAPTURE(serving.binary.string());
        CAPTURE(asking.binary.string());
        const support::Region east("EAST");
        const support::Region west("WEST");
        ServerSettings there = support::first_of(west, "B", {}, serving);
        ServerSettings here = support::first_of(east, "A", {&west}, asking);
        there.config += kAccounts;
        here.config += kAccounts;
        const ServerProcess serves(there);
        const ServerProcess asks(here);
        support::wait_for_gateways(serves, {"EAST"});
        support::wait_for_gateways(asks, {"WEST"});
        // Without this interest, the responder's server drops its half of the sample.
        support::eventually("the responder's server knows the latency subscriber", [&] {
          const Json links = support::gatewayz(serves, "?acc_name=$SYS&subs=1");
          return links["outbound_gateways"].dump().find("$SYS.LATENCY.M2.") != std::string::npos;
        });
        const Json message = measured_once(serves, asks);
        CHECK(message["responder"]["name"].text() == "serves");
        CHECK(message["responder"]["server"].text() == "B");
      }
    }
  }

  TEST_CASE("imports work in both directions between nats-broker and each release") {
    for (const char* line : {"2.9", "2.10", "newest"}) {
      CAPTURE(line);
      const ServerProcess ours(in_mesh("A", Release::broker(), {}));
      const ServerProcess theirs(in_mesh("B", Release::real(line), {ours.cluster_port()}));
      support::wait_for_all_routes(ours, theirs);
      check_across(ours, theirs);
      check_across(theirs, ours);
    }
  }
}
