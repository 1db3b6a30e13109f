// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "plan/plan.h"
#include "probe/message_ledger.h"

#include <memory>
#include <string>
#include <vector>

// The traffic probe generates synthetic traffic to measure message loss and delivery gaps during a
// run. Publishers send numbered messages at a fixed rate, and subscribers count them.
//
// A message is confirmed once the server has answered a PING sent after it. A publisher resends
// unconfirmed messages on its next connection, pauses while too many are unconfirmed, and switches
// servers when its server enters lame duck mode.
//
// There are two kinds of subscribers. A handover subscriber listens on two servers at once and
// drops duplicates. When one server enters lame duck mode or goes down, the subscriber connects to
// a third before closing the old connection, so it should never lose a message. A plain subscriber
// has one connection with the library's default settings, like an ordinary application.
//
// Each server in the plan, including the temporary node, is the preferred ("home") server of one
// publisher and one handover subscriber. These clients connect to it whenever it is available, and
// return to it after a restart.
//
// Each of these clients has its own thread, in addition to the threads that libnats starts. Call
// start(), result() and finish() only from the thread that owns the probe.
namespace probe {

struct ProbeSettings {
  std::vector<plan::Address> servers;
  plan::Auth auth;
  int rate = 50;        // messages per second, total of all publishers
  int subscribers = 0;  // clients of each kind; 0 means one per server
  std::string subject;  // if empty, a unique subject is generated
};

// Returns the traffic probe settings for each cluster, skipping clusters in which a restart would
// leave no server running. Traffic between clusters is not probed: it depends on a single gateway
// or leaf node connection that closes when either server restarts, so some loss is expected even in
// a healthy upgrade.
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

  Gaps take_gaps();  // longest delivery gaps since the last call; thread-safe

  // Stops publishing and returns the final result. First waits up to five seconds for the servers
  // to confirm outstanding messages, and up to two more for the subscribers to receive them.
  ProbeResult finish();

 private:
  struct State;
  explicit TrafficProbe(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace probe
