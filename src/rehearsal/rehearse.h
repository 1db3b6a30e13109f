// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/rehearsal_offer.h"
#include "commands/settings.h"
#include "rehearsal/running_sandbox.h"

#include <cstdint>
#include <string>

// `natsctl rehearse` upgrades a local copy of the cluster:
//
// 1. Check the plan against the running cluster or a snapshot file.
// 2. Validate the complete configs with each version, and start a sandbox with the cluster's versions, configs and streams.
// 3. Reload the sandbox if --config is given, and upgrade it to each version on the path, under core NATS and JetStream load.
// 4. Verify that the streams hold every acked message, and list what was not tested (invariant I22).
//
// A rehearsal fails on disruption or data loss, but not because the local host is slow.
namespace rehearsal {

// The command-line options of `natsctl rehearse`. An empty string means that the option was not
// given.
struct Options {
  commands::PlanSource source;
  std::string from_binary;  // binary of the currently running version
  std::string snapshot;     // snapshot file to use instead of the live cluster
  std::string config;       // changed configs, as for `natsctl reload --config`
  std::string manifests;    // rendered Kubernetes manifests, which replace `config` and the target
  std::uint64_t data_limit = kDefaultDataLimit;
  std::string deadline;  // a duration

  // Output paths for the reports.
  std::string junit;
  std::string summary;
  std::string html;
};

// Runs a rehearsal, prints its progress and result, and returns the exit code. Never modifies the
// real cluster.
int rehearse(const commands::Settings& settings, const Options& options);

// Runs the rehearsal offered at the `natsctl upgrade` prompt (see commands::Rehearse). The risks in
// `review` are accepted automatically for the sandbox only. Running an untrusted binary on this
// host still requires the operator's explicit acceptance.
commands::RehearsalResult rehearse_review(const commands::Session& session,
                                          const playbook::Playbook& playbook,
                                          const commands::Review& review);

}  // namespace rehearsal
