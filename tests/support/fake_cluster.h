// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "cluster/sample.h"
#include "nats/monitoring.h"
#include "plan/plan.h"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace support {

// A server that exists only as monitoring data. The test sets the fields; the responses follow from
// them.
struct FakeServer {
  std::string name;
  std::string id;  // "A-1"; the number changes with each restart()
  std::string version = "2.10.27";
  std::string cluster = "demo";
  plan::Address client;
  plan::Address route;
  plan::Address monitor;
  bool up = true;      // false: does not listen
  bool hangs = false;  // accepts connections and never responds
  bool healthy = true;
  // Error of /healthz if not healthy.
  std::string health_error = "failed to be ready for connections after 1ms";
  bool reports_names = true;       // false for 2.9, which does not report remote_name
  int pool = 4;                    // routes to each peer; the last of four is for $SYS
  std::uint64_t newest_route = 9;  // rid
  // In the previous sample; not set: there was none.
  std::optional<std::uint64_t> newest_route_before;
  std::int64_t max_connections = 65536;
  std::string system_account = "$SYS";
  bool auth_required = false;
  bool advertises = true;               // false: cluster.no_advertise
  std::vector<std::string> clients;     // names of clients
  cluster::AuthResults auth_results;    // of closed connections
  std::set<std::string> cut_off;        // names of peers without a route
  std::optional<nats::Jsz> jsz;         // set: JetStream is enabled and reports this
  std::optional<nats::Jsz> jsz_before;  // in the previous sample; not set: unchanged

  void restart(const std::string& new_version) {
    version = new_version;
    id = name + "-" + std::to_string(++starts);
  }

  int starts = 1;
};

// Servers A, B, ... in a full mesh. Available as samples, and over HTTP after serve().
//
//   FakeCluster cluster({"A", "B"});
//   cluster.change("A", [](auto& a) { a.cut_off = {"B"}; });
//   cluster::Snapshot seen = cluster.snapshot(clock.now());
//
// Thread-safe.
class FakeCluster {
 public:
  // `temp`: a temporary node that is in `plan` and not up, such as "C".
  explicit FakeCluster(const std::vector<std::string>& names, const std::string& temp = "");
  ~FakeCluster();

  // Returns a plan with the nodes, the temporary node and the servers' addresses; release 2.10.29.
  plan::Plan plan() const;

  void change(const std::string& name, const std::function<void(FakeServer&)>& how);
  FakeServer state_of(const std::string& name) const;

  cluster::Sample sample(const std::string& name, base::Time taken) const;
  cluster::Snapshot snapshot(base::Time taken) const;

  // Starts to respond on the monitoring ports. Those of running servers are open when it returns.
  // A later change of `up` takes some milliseconds.
  void serve();

 private:
  struct Http;

  std::optional<std::string> answer(const std::string& name,
                                    const std::string& target,
                                    int& status) const;
  nats::Varz varz(const FakeServer& server) const;
  nats::Connz connz(const FakeServer& server) const;
  nats::Routez routez(const FakeServer& server) const;
  bool linked(const FakeServer& from, const FakeServer& to) const;

  mutable std::mutex mutex_;
  std::map<std::string, FakeServer> servers_;
  std::string temp_;
  std::vector<std::unique_ptr<Http>> https_;
};

}  // namespace support
