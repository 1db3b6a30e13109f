// SPDX-License-Identifier: Apache-2.0

// Message traces in clusters of nats-broker, of nats-server 2.11 and newer, and of both: all
// servers publish the same events.
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

using base::Json;
using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

// Two accounts with exports and imports, some of which allow traces.
constexpr char kSharing[] =
    "accounts { SHOP { users: [ { user: shop, password: p } ], exports: [\n"
    "    { service: open, allow_trace: true }, { service: dark }, { stream: news } ] },\n"
    "  TOWN { users: [ { user: town, password: p } ], mappings: { old: new },\n"
    "    msg_trace: parents, imports: [ { service: { account: SHOP, subject: open } },\n"
    "    { service: { account: SHOP, subject: dark } },\n"
    "    { stream: { account: SHOP, subject: news }, allow_trace: true } ] } }\n";

Wire client(const ServerProcess& server, const std::string& account, const std::string& name) {
  return Wire::client(server.port(),
                      R"({"verbose":false,"headers":true,"pass":"p","user":")" + account +
                          R"(","name":")" + name + "\"}");
}

void publish(Wire& wire, const std::string& subject, const std::string& headers) {
  const std::string block = "NATS/1.0\r\n" + headers + "\r\n";
  wire.send_bytes(fmt::format("HPUB {0} {1} {1}\r\n{2}\r\n", subject, block.size(), block));
}

// Formats a trace event as "in ann orders; eg bob sub=orders; eg B hop=1".
std::string summarize(const Json& trace) {
  std::string text;
  for (const Json& event : trace["events"].items()) {
    text += (text.empty() ? "" : "; ") + event["type"].text();
    for (const char* field : {"name", "subj"})
      if (event.find(field) != nullptr) text += " " + event[field].text();
    for (const char* field : {"from", "to", "sub", "queue", "hop", "error"})
      if (event.find(field) != nullptr) text += fmt::format(" {}={}", field, event[field].text());
  }
  return text;
}

// Returns the next trace event received on `wire`, preceded by the server's name.
std::string next_trace(Wire& wire) {
  wire.line_with("MSG story");
  const auto trace = Json::parse(wire.line());
  REQUIRE(trace);
  return (*trace)["server"]["name"].text() + ": " + summarize(*trace);
}

// Returns the trace events of two servers, ordered by server name.
std::vector<std::string> both_traces(Wire& wire) {
  std::vector<std::string> reported = {next_trace(wire), next_trace(wire)};
  std::sort(reported.begin(), reported.end());
  return reported;
}

struct Cluster {
  Cluster(const Release& first, const Release& second)
      : a({.release = first,
           .name = "A",
           .config = kSharing,
           .clustered = true,
           .cluster_name = "X"}),
        b({.release = second,
           .name = "B",
           .config = kSharing,
           .clustered = true,
           .cluster_name = "X",
           .routes = {a.cluster_port()}}),
        ann(client(a, "town", "ann")),
        bob(client(b, "town", "bob")),
        shop(client(b, "shop", "shop")) {
    ann.send("SUB story 1");
    ann.sync();
  }

  // Waits until the other server knows the interest of this one.
  void wait_for_delivery(Wire& here, Wire& there) {
    here.send("SUB heard 99");
    here.send("UNSUB 99 1");  // or a further one in flight would be counted by the test
    here.sync();
    support::eventually("interest crossed the route", [&] {
      there.send("PUB heard 0\r\n");
      there.sync();
      return here.count_messages() > 0;
    });
  }

  ServerProcess a;
  ServerProcess b;
  Wire ann;
  Wire bob;
  Wire shop;
};

void each_server_sends_a_trace(Cluster& cluster) {
  auto& [a, b, ann, bob, shop] = cluster;
  bob.send("SUB orders 1");
  bob.send("SUB orders crew 2");
  cluster.wait_for_delivery(bob, ann);
  publish(ann, "orders", "Nats-Trace-Dest: story\r\n");
  const auto reported = both_traces(ann);
  CHECK(reported[0] == "A: in ann orders; eg B hop=1");
  CHECK(reported[1] == "B: in A orders; eg bob sub=orders; eg bob sub=orders queue=crew");
  CHECK(bob.count_messages() == 2);
  publish(ann, "orders", "Nats-Trace-Dest: story\r\nNats-Trace-Only: true\r\n");
  next_trace(ann);
  next_trace(ann);
  CHECK(bob.count_messages() == 0);
}

void accounts_control_tracing(Cluster& cluster) {
  auto& [a, b, ann, bob, shop] = cluster;
  shop.send("SUB open 1");
  shop.send("SUB dark 2");
  Wire neighbor = client(a, "shop", "neighbour");
  cluster.wait_for_delivery(shop, neighbor);
  publish(ann, "open", "Nats-Trace-Dest: story\r\n");
  const auto reported = both_traces(ann);
  CHECK(reported[0] == "A: in ann open; si from=open to=open; eg B hop=1");
  CHECK(reported[1] == "B: in A open; eg shop sub=open");
  publish(ann, "dark", "Nats-Trace-Dest: story\r\n");
  CHECK(next_trace(ann) == "A: in ann dark; si from=dark to=dark");
  CHECK(shop.line_with("trace disabled") == "Nats-Trace-Dest: trace disabled");
}

void mappings_and_traceparent_are_traced(Cluster& cluster) {
  Wire& ann = cluster.ann;
  ann.send("SUB new 2");
  ann.send("SUB parents 3");
  ann.sync();
  publish(ann, "old", "Nats-Trace-Dest: story\r\n");
  CHECK(next_trace(ann) == "A: in ann old; sm to=new; eg ann sub=new");
  publish(ann, "new", "traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00\r\n");
  publish(ann, "new", "traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\r\n");
  ann.line_with("MSG parents");
  const auto trace = Json::parse(ann.line());
  REQUIRE(trace);
  CHECK((*trace)["request"]["header"]["traceparent"].items().front().text().ends_with("-01"));
}

void in_every_cluster(void (*check)(Cluster&)) {
  const Release real = Release::real("newest");
  const Release ours = Release::broker();
  for (const auto& [first, second] : {std::pair(real, real),
                                      std::pair(ours, ours),
                                      std::pair(real, ours),
                                      std::pair(ours, real)}) {
    CAPTURE(first.binary.string());
    CAPTURE(second.binary.string());
    Cluster cluster(first, second);
    check(cluster);
  }
}

}  // namespace

TEST_SUITE("protocol: message traces") {
  TEST_CASE("each server sends its part of a message trace") {
    in_every_cluster(each_server_sends_a_trace);
  }
  TEST_CASE("accounts control tracing across imports") {
    in_every_cluster(accounts_control_tracing);
  }
  TEST_CASE("mappings and sampled traceparent headers are traced") {
    in_every_cluster(mappings_and_traceparent_are_traced);
  }
}
