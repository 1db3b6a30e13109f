// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "probe/probe_connection.h"
#include "probe/request_ledger.h"

namespace probe {

// Requests and replies of the traffic probe; see traffic_probe.h. Both clients connect to the next
// server before they leave one in lame duck mode, and return to their home server.

// Answers requests on "SUBJECT.ask" as a member of a queue group. Before it leaves a server, it
// stops accepting requests there and answers the pending ones.
//
// Not thread-safe.
class HandoverResponder {
 public:
  HandoverResponder(const ServerList& servers, base::Clock& clock, std::size_t home);

  base::Result<void> start();
  void maintain();  // must be called often; may block for two seconds when it leaves a server

 private:
  base::Result<void> respond_on(ProbeConnection link);

  std::string subject_;
  ServerSelector selector_;
  base::Clock& clock_;
  std::optional<ProbeConnection> link_;
  base::Time retry_at_ = {};
};

// Sends requests to the responders, one at a time, without retries.
//
// Not thread-safe.
class HandoverRequester {
 public:
  HandoverRequester(const ServerList& servers,
                    RequestLedger& ledger,
                    base::Clock& clock,
                    std::size_t home);

  // Connects and waits for the first response; returns the error otherwise.
  base::Result<void> start();

  void send_request();  // blocks until the response arrives or the request fails

 private:
  void switch_server();

  std::string subject_;
  RequestLedger& ledger_;
  ServerSelector selector_;
  base::Clock& clock_;
  int id_;
  std::optional<ProbeConnection> link_;
  std::optional<ProbeConnection> home_;  // connected; no responder is reachable there yet
};

// Timeout of each request of the probe.
inline constexpr base::nanoseconds kRequestTimeout = std::chrono::seconds(2);

// Sends one request over the connection and records the result in the ledger.
void send_and_record(net::NatsConnection& connection,
                     const std::string& subject,
                     RequestLedger& ledger,
                     int requester,
                     const base::Clock& clock);

}  // namespace probe
