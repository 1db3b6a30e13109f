// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/gateway/gateway_interest_sender.h"
#include "broker/gateway/gateway_session.h"

#include <memory>
#include <optional>
#include <set>
#include <string>

namespace broker {

// A gateway connection accepted from a remote cluster, used to receive that cluster's messages.
// Loop thread only.
class InboundGateway final : public GatewaySession {
 public:
  // Must be called on the worker's thread.
  static void make(Worker& worker, GatewayContext& context, Socket socket);

  std::optional<GatewayState> gateway_state() const override;
  void account_added(Account& account) override;

 private:
  InboundGateway(SessionParams params, GatewayContext& context);

  void start_handshake() override;
  void on_info(const nats::ServerInfo& info) override;
  void on_gateway_operation(const Operation& operation) override;
  void on_gateway_closed() override;

  bool is_authorized(const nats::RouteConnect& connect);
  void on_connect(const Operation& operation);
  void on_message(const Operation& operation);

  std::shared_ptr<GatewayInterestSender> interest_sender_;
  std::set<std::string, std::less<>> refused_;  // unknown accounts that were refused with A-
};

}  // namespace broker
