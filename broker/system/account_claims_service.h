// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/event_loop.h"
#include "broker/server/resolvers.h"
#include "broker/system/services.h"

#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>

// Distribution of account JWTs through the system account: upload, lookup, and synchronization
// between servers with a JWT directory.
// Source: nats-server 2.10 server/accounts.go (DirAccResolver), server/events.go
// (accountClaimUpdate)
namespace broker {

// Handles "$SYS.REQ.ACCOUNT.<account>.CLAIMS.UPDATE" and "$SYS.ACCOUNT.<account>.CLAIMS.UPDATE" on
// a server without a JWT directory. Updates the account only if it is in use.
Reply update_claims(const ServiceContext& context, const ServiceRequest& request);

// Serves account JWT requests on a server with a directory resolver, and looks up missing JWTs on
// other servers.
//
// Threads: request handlers run on the system service thread. request_jwt() blocks and must not run
// on a worker. The other functions run on the control thread.
class AccountClaimsService {
 public:
  // Creates the service's subscriptions, so it must be constructed before the workers start.
  AccountClaimsService(const ServiceContext& context, std::shared_ptr<OperatorAccounts> trusted);
  ~AccountClaimsService();

  // Returns the directory resolver of `trusted`; nullptr if it uses another resolver.
  static DirResolver* dir_resolver_of(const OperatorAccounts* trusted);

  // Starts the periodic synchronization with other servers. Runs until stop().
  void start();
  void stop();

  // Returns true if the directory holds all accounts; false if it is a cache of requested ones.
  bool is_full() const { return resolver_.settings().kind == ResolverSettings::Kind::full; }

  Reply update(const ServiceRequest& request);      // ...ACCOUNT.<account>.CLAIMS.UPDATE
  Reply update_any(const ServiceRequest& request);  // $SYS.REQ.CLAIMS.UPDATE
  Reply list(const ServiceRequest& request);        // $SYS.REQ.CLAIMS.LIST
  Reply remove(const ServiceRequest& request);      // $SYS.REQ.CLAIMS.DELETE
  Reply look_up(const ServiceRequest& request);     // $SYS.REQ.ACCOUNT.<account>.CLAIMS.LOOKUP
  Reply pack(const ServiceRequest& request);        // $SYS.REQ.CLAIMS.PACK
  void merge(const std::string& packed);            // stores a response to a PACK request

 private:
  struct PendingLookup {
    std::size_t missing = 0;  // servers that have not responded
    bool answered = false;    // a server returned the JWT
    bool ended = false;       // a server returned the JWT, or all responded without it
    std::string token = {};
  };

  base::Result<std::string> request_jwt(const std::string& account);
  void on_response(const Received& message);
  void on_jwt_changed(const std::string& key);
  Reply store_claims(const AccountClaims& claims, const std::string& token);
  void publish(std::string subject, std::string reply, std::string body);
  void tick();
  void schedule_cleanup();
  void find_system_account();
  void poll_system_account();

  const ServiceContext context_;
  const std::shared_ptr<OperatorAccounts> trusted_;
  DirResolver& resolver_;
  const std::string prefix_;  // "$SYS._INBOX.4x8hK2."
  Timer sync_timer_;
  Timer cleanup_timer_;
  Timer system_account_timer_;
  std::mutex mutex_;
  std::condition_variable response_received_;
  std::map<std::string, PendingLookup> pending_lookups_;  // by reply subject; guarded by mutex_
  bool stopped_ = false;                                  // guarded by mutex_
};

}  // namespace broker
