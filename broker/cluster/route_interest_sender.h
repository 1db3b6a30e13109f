// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/route_permissions.h"
#include "broker/cluster/route_pool.h"
#include "broker/dispatch/interest_registry.h"
#include "broker/dispatch/interest_sender.h"

#include <functional>

// Sends the interest of local clients and leaf nodes to one route: RS+ when interest in a subject
// starts or a queue group's size changes, RS- when the last subscriber is removed.
//
// Interest of clustered leaf nodes is sent with its origin, as LS+ and LS-, if the peer supports it
// ("lnoc"). A peer without "lnocu" (nats-server 2.10) ignores the origin in LS- and keeps one entry
// per subject. Interest of several origins is merged for such a peer, which would otherwise drop
// the entry when the first origin unsubscribes.
//
// Threads: on_interest() is thread-safe; everything else is loop thread only.
namespace broker {

class RouteInterestSender final : public InterestListener, public InterestSender {
 public:
  // `import`: the configured import permissions.
  RouteInterestSender(Worker& worker,
                      InterestRegistry& registry,
                      RoutePermission import,
                      SendFunction send);

  // Sends all interest of the accounts that this route carries, then every change. `peer_export`:
  // the peer's export permissions. Returns false if there was no interest to send.
  bool start(RoutePermission peer_export,
             InterestRegistry::Origins origins = InterestRegistry::Origins::merged,
             RouteAccounts accounts = {});

  // Applies changed export permissions of the peer. Sends interest that was not permitted before.
  void set_peer_export(const RoutePermission& peer_export);

  // Applies changed import permissions. Sends newly permitted interest and withdraws what is no
  // longer permitted.
  void set_import(const RoutePermission& import);

  // Changes the accounts that this route carries, and sends interest for the added accounts.
  // Interest for removed accounts is not withdrawn, because the peer clears it on its own.
  void set_accounts(RouteAccounts accounts);

  void stop();

  void on_interest(const Interest& interest) override;

 private:
  void send_all_except(const std::function<bool(const Interest&)>& is_sent);
  void append_if_allowed(const Interest& interest);
  void append(const Interest& interest);

  InterestRegistry& registry_;
  bool started_ = false;
  InterestRegistry::Origins origins_ = InterestRegistry::Origins::merged;
  RoutePermission import_;       // guarded by mutex_
  RoutePermission peer_export_;  // guarded by mutex_
  RouteAccounts accounts_;       // guarded by mutex_
};

}  // namespace broker
