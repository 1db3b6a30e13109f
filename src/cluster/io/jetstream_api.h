// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/result.h"
#include "cluster/io/system_account.h"
#include "cluster/raft_groups.h"
#include "net/nats_connection.h"
#include "plan/plan.h"

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

// JetStream API client. With the credentials of the plan's `auth` it sees the streams and consumers
// of that user's account only, or of those of a directory of credentials; through a temporary node that gives access (temp_node_access.h),
// those of every account.
//
// Errors: not_found if the account has no such stream or consumer; refused if the server rejects
// the request; timeout and io if there is no response. Thread-safe.
// Source: nats-server server/jetstream_api.go;
// docs.nats.io/reference/reference-protocols/nats_api_reference
namespace cluster {

class JetStreamApi {
 public:
  // Connects to one of the servers.
  static base::Result<JetStreamApi> open(const std::vector<std::string>& servers,
                                         const plan::Auth& auth);

  // Connects to one of the servers at the first request for each account that has a login.
  static JetStreamApi of_some_accounts(const std::vector<std::string>& servers,
                                       std::map<std::string, plan::Auth> logins);

  // Connects to the temporary node that gives access, at the first request for each account.
  static JetStreamApi of_every_account(const SystemSettings& access);

  bool has_every_account() const { return access_.has_value(); }

  // Returns whether this client has a user in the account of the stream. Another account may have a
  // stream with the same name.
  base::Result<bool> has(const RaftGroupView& stream);

  // Requests a leadership transfer. `to`: the new leader, which servers before 2.11 ignore; empty:
  // the servers choose one.
  base::Result<void> step_down(const RaftGroupView& group, const std::string& to = {});

  // Requests $JS.API.STREAM.<verb>.<stream>, or its equivalent for a consumer.
  base::Result<base::Json> request(const RaftGroupView& group,
                                   const std::string& verb,
                                   const base::Json& payload = {});

  // Changes the replica count. `config`: from StreamAccess::verified_info(). Its other settings are kept.
  base::Result<void> set_replicas(const RaftGroupView& group, base::Json config, int replicas);

  // Acknowledges the messages from `first` up to the consumer's ack `floor` once more.
  base::Result<void> repeat_acknowledgments(const RaftGroupView& consumer,
                                            std::uint64_t first,
                                            const nats::SequencePair& floor);

  // Calls `handler` on another thread for each message in the account, until this object is destroyed.
  base::Result<void> subscribe(const std::string& account,
                               const std::string& subject,
                               std::function<void(const net::Message&)> handler);

  // Returns all streams that the meta group has assigned, whether or not a server runs them.
  base::Result<std::vector<std::string>> stream_names(const std::string& account);

  // Returns the account's usage and limits.
  base::Result<base::Json> account_info(const std::string& account);

  // Passes a snapshot of the stream and its consumers to `write`, in pieces and on the calling
  // thread; an error of `write` ends it. The server first verifies the checksums of the messages.
  // Returns {"config": …, "state": …}. The caller must verify that the snapshot is complete. Each
  // call leaves a subscription until this object is destroyed.
  base::Result<base::Json> snapshot(
      const RaftGroupView& stream,
      const std::function<base::Result<void>(std::string_view)>& write,
      base::nanoseconds timeout);

 private:
  JetStreamApi() = default;

  base::Result<net::NatsConnection*> connection_to(const std::string& account);
  base::Result<base::Json> send(const std::string& account,
                                const std::string& subject,
                                const base::Json& payload,
                                base::nanoseconds timeout);

  // Without `access_` and `logins_`, one connection serves every request.
  std::optional<SystemSettings> access_;
  std::map<std::string, plan::Auth> logins_;                                 // by account
  std::vector<std::string> servers_;                                         // for these
  std::map<std::string, std::unique_ptr<net::NatsConnection>> connections_;  // by account
  std::unique_ptr<std::mutex> mutex_ = std::make_unique<std::mutex>();       // for connections_
};

}  // namespace cluster
