// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/jetstream_api.h"
#include "cluster/io/poller.h"
#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

// Access to single streams and consumers, in whichever account they are.
namespace cluster {

// The JetStream API of each domain, opened at its first use; see open_api(). Thread-safe.
class StreamAccess {
 public:
  StreamAccess(const plan::Plan& plan, const Poller& poller) : plan_(plan), poller_(poller) {}

  base::Result<JetStreamApi*> api(const RaftGroupView& group);

  // Returns the response to an INFO request.
  base::Result<base::Json> info(const RaftGroupView& group);

  // Returns the config and the Raft group of a snapshot's stream or consumer, for a change with natsctl's
  // rights. Any client of the account may answer an INFO request, so the result is what the monitoring of
  // the leader shows. That is requested once for each server and account. ErrorCode::timeout if the
  // response to INFO differs, which is forged or newer. Try again with another object then.
  base::Result<base::Json> verified_info(const RaftGroupView& group);

  // Returns an error unless natsctl has a user in the account of the group, which is one of a
  // snapshot. Remembers the answer for each stream. For an account, it remembers that it has a user,
  // or that the request has failed.
  base::Result<void> check(const RaftGroupView& group);

 private:
  using Details =
      std::map<std::pair<std::string, std::string>, base::Json>;  // by stream and consumer

  base::Result<Details> request_details(const std::string& node, const std::string& id);

  const plan::Plan& plan_;
  const Poller& poller_;
  std::recursive_mutex mutex_;  // held during check(), so that its request is sent only once
  std::map<std::string, base::Result<JetStreamApi>> apis_;  // by domain
  std::map<std::pair<std::string, std::string>, base::Result<void>>
      checked_;                            // by domain and account
  std::set<std::string> foreign_streams_;  // by key
  std::map<std::pair<std::string, std::string>, base::Result<Details>>
      details_;  // by node and account
};

// Returns whether the servers can take a snapshot of the stream. Before 2.15 they cannot if it is in
// memory.
bool supports_backup(const RaftGroupView& stream, const Snapshot& now);

}  // namespace cluster
