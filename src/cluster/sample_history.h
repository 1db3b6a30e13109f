// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace cluster {

// Earlier polls of one node, so that conditions can evaluate changes. Cleared when the server ID
// changes or is missing, because the data belongs to one process.
//
// Not thread-safe.
class SampleHistory {
 public:
  // Returns whether the next JetStream request is due.
  bool needs_jetstream(const std::string& server_id, base::Time now) const;

  // The next request is due after `interval`, or at once if a request fails.
  void store_jetstream(JetStreamSample sample, base::nanoseconds interval);
  void clear_jetstream();

  void expire_jetstream() { interval_ = {}; }  // the next request is due now

  // A poll for which a caller waits includes JetStream so many times as often as the others.
  static constexpr int kHurry = 4;
  void hurry_jetstream(base::Time now);

  // Returns whether a client may have been rejected since the last request. A server counts each
  // connection at once, but rejects it up to two seconds later if the client sends no credentials.
  bool needs_logins(const nats::Varz& varz, base::Time now);

  void store_logins(std::optional<Logins> logins) { logins_ = std::move(logins); }

  // Maximum age of `jetstream_earlier`: longer than the polling interval of any server.
  static constexpr base::nanoseconds kHistoryWindow = std::chrono::minutes(2);

  // Adds the earlier data to the sample and stores the sample's values.
  void complete(Sample& sample);

  // What a server has shown of itself, and so which requests a poll will probably make.
  struct Outline {
    std::string server_id = {};  // empty: it has not responded
    bool has_new_logins = false;
    bool has_gateways = false;
    bool has_leafs = false;
    bool has_healthy_jetstream = false;
    base::nanoseconds jsz_timeout{};
  };

  std::set<std::string>
      directly_read;  // see JetStreamSample; it outlasts restarts, which reset the counters
  std::optional<base::Time> direct_gets_counted;
  Outline outline;
  std::optional<base::nanoseconds> round_trip;  // the fastest /varz of any of its processes

 private:
  void prune(base::Time now);

  std::string server_id_;
  std::shared_ptr<const JetStreamSample> first_;  // outlasts polls without a response
  std::shared_ptr<const JetStreamSample> latest_;
  std::shared_ptr<const JetStreamSample> before_;
  std::vector<std::shared_ptr<const JetStreamSample>> earlier_;  // as in Sample
  base::nanoseconds interval_{};
  std::optional<EarlierSample> previous_poll_;

  std::string logins_of_;  // server ID
  std::optional<Logins> logins_;
  std::optional<std::int64_t> total_connections_;  // at the previous poll
  std::optional<std::int64_t> connections_;        // likewise
  base::Time last_connection_;
};

}  // namespace cluster
