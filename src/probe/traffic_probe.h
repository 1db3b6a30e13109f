// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "plan/plan.h"
#include "probe/message_ledger.h"

#include <memory>
#include <string>
#include <vector>

// Synthetic traffic that measures loss and gaps during a change. Publishers send numbered messages
// at a fixed rate and subscribers count them.
//
// A message is confirmed when the server has answered a PING sent after it. A publisher resends
// unconfirmed messages on its next connection, sends no new ones while a full window is
// unconfirmed, and leaves a server in lame duck mode.
//
// A handover subscriber is subscribed on two servers at once and drops duplicates. When one of them
// enters lame duck mode or is lost, it subscribes on a third one before it leaves: it must not lose
// any message. A plain subscriber has one connection with the library's defaults, like an
// ordinary application.
//
// Every server of the plan is the home of a publisher and a handover subscriber, including the
// temporary node once it listens. They connect there whenever it is available and return after a
// restart.
//
// Threads: one for each of these clients, in addition to libnats's. start(), result() and finish()
// must be called from the owner's thread.
namespace probe {

struct ProbeSettings {
  std::vector<plan::Address> servers;
  plan::Auth auth;
  int rate = 50;        // messages per second, total of all publishers
  int subscribers = 0;  // number of clients of each kind; 0: one per server
  std::string subject;  // empty: a unique subject
};

// Returns the settings of one probe for each cluster that still has a server available during a
// restart. Traffic between clusters is not probed: it depends on a single gateway or leaf node
// connection that closes when either server restarts, so losses would say nothing about the
// upgrade.
std::vector<ProbeSettings> probe_settings(const plan::Plan& plan);
ProbeSettings probe_settings(const plan::Plan& plan, const std::string& cluster);

class TrafficProbe {
 public:
  // Starts the probe. Blocks until all publishers and subscribers are connected, or returns the
  // first error.
  static base::Result<std::unique_ptr<TrafficProbe>> start(const ProbeSettings& settings,
                                                           base::Clock& clock);
  ~TrafficProbe();

  ProbeResult result() const;

  Gaps take_gaps();  // see MessageLedger; any thread may call it

  // Stops the traffic, waits up to five seconds for confirmations and then two for arrivals, and
  // returns the final result.
  ProbeResult finish();

 private:
  struct State;
  explicit TrafficProbe(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace probe
