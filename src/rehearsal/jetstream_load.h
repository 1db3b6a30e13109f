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
  std::uint64_t max_bytes = 0;                    // total message size limit, before replication
};

struct Period {
  base::WallTime from;
  base::WallTime until;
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
  std::uint64_t excused_repeats = 0;    // see JetStreamLoad::finish()
  std::uint64_t early_repeats = 0;      // see JetStreamLoad::finish()
  std::vector<std::string> violations;  // one sentence each; empty if the data is intact

  std::string sentence() const;
};

// Generates JetStream load in a sandbox. Recreates the real cluster's streams and consumers, fills
// the streams in proportion to their real size, and keeps publishing and acking during the upgrade.
// Mirrors and sourcing streams are filled through their origin streams. See load_writes.h for the
// messages.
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

  // Stops sending duplicates and conflicting compare-and-set writes if the accepted `risks` require
  // applications to avoid them. start() calls this with the risks accepted in the plan.
  void avoid(const findings::Acceptances& risks);

  // Tolerates extra replicas in finish(). Use this if the run stopped before restoring the replica
  // counts.
  void allow_additional_replicas();

  // Starts the traffic again after finish(). The next report includes the earlier one.
  void resume();

  // Stops the traffic, waits until all replicas are current, and verifies that the servers still
  // hold everything they confirmed. Redelivery of an acked message is a violation, with two
  // exceptions that are only counted: acks confirmed during an `unreliable` period, and the last
  // acks before an election on versions that confirm before replicating
  // (rules::kAcknowledgmentIsReplicated).
  base::Result<DataReport> finish(cluster::Poller& poller,
                                  const std::stop_token& stop,
                                  const std::vector<Period>& unreliable = {});

 private:
  struct State;
  explicit JetStreamLoad(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace rehearsal
