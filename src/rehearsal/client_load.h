// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "probe/step_ledger.h"
#include "rehearsal/cluster_snapshot.h"

#include <memory>
#include <stop_token>
#include <string>

namespace rehearsal {

// Stands in for the applications of a cluster: as many clients of each type on each server as the
// snapshot has, which receive as many messages. They reconnect with the defaults of the client
// library and ignore lame duck mode. Requests go to the queue groups, or without any, to single
// clients. Like the traffic probe, whose login they use, they talk within their own cluster.
//
// Threads: one that sends, and one of libnats for each client. Use it from one thread.
class ClientLoad {
 public:
  // What leaves the servers most of two cores. Higher rates are reduced in proportion.
  static constexpr std::int64_t kMaxMessagesPerSecond = 5000;
  static constexpr std::int64_t kMaxMessageBytes = 4096;

  // Returns when all clients are connected. More than `max_clients` are reduced in proportion, with
  // their rates. The ledger must outlive the load.
  static base::Result<std::unique_ptr<ClientLoad>> start(const plan::Plan& sandbox,
                                                         const ClusterSnapshot& cluster,
                                                         std::int64_t max_clients,
                                                         probe::StepLedger& ledger,
                                                         const std::stop_token& stop);
  ~ClientLoad();
  ClientLoad(const ClientLoad&) = delete;
  ClientLoad& operator=(const ClientLoad&) = delete;

  // Stops sending, and waits briefly for messages in flight. The clients stay connected. Returns
  // what was achieved: "1000 of the cluster's 4000 clients, with 2 queue groups and 750 of its 3000
  // messages per second".
  std::string finish();

 private:
  struct State;
  explicit ClientLoad(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace rehearsal
