// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/message_ledger.h"
#include "probe/probe_connection.h"
#include "probe/request_ledger.h"

namespace probe {

// Client with the library's defaults, like an ordinary application: subscribes, responds (on
// "SUBJECT.plain") and sends requests over one connection. See traffic_probe.h.
//
// Not thread-safe.
class PlainClient {
 public:
  // Without `requests` it neither responds nor sends requests.
  static base::Result<std::unique_ptr<PlainClient>> connect(const ServerList& servers,
                                                            base::Clock& clock,
                                                            MessageLedger& messages,
                                                            RequestLedger* requests);

  void send_request();

 private:
  explicit PlainClient(base::Clock& clock) : clock_(clock) {}

  base::Clock& clock_;
  std::string subject_;
  RequestLedger* requests_ = nullptr;
  int requester_ = 0;
  std::unique_ptr<net::NatsConnection> connection_;
};

}  // namespace probe
