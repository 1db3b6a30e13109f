// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/broker/mesh.h"
#include "tests/support/ports.h"

#include <map>
#include <string>
#include <vector>

// Helpers for tests with several clusters.
namespace support {

// A cluster of a supercluster: its name and the gateway port of its first server.
struct Region {
  explicit Region(std::string its_name) : name(std::move(its_name)), port(free_port()) {}

  std::string name;
  int port;
};

inline std::string gateway_block(const Region& here,
                                 int port,
                                 const std::vector<const Region*>& others) {
  std::string list;
  for (const Region* other : others) {
    list += "{ name: " + other->name + ", url: \"nats://127.0.0.1:" + std::to_string(other->port) +
            "\" }, ";
  }
  return "gateway { name: " + here.name + ", listen: \"127.0.0.1:" + std::to_string(port) +
         "\", gateways: [ " + list + "] }\n";
}

// The first server of a region, configured with the gateways of `others`.
inline ServerSettings first_of(const Region& region,
                               const std::string& name,
                               const std::vector<const Region*>& others,
                               const Release& release = Release::broker()) {
  ServerSettings settings = member(name, release);
  settings.cluster_name = region.name;
  settings.config = gateway_block(region, region.port, others);
  return settings;
}

// An additional server of a region, which learns the other regions by gossip.
inline ServerSettings next_of(const Region& region,
                              const std::string& name,
                              const ServerProcess& first,
                              const Release& release = Release::broker()) {
  ServerSettings settings = member(name, release);
  settings.cluster_name = region.name;
  settings.routes = {first.cluster_port()};
  settings.config = gateway_block(region, free_port(), {});
  return settings;
}

inline base::Json gatewayz(const ServerProcess& server, const std::string& query = "") {
  return http_get(server.monitor_port(), "/gatewayz" + query).json();
}

// Waits until the server has an outbound gateway to each of these clusters and to no other.
inline void wait_for_gateways(const ServerProcess& server, const std::vector<std::string>& names) {
  eventually(
      server.name() + " has its gateways",
      [&] {
        const base::Json page = gatewayz(server);
        for (const std::string& name : names) {
          if (page["outbound_gateways"].find(name) == nullptr) return false;
        }
        return page["outbound_gateways"].fields().size() == names.size();
      },
      std::chrono::seconds(40));
}

// Waits until `here` knows, or with `expected` false no longer knows, the interest of `cluster` in
// `subject`.
inline void wait_for_interest(const ServerProcess& here,
                              const std::string& cluster,
                              const std::string& subject,
                              bool expected = true) {
  eventually(here.name() + (expected ? " knows of " : " does not know of ") + subject, [&] {
    const base::Json page = gatewayz(here, "?acc_name=$G&subs=1");
    for (const base::Json& account : page["outbound_gateways"][cluster]["accounts"].items()) {
      for (const base::Json& each : account["subscriptions_list"].items()) {
        if (each.text() == subject) return expected;
      }
    }
    return !expected;
  });
}

// Waits until messages on `subject` reach the subscriber in another cluster; on return, it has read
// all messages used for that. (2.9 does not report the interest of remote clusters.)
inline void wait_for_delivery(Wire& publisher, Wire& subscriber, const std::string& subject) {
  eventually("a path for " + subject + " is known", [&] {
    publisher.send_raw("PUB " + subject + " 4\r\nway?\r\n");
    publisher.sync();
    return subscriber.count_messages() > 0;
  });
  publisher.send_raw("PUB " + subject + " 4\r\nway!\r\n");
  subscriber.line_with("way!");
}

// Checks that a message published here reaches a subscriber there exactly once.
inline void check_delivery(const ServerProcess& here, const ServerProcess& there) {
  const std::string subject = "news." + here.name() + "." + there.name();
  Wire subscriber = Wire::client(there.port());
  subscriber.send("SUB " + subject + " 1");
  subscriber.sync();
  Wire publisher = Wire::client(here.port());
  wait_for_delivery(publisher, subscriber, subject);
  publisher.send_raw("PUB " + subject + " 2\r\nhi\r\n");
  subscriber.line_with("MSG " + subject + " 1 2");
  CHECK(subscriber.line() == "hi");
  CHECK(subscriber.count_messages() == 0);
}

// Checks that a queue group is served by its member at `here`, and by the one at `there` if there
// is none.
inline void check_nearest_member(const ServerProcess& here, const ServerProcess& there) {
  constexpr int kMessages = 20;
  const std::string subject = "work." + here.name() + "." + there.name();
  Wire remote = Wire::client(there.port());
  remote.send("SUB " + subject + " workers 1");
  remote.sync();
  Wire publisher = Wire::client(here.port());
  wait_for_delivery(publisher, remote, subject);
  Wire near = Wire::client(here.port());
  near.send("SUB " + subject + " workers 1");
  near.sync();
  const auto publish = [&] {
    for (int i = 0; i < kMessages; ++i)
      publisher.send_raw("PUB " + subject + " 1\r\nx\r\n");
    publisher.sync();
  };
  publish();
  int of_near = 0;
  eventually("the local member has all of them", [&] {
    of_near += near.count_messages();
    return of_near >= kMessages;
  });
  near.send("UNSUB 1");
  near.sync();
  publish();
  int from_remote = 0;
  eventually("the remote member has the rest", [&] {
    from_remote += remote.count_messages();
    return from_remote >= kMessages;
  });
  CHECK(of_near == kMessages);
  CHECK(from_remote == kMessages);
}

// The response passes through a real server, which drops it if it has not yet read the requester's
// interest: each of its connections has its own goroutine, so messages of different connections may
// be processed out of order (observed with 2.10.27). Therefore this waits for the interest.
inline void check_slow_request(const ServerProcess& here, const ServerProcess& there) {
  Wire service = Wire::client(there.port());
  service.send("SUB slow." + there.name() + " 1");
  service.sync();
  Wire client = Wire::client(here.port());
  client.send("SUB inbox.* 1");
  client.sync();
  wait_for_delivery(service, client, "inbox.way");
  wait_for_delivery(client, service, "slow." + there.name());
  client.send_raw("PUB slow." + there.name() + " inbox.1 2\r\nhi\r\n");
  service.line_with("MSG slow." + there.name() + " 1 inbox.1 2");
  service.send_raw("PUB inbox.1 2\r\nho\r\n");
  client.line_with("MSG inbox.1 1 2");
}

enum class Between { nobody, a_real_server };

// Checks all kinds of traffic between servers of two clusters.
inline void check_remote(const ServerProcess& here,
                         const ServerProcess& there,
                         Between between = Between::nobody) {
  CAPTURE(here.name());
  CAPTURE(there.name());
  check_delivery(here, there);
  if (between == Between::nobody) {
    check_request(here, there);
  } else {
    check_slow_request(here, there);
  }
  check_nearest_member(here, there);
}

}  // namespace support
