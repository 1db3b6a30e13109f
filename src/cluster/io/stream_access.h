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

// Access to individual streams and consumers in any account.
namespace cluster {

// Holds a JetStream API client for each domain, opened on first use; see open_api(). Thread-safe.
class StreamAccess {
 public:
  StreamAccess(const plan::Plan& plan, const Poller& poller) : plan_(plan), poller_(poller) {}

  base::Result<JetStreamApi*> api(const RaftGroupView& group);

  // Returns the response to an INFO request.
  base::Result<base::Json> info(const RaftGroupView& group);

  // Returns a trustworthy config and Raft group for a stream or consumer from a snapshot. Use it
  // before making a change with natsctl's privileges. Any client in the account can answer an INFO
  // request, so the result comes from the leader's monitoring data, which is cached per server and
  // account. Returns ErrorCode::timeout if the INFO response differs, meaning that it is forged or
  // newer. In that case, retry with a new StreamAccess.
  base::Result<base::Json> verified_info(const RaftGroupView& group);

  // Returns an error unless natsctl has a user in the group's account. The group must come from a
  // snapshot. The result is cached per stream; a success or a failed request is cached for the
  // whole account.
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

// Returns whether the servers can take a snapshot of the stream. Memory streams require 2.15 or
// later.
bool supports_backup(const RaftGroupView& stream, const Snapshot& now);

}  // namespace cluster
