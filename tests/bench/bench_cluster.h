// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/bench/peer.h"
#include "tests/support/server_process.h"

#include <memory>
#include <string>
#include <vector>

namespace bench {

// One server, or two with a route, and the clients of a trial.
class BenchCluster {
 public:
  enum class Servers { one, two_with_a_route };

  explicit BenchCluster(const support::Release& release,
                        Servers servers = Servers::one,
                        const std::string& config = {});

  // Adds a client of the first or of the last server. The reference stays valid.
  Peer& local();
  Peer& remote();

  int port() const { return servers_.front()->port(); }

  std::vector<pid_t> pids() const;

  support::ServerProcess& server() { return *servers_.front(); }

 private:
  Peer& connect(int port);

  std::vector<std::unique_ptr<support::ServerProcess>> servers_;
  std::vector<std::unique_ptr<Peer>> peers_;
};

// Subscribes and waits until the server has processed it.
void subscribe(Peer& peer, const std::string& filter, const std::string& sid = "1");

// Publishes on `subject` until `subscriber` receives it, so its interest has crossed the route.
void wait_for_interest(Peer& publisher, Peer& subscriber, const std::string& subject);

}  // namespace bench
