// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rehearsal/running_sandbox.h"
#include "upgrade/review.h"
#include "upgrade/settings.h"

#include <cstdint>
#include <string>

// `natsctl rehearse` upgrades a copy of the cluster on this host:
//
// 1. It checks the plan against the running cluster, or against a snapshot file.
// 2. It starts a sandbox with the releases, configs and streams of the cluster.
// 3. It runs the steps of the upgrade there, under the traffic probe and JetStream clients. It
//    does so for each release on the path.
// 4. It compares the streams with what they have confirmed, and names what it could not test (I22).
namespace rehearsal {

// Empty strings stand for options that were not given.
struct Options {
  upgrade::PlanSource source;
  std::string from_binary;  // of the running release
  std::string snapshot;     // a file that replaces the access to the cluster
  std::uint64_t data_limit = kDefaultDataLimit;
  std::string deadline;  // a duration

  // The files for the reports.
  std::string junit;
  std::string summary;
  std::string html;
};

// Prints progress and the result, and returns the exit code. Only reads from the real cluster.
int rehearse(const upgrade::Settings& settings, const Options& options);

}  // namespace rehearsal
