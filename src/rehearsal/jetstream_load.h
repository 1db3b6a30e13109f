// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/io/poller.h"
#include "plan/plan.h"
#include "rehearsal/jetstream_contents.h"

#include <cstdint>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

namespace rehearsal {

struct LoadSettings {
  std::vector<StreamModel> streams;               // must not be empty
  std::map<std::string, plan::Auth> credentials;  // by account
  std::uint64_t max_bytes = 0;  // limit on total message bytes, before replication
};

struct Period {
  base::WallTime from;
  base::WallTime until;
  std::string stream = {};  // "APP/ORDERS"; empty for all streams
};

// The result of verifying the JetStream data in a sandbox.
struct DataReport {
  std::size_t streams = 0;
  std::size_t consumers = 0;
  std::uint64_t messages = 0;           // publishes acked by a stream
  std::uint64_t acknowledgments = 0;    // consumer acks confirmed by the server
  std::uint64_t publishes = 0;          // publishes after the initial fill
  std::uint64_t failed_publishes = 0;   // publishes that were rejected or timed out
  std::uint64_t rejected_writes = 0;    // correctly rejected duplicates and conflicts
  std::uint64_t excused_repeats = 0;    // tolerated redeliveries: acked in an unreliable period
  std::uint64_t early_repeats = 0;      // tolerated redeliveries: acked just before an election
  std::vector<std::string> violations;  // one sentence each; empty if the data is intact

  std::string sentence() const;
};

// Generates JetStream load in a sandbox. Recreates the real cluster's streams and consumers, fills
// the streams in proportion to their real size, and keeps publishing and acking during the upgrade.
// Mirrors and sourcing streams are filled through their origin streams. See
// probe/load_writes.h for the messages.
//
// Not thread-safe. Runs one publisher thread in addition to the libnats threads.
class JetStreamLoad {
 public:
  // Starts the load and blocks until the streams are filled. Fails if the servers reject a stream
  // or consumer.
  static base::Result<std::unique_ptr<JetStreamLoad>> start(const plan::Plan& sandbox,
                                                            const LoadSettings& settings,
                                                            const std::stop_token& stop);
  ~JetStreamLoad();
  JetStreamLoad(const JetStreamLoad&) = delete;
  JetStreamLoad& operator=(const JetStreamLoad&) = delete;

  // Stops sending duplicate messages or conflicting compare-and-set writes if the servers are known
  // to mishandle them during this upgrade and the operator has accepted that risk. start() calls
  // this with the risks accepted in the plan.
  void avoid(const findings::Acceptances& risks);

  // Allows streams to have more replicas than they started with when finish() verifies the data.
  // Call this if the run scaled streams up and stopped before scaling them back down.
  void allow_additional_replicas();

  // Restarts the traffic after finish(). The next finish() call reports on all traffic since
  // start().
  void resume();

  // Stops the traffic, and verifies that the consumers still deliver and take acks. Then waits until all
  // replicas are current, and verifies that no confirmed message or ack was lost. Redelivery of an acked message is reported as a violation, except in two
  // cases, where it is only counted:
  // - The ack was confirmed during one of the `unreliable` periods.
  // - The ack was confirmed just before a leader election, by a server version that confirms acks
  //   before replicating them (confirms-acks-early).
  base::Result<DataReport> finish(cluster::Poller& poller,
                                  const std::stop_token& stop,
                                  const std::vector<Period>& unreliable = {});

 private:
  struct State;
  explicit JetStreamLoad(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace rehearsal
