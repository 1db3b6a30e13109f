// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/accounts/account.h"
#include "broker/accounts/active_service_import.h"
#include "broker/dispatch/connection_handle.h"
#include "broker/dispatch/worker.h"
#include "broker/protocol/writer.h"

#include <string>
#include <string_view>

// A published message and its source. These are views, which are valid while the message is dispatched.
namespace broker {

// The requester, as disclosed to services of other accounts.
class Requester {
 public:
  virtual ~Requester() = default;

  // Returns the JSON of the Nats-Request-Info header, limited to `disclosure`.
  virtual std::string request_info(RequestorDetail disclosure) const = 0;
};

class MessageTrace;

// The source of a published message.
struct Publisher {
  const ConnectionHandle* from = nullptr;  // null: the server itself
  bool echo = true;                        // false: not delivered to `from`
  const Requester* requester = nullptr;    // null: nothing to disclose

  // The service import through which the message entered this account, and its publisher in the
  // previous account. Null: published in this account.
  const ActiveServiceImport* service_import = nullptr;
  const Publisher* previous = nullptr;

  MessageTrace* trace = nullptr;  // records trace events; null: not traced
};

// How a message arrived from another server.
struct RemoteOrigin {
  const ConnectionHandle& connection;  // the route, leaf connection or gateway
  std::string_view queues = {};        // queue groups to serve, separated by spaces
  std::string_view origin = {};  // for routes: the cluster of the leaf nodes that sent the message
};

// A message that is being delivered.
struct PublishContext {
  Worker& worker;
  Account& account;
  const OutgoingMessage& message;
  const Publisher& publisher;
  const RemoteOrigin* arrival = nullptr;  // null: published here or forwarded between accounts
};

}  // namespace broker
