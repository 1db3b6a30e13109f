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

// Holds a JetStream API client for each JetStream domain. Each client is opened on first use.
// Thread-safe.
class StreamAccess {
 public:
  StreamAccess(const plan::Plan& plan, const Poller& poller) : plan_(plan), poller_(poller) {}

  base::Result<JetStreamApi*> api(const RaftGroupView& group);

  // Requests STREAM.INFO or CONSUMER.INFO for the group and returns the response.
  base::Result<base::Json> info(const RaftGroupView& group);

  // Returns the verified config and Raft group info of a stream or consumer found by polling. Call
  // this before making a change with natsctl's privileges. Any client in the account could forge an
  // INFO response, so the result is taken from the leader's monitoring data, which is cached per
  // server and account. Returns ErrorCode::timeout if the INFO response and the monitoring data
  // disagree, meaning that the response is forged or the cache is stale. In that case, retry with a
  // new StreamAccess.
  base::Result<base::Json> verified_info(const RaftGroupView& group);

  // Checks that natsctl has credentials for the account that owns `group`, which must come from a
  // cluster snapshot. Results are cached per stream. If the check succeeds or the request itself
  // fails, the result is also reused for the account's other streams.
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
