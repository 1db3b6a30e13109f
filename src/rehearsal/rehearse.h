// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "rehearsal/running_sandbox.h"
#include "upgrade/rehearsal_offer.h"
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
//
// It fails on harm, and not because this host is slow.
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

// The upgrade::Rehearse of `natsctl upgrade`. The sandbox takes the risks of the review as accepted. The
// binaries that run on this host need the operator's own acceptances.
upgrade::RehearsalResult rehearse_review(const upgrade::Session& session,
                                         const playbook::Playbook& playbook,
                                         const upgrade::Review& review);

}  // namespace rehearsal
