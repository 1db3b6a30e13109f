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
#include <set>
#include <string>
#include <vector>

// JetStream API client. With the plan's `auth` credentials, it can access only that user's account,
// or the accounts covered by a credentials directory. It can access all accounts when connected to
// a temporary node that defines a natsctl user in each one (temp_node_access.h).
//
// Errors: `not_found` if the account has no such stream or consumer; `refused` if the server
// rejects the request; `timeout` or `io` if there is no response. Thread-safe.
// Source: nats-server server/jetstream_api.go;
// docs.nats.io/reference/reference-protocols/nats_api_reference
namespace cluster {

// Returns how many accounts natsctl works on at the same time. Each takes a socket. The result is
// 32, or less if the limit on open files is low.
std::size_t max_concurrent_accounts();

// Parses the response to a request on `subject`, and converts an API error as described above.
base::Result<base::Json> parse_api_response(const std::string& subject,
                                            const net::Message& response);

// Keeps up to max_concurrent_accounts() connections open, and closes the least recently used one to
// make room. A connection with a pending request or a subscription is never closed.
class JetStreamApi {
 public:
  // Connects to one of the servers.
  static base::Result<JetStreamApi> open(const std::vector<std::string>& servers,
                                         const plan::Auth& auth);

  // Returns a client for the accounts whose credentials are given. The first request for each
  // account opens a connection to one of `servers`.
  static JetStreamApi of_some_accounts(const std::vector<std::string>& servers,
                                       std::map<std::string, plan::Auth> credentials);

  // Returns a client that can access all accounts. The first request for each account opens a
  // connection to the temporary node.
  static JetStreamApi of_every_account(const SystemSettings& access);

  bool has_every_account() const { return access_.has_value(); }

  // Returns the IDs of the accounts that were passed to of_some_accounts().
  std::set<std::string> accounts_with_credentials() const;

  // Returns whether this client has credentials for the stream's account. Finding a stream with the
  // same name does not prove this, because names are unique only within an account.
  base::Result<bool> has(const RaftGroupView& stream);

  // Requests $JS.API.STREAM.<verb>.<stream>, or its equivalent for a consumer.
  base::Result<base::Json> request(const RaftGroupView& group,
                                   const std::string& verb,
                                   const base::Json& payload = {});

  // Requests the first message at or after each sequence, all at once. Returns them in the same
  // order, with null where the stream has no such message.
  base::Result<std::vector<base::Json>> next_messages(const RaftGroupView& stream,
                                                      const std::vector<std::uint64_t>& sequences);

  // Changes the replica count and preserves the rest of `config`, which must come from
  // StreamAccess::verified_info().
  base::Result<void> set_replicas(const RaftGroupView& group, base::Json config, int replicas);

  // Resends the acks for the messages from `first` up to the consumer's ack `floor`.
  base::Result<void> repeat_acknowledgments(const RaftGroupView& consumer,
                                            std::uint64_t first,
                                            const nats::SequencePair& floor);

  // Subscribes to `subject` in the given account. Calls `handler` on another thread for each
  // message, until this object is destroyed. The result tells whether the subscription still lasts,
  // and may outlive this object.
  base::Result<std::function<bool()>> subscribe(const std::string& account,
                                                const std::string& subject,
                                                std::function<void(const net::Message&)> handler);

  // Return all streams or consumers that the meta group has assigned, whether or not a running
  // server hosts them.
  base::Result<std::vector<std::string>> stream_names(const std::string& account);
  base::Result<std::vector<std::string>> consumer_names(const std::string& account,
                                                        const std::string& stream);

  // Returns the account's usage and limits.
  base::Result<base::Json> account_info(const std::string& account);

  // Returns the connection of an account, for transfers that take more than a request. It stays open
  // as long as the caller holds it.
  using Connection = std::shared_ptr<net::NatsConnection>;
  base::Result<Connection> connection_to(const std::string& account);

 private:
  JetStreamApi() = default;

  base::Result<net::ConnectSettings> settings_of(const std::string& account);
  void close_idle_connections();
  base::Result<std::vector<std::string>> list_names(const std::string& account,
                                                    const std::string& subject,
                                                    const char* field);
  base::Result<base::Json> send(const std::string& account,
                                const std::string& subject,
                                const base::Json& payload,
                                base::nanoseconds timeout);

  // If neither `access_` nor `credentials_` is set, a single connection serves every request.
  std::optional<SystemSettings> access_;
  std::map<std::string, plan::Auth> credentials_;                       // by account
  std::vector<std::string> servers_;                                    // used with credentials_
  std::unique_ptr<std::mutex> mutex_ = std::make_unique<std::mutex>();  // protects the rest
  std::optional<net::GeneratedCredentials> generated_;                  // used with access_
  std::vector<std::pair<std::string, Connection>> connections_;         // least recently used first
  std::vector<Connection> subscribed_;
  std::map<std::string, std::mutex> connecting_;  // by account; held while its connection opens
  std::size_t opening_ = 0;                       // connections that are not in `connections_` yet
};

}  // namespace cluster
