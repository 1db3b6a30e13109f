// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/faults/verify/invariants.h"

#include <map>
#include <set>
#include <string>

// Handwritten journals and server logs for tests of the verification.
namespace fault_tests {

base::WallTime time_at(double second);

// An upgrade of the nodes A, B and C from 1.0 to 2.0, timed in seconds after an arbitrary time. The
// servers have been running with 1.0 since second 0.
class Scenario {
 public:
  Scenario();

  // Appends a line to the log of the node's current process.
  void log(const std::string& node, double second, const std::string& text);

  // The log of a server that starts and connects to the others.
  void start(const std::string& node, double second, const std::string& version);
  void drain(const std::string& node, double second);  // enters lame duck mode
  void exit(const std::string& node, double second);

  // Appends an event to the current journal.
  void event(run::EventData data, double second, const std::string& step = {});
  void begin_run(double second, const std::string& id = "first");

  // Both events of a step that changes its node.
  void step(const std::string& id, double from, double until);

  // Everything that a correct upgrade of a node does, from its drain to its start 6 s later.
  void upgrade(const std::string& node, double second);
  void finish(double second);  // with exit code 0

  void disturb(verify::Disturbance::Effect effect,
               const std::string& node,
               double from,
               double until);

  // Ends a natsctl process that has recorded the events since the previous one. Unless it succeeded,
  // it pauses the run and prints a command to continue after `summary`.
  verify::Invocation& exit_natsctl(double second, run::Reason reason, const std::string& summary);

  // Logs a response in the natsctl.log of the current process.
  void decide(double second, const std::string& response);

  // What the test's clients see.
  void outage(const std::string& stream, double from, double until);
  void starve_clients(double from, double until);

  // Returns the numbers of the violated invariants.
  std::set<int> violated() const;

  verify::Evidence evidence;

 private:
  std::map<std::string, std::string> logs_;
  std::map<std::string, int> pids_;
  std::string natsctl_log_;
  std::size_t earlier_events_ = 0;  // of the natsctl processes that have exited
};

}  // namespace fault_tests
