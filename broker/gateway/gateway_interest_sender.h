// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/interest_registry.h"
#include "broker/dispatch/interest_sender.h"
#include "broker/gateway/gateway_interest.h"

#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

// Sends the interest of the local cluster (its clients, routes and leaf nodes) to one server of a
// remote cluster. Unlike on routes, the size of a queue group is not sent.
//
// Queue subscriptions are sent immediately. An account's non-queue subscriptions are sent as a
// complete list, between two INFO commands that mark its start and end, as soon as the account is
// known on this server. From then on, every change is sent.
// Source: nats-server server/gateway.go (gatewayUpdateSubInterest, sendSubsToGateway,
// gatewaySwitchAccountToSendAllSubs)
//
// Threads: on_change() is thread-safe; everything else is loop thread only.
namespace broker {

class GatewayInterestSender final : public ChangeListener, public InterestSender {
 public:
  // `cluster`: name of the local cluster.
  GatewayInterestSender(Worker& worker,
                        InterestRegistry& registry,
                        std::string cluster,
                        SendFunction send);

  void begin();
  bool send_all_interest(const Account& account);  // false: already sent
  void stop();

  std::vector<AccountInterest> accounts() const;  // accounts whose complete interest was sent

  void on_change(const InterestChange& change) override;

 private:
  using Key = std::pair<std::string, std::string>;  // subject, queue

  // Interest of the local cluster in one account.
  struct AccountEntry {
    std::string name;
    std::map<Key, std::int32_t> members;
    bool list_sent = false;  // the non-queue subscriptions have been sent
  };

  void append(const AccountEntry& entry, const Key& key, bool has_interest);
  std::string command(int number, const std::string& account) const;

  InterestRegistry& registry_;
  const std::string cluster_;
  bool listening_ = false;
  std::map<std::size_t, AccountEntry> entries_;  // by account index; guarded by mutex_
};

}  // namespace broker
