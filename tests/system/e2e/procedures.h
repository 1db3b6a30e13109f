// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "tests/support/certificates.h"
#include "tests/system/e2e/plain_load.h"
#include "tests/system/e2e/testbed.h"

#include <chrono>
#include <string>
#include <vector>

// Measures what clients notice of an upgrade of real servers, by hand or by natsctl.
namespace e2e {

enum class Procedure {
  kill_and_restart,  // kill -9 and start each server
  // Lame duck mode, start, /healthz. Source:
  // docs.nats.io/running-a-nats-service/nats_admin/upgrading_cluster
  documented,
  documented_with_temp_node,  // the same page until July 2025
  // SIGTERM, start, and wait until all replicas are current. No procedure that waits for the
  // replicas can be faster.
  recovery_only,
  natsctl,
};

struct Trial {
  Procedure procedure = Procedure::natsctl;
  std::size_t nodes = 3;
  std::string from = "2.10";
  std::string to = "newest";
  bool system_account = true;      // the servers have one, and the plan has its user
  std::string temp_node = "auto";  // temp_node.use
  bool secured = false;            // TLS for clients and routes, and passwords
  std::string grace = "10s";       // lame_duck_grace_period; lame_duck_duration is the minimum, 30s
  // For natsctl's gates, and for /healthz in the documented procedures.
  std::chrono::milliseconds stable_for = std::chrono::seconds(2);
  LoadShape load = {};
  bool probe = false;  // the traffic probe runs, too
  bool jetstream = false;
  std::string accounts = {};         // replaces the default accounts in every config
  std::vector<int> leaf_ports = {};  // one for each server, or none
  bool rebalance = true;             // policy.rebalance
};

struct TrialResult {
  double seconds = 0;
  LoadResult load;
  probe::ProbeResult probe;
  int peak_clients = 0;            // on one server
  std::vector<int> final_clients;  // of each member

  double max_over_mean() const;  // of final_clients
};

// A cluster that runs the old release.
class TrialCluster {
 public:
  explicit TrialCluster(Trial trial);

  // Upgrades it under load. Throws if the procedure fails. Thread-safe for different objects.
  TrialResult run();

  // Upgrades it without any load of its own. Returns the output of natsctl, if any.
  std::string upgrade() const;

  // Returns the seconds that natsctl forecast for its latest run.
  double forecast() const;

  // For the end of a trial. With thousands of consumers, a regular shutdown takes a minute.
  void kill() const;

  const Testbed& testbed() const { return cluster_; }

  const std::vector<std::string>& members() const { return config_.members; }

 private:
  void upgrade_as_documented() const;
  void stop(const std::string& node, int signal) const;
  void start_until_healthy(const std::string& node) const;
  plan::Address address_of(const std::string& node) const;

  const Trial trial_;
  const support::Authority authority_;
  const TestbedOptions config_;
  const Testbed cluster_;
  plan::Auth auth_;  // of the applications
};

}  // namespace e2e
