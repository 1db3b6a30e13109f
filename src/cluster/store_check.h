// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "nats/jetstream.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// Counters do not show which messages a stream has removed. If a restarted server has the only copy
// of a stream, natsctl therefore also asks it what it could not recover, and looks for a sample of
// the messages that it read before the stop. cluster/io/check_stores.h sends the requests. No I/O.
namespace cluster {

// The metadata of a stored message.
struct SampledMessage {
  std::uint64_t sequence = 0;
  std::string subject = {};  // empty if the server could not read the message
  base::WallTime time{};
  // When its own headers may remove it: at the end of its TTL, or at any time if it is a schedule.
  std::optional<base::WallTime> expires = {};
  bool is_rollup = false;

  // Parses the `message` of a STREAM.MSG.GET response.
  static SampledMessage from_json(const base::Json& message);
};

// What a server held shortly before its stop.
struct StreamSample {
  base::WallTime taken{};  // on the server's clock
  nats::StreamState state = {};
  std::vector<SampledMessage> messages = {};
  bool is_partial = false;  // the stream is too large, so the messages cover only its front
  std::uint64_t lost = 0;   // messages that the server missed on its disk while it read these
  std::string server_id = {};
  std::uint64_t requests = 0;  // that the server had answered afterwards
};

// What a restarted server has answered about a stream.
struct StoreCheck {
  std::string server_id = {};  // empty if there was no reason to ask
  bool is_answered = false;
  bool would_report_loss = false;  // if `lost` is 0, no block file was missing
  std::uint64_t lost = 0;          // according to the server itself
  // Sampled messages that are gone, although neither a limit nor a header can have removed them.
  std::uint64_t missing = 0;
  base::WallTime sampled{};
  bool has_served_requests = false;  // for others since then, as far as its counters show
  // The removals were compared with the server's report, a sample or other replicas, in each restart.
  bool is_compared = false;
};

// Reading a message makes the server load its block of up to 8 MiB, so a sample covers only this
// much of a stream.
inline constexpr std::uint64_t kMaxSampledBytes = std::uint64_t{64} << 20;

// Returns ascending sequences that are spread over the stream. They are closer at its front, where
// a loss may follow on expired messages.
std::vector<std::uint64_t> choose_sample(const nats::StreamState& state);

// Converts the responses to JetStreamApi::next_messages() for these sequences.
std::vector<SampledMessage> parse_sample(const std::vector<std::uint64_t>& sequences,
                                         const std::vector<base::Json>& responses,
                                         std::uint64_t last_sequence);

// The oldest and the newest message that a subject has now; nullopt if it has none.
struct SubjectEnds {
  std::optional<SampledMessage> first = {};
  std::optional<SampledMessage> last = {};
};

// Returns whether a limit or a header can have removed this message of the sample by `time`.
bool may_have_been_removed(const SampledMessage& message,
                           const StreamSample& sample,
                           const nats::StreamDetail& now,
                           const SubjectEnds& subject,
                           base::WallTime time);

// The samples and checks of a run, by the keys of RaftGroups. Thread-safe.
class StoreChecks {
 public:
  void set_samples(std::map<std::string, StreamSample> samples);  // replaces the earlier ones
  std::optional<StreamSample> find_sample(const std::string& key) const;

  void add(const std::string& key, StoreCheck check);
  std::optional<StoreCheck> find(const std::string& key) const;  // of the latest restart

 private:
  mutable std::mutex mutex_;
  std::map<std::string, StreamSample> samples_;
  std::map<std::string, StoreCheck> checks_;
};

}  // namespace cluster
