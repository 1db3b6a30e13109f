// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "parity/compare_clusters.h"

#include <functional>

// The test of the target: runs the same client operations on test servers of the running version and of
// the target, and compares the results. See README.md.
namespace parity {

extern const findings::Kind kTargetDiffers;
extern const findings::Kind kTargetCrashed;

// Returns whether a risk, given as "ID" or "ID:SUBJECT", is one of these two.
bool is_target_risk(const std::string& risk);

// Starts the servers, compares them, and stops them, even if the thread's WaitContext is canceled.
Report test_target(platform::TestServers& servers, const Request& request);

// Returns a function that calls test_target() for servers beside `member`. It does not use `executor`,
// so it can run on another thread.
std::function<Report()> prepare_test(platform::Executor& executor,
                                     const plan::Node& member,
                                     const Request& request);

// Interface for replacing the test in simulations (base/injected.h).
class Tester {
 public:
  virtual ~Tester() = default;
  virtual Report test(platform::Executor& executor, const Request& request) = 0;
};

// Returns the risks and notes of a report. No I/O.
findings::Findings findings_of(const Report& report, const platform::TestReleases& releases);

// Returns whether a server's last output blames its surroundings, such as a port that is in use.
bool blames_environment(std::string_view output);

}  // namespace parity
