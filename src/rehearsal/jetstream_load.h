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
  std::vector<StreamModel> streams;          // at least one
  std::map<std::string, plan::Auth> logins;  // by account
  std::uint64_t max_bytes = 0;               // limit for all messages, without replicas
};

struct Period {
  base::WallTime from;
  base::WallTime until;
};

// What happened to the data of a sandbox.
struct DataReport {
  std::size_t streams = 0;
  std::size_t consumers = 0;
  std::uint64_t messages = 0;           // confirmed by a stream
  std::uint64_t acknowledgments = 0;    // confirmed by a consumer
  std::uint64_t publishes = 0;          // after the streams were filled
  std::uint64_t failed_publishes = 0;   // of these: rejected, or without a response
  std::uint64_t rejected_writes = 0;    // duplicates and conflicts that were rightly rejected
  std::uint64_t excused_repeats = 0;    // see JetStreamLoad::finish()
  std::uint64_t early_repeats = 0;      // likewise
  std::vector<std::string> violations;  // one sentence each; empty: nothing was lost or changed

  std::string sentence() const;
};

// Creates the streams and consumers of another cluster in a sandbox, fills them with generated
// messages in proportion to the originals, and keeps publishing and acknowledging while the sandbox
// is upgraded. Mirrors and sources are filled by their origin. load_writes.h describes the messages.
//
// Threads: one that publishes, in addition to libnats's. Use it from one thread.
class JetStreamLoad {
 public:
  // Returns when the streams are filled. The error names a stream or consumer that the servers do
  // not accept.
  static base::Result<std::unique_ptr<JetStreamLoad>> start(const plan::Plan& sandbox,
                                                            const LoadSettings& settings,
                                                            const std::stop_token& stop);
  ~JetStreamLoad();
  JetStreamLoad(const JetStreamLoad&) = delete;
  JetStreamLoad& operator=(const JetStreamLoad&) = delete;

  // Ends the writes that these accepted risks tell applications to stop: duplicates, and conflicts of
  // compare-and-set. start() calls it with the acceptances of the plan.
  void avoid(const findings::Acceptances& risks);

  // For a run that has stopped before it has restored the replica counts.
  void allow_additional_replicas();

  // Starts the traffic again after finish(). The next report includes the earlier one.
  void resume();

  // Stops the traffic, waits until all replicas are current, and compares everything that the
  // servers confirmed with what they have now. Deliveries that were repeated although their
  // acknowledgment was confirmed in an `unreliable` period are only counted. So are the last ones
  // before an election, with a release that confirms them early (rules::kAcknowledgmentIsReplicated).
  base::Result<DataReport> finish(cluster::Poller& poller,
                                  const std::stop_token& stop,
                                  const std::vector<Period>& unreliable = {});

 private:
  struct State;
  explicit JetStreamLoad(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace rehearsal
