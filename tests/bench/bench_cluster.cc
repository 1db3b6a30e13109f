// SPDX-License-Identifier: Apache-2.0
#include "tests/bench/bench_cluster.h"

#include "tests/bench/frames.h"

#include <array>
#include <stdexcept>
#include <thread>

namespace bench {

BenchCluster::BenchCluster(const support::Release& release,
                           Servers servers,
                           const std::string& config) {
  support::ServerSettings settings;
  settings.release = release;
  settings.config = config;
  if (servers == Servers::two_with_a_route) {
    settings.clustered = true;
    settings.cluster_name = "bench";
  }
  servers_.push_back(std::make_unique<support::ServerProcess>(settings));
  if (servers == Servers::one) return;
  settings.name = "B";
  settings.routes = {servers_.front()->cluster_port()};
  servers_.push_back(std::make_unique<support::ServerProcess>(settings));
}

Peer& BenchCluster::connect(int port) {
  return *peers_.emplace_back(std::make_unique<Peer>(Peer::client(port)));
}

Peer& BenchCluster::local() {
  return connect(servers_.front()->port());
}

Peer& BenchCluster::remote() {
  return connect(servers_.back()->port());
}

std::vector<pid_t> BenchCluster::pids() const {
  std::vector<pid_t> pids;
  for (const auto& server : servers_)
    pids.push_back(server->pid());
  return pids;
}

void subscribe(Peer& peer, const std::string& filter, const std::string& sid) {
  peer.send_all("SUB " + filter + " " + sid + "\r\n");
  peer.sync();
}

void wait_for_interest(Peer& publisher, Peer& subscriber, const std::string& subject) {
  std::array<char, 4096> buffer{};
  std::string received;
  for (int tries = 0; tries < 2000; ++tries) {
    publisher.send_all(pub_frame(subject, ""));
    publisher.sync();
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    received.append(buffer.data(), subscriber.read(buffer.data(), buffer.size()));
    // A new route also causes an INFO, before any interest has crossed it.
    if (received.find("MSG " + subject) == std::string::npos) continue;
    // When this message arrives, all earlier data has crossed the route as well.
    publisher.send_all(pub_frame(subject, "last"));
    subscriber.await("last\r\n");
    return;
  }
  throw std::runtime_error("interest does not cross the route");
}

}  // namespace bench
