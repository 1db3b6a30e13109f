// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "cluster/store_check.h"

#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace cluster {

// Records the JetStream API requests that can remove data, from the API advisories of each account.
// Keys are those of RaftGroups, and times come from the servers' clocks. No I/O. Thread-safe.
// Source: nats-server server/jetstream_api.go, sendJetStreamAPIAuditAdvisory.
class RemovalLog {
 public:
  struct Period {
    base::WallTime from{};
    base::WallTime to = base::WallTime::max();
  };

  // What the requests of a period have done to one stream or consumer.
  struct Removals {
    bool is_deleted = false;
    bool is_created = false;
    bool may_be_emptied = false;         // a request may have removed any number of messages
    bool has_empty_purge = false;        // it may repeat a purge whose response was lost
    bool has_changed_consumers = false;  // which matters to work queue and interest streams
    std::uint64_t deleted_messages = 0;  // by deletions and purges
    std::uint64_t largest_deletion = 0;  // the most messages that one of them has removed
  };

  // Remembers the current settings, so that a request that repeats them does not count as a change.
  void remember_settings(const RaftGroups& groups);

  // Notes a subscription to the advisories of the stream's account, which lasts while
  // `is_connected` returns true.
  void watch(const RaftGroupView& stream, base::WallTime now, std::function<bool()> is_connected);

  // Adds an advisory from the subscription of this account. Ignores invalid input.
  void add(const std::string& domain, const std::string& account, std::string_view advisory);

  // Returns whether the log has every request for the stream since that time. That requires at least
  // one advisory, because permissions can make a subscription silent.
  bool is_complete(const std::string& stream_key, base::WallTime since) const;

  // Returns whether this server has answered more requests since its start than the log has
  // advisories for. That happens until it has a route to the server that natsctl is connected to.
  bool has_missed_requests(const nats::Jsz& server) const;

  Removals find(const std::string& key, const Period& period) const;

  StoreChecks stores;  // the other evidence of what has removed messages

 private:
  enum class Effect {
    creates,
    deletes,
    may_empty,
    changes_consumers,
    deletes_messages,
    finds_nothing
  };

  struct Request {
    base::WallTime time;
    Effect effect = Effect::deletes;
    std::uint64_t messages = 0;  // deleted by this request, and by similar ones at about that time
    std::uint64_t most_messages = 0;  // deleted by one of them
  };

  struct Watch {
    base::WallTime since;
    std::function<bool()> is_connected;
    bool has_advisory = false;
  };

  void add_request(const RaftGroupView& account, const base::Json& advisory, base::WallTime time);
  void record(const std::string& key,
              Effect effect,
              base::WallTime time,
              std::uint64_t messages = 0);
  bool is_change(const std::string& key, const std::string& settings);

  mutable std::mutex mutex_;
  std::map<std::string, Watch> watches_;  // by the key of the account
  std::map<std::string, std::string> settings_;
  std::map<std::string, std::vector<Request>> requests_;
  std::map<std::string, std::vector<base::WallTime>>
      answered_;  // by server ID; only the first ones
};

}  // namespace cluster
