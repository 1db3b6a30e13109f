// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "config/server_config.h"
#include "findings/finding.h"
#include "nats/version.h"
#include "plan/plan.h"
#include "platform/resources.h"

#include <cstdint>
#include <optional>

namespace checks {

// Data to decide whether a node has sufficient resources for its next start.
struct NextStart {
  const plan::Plan& plan;
  const plan::Node& node;
  const config::ServerConfig& config;  // the config on disk
  const cluster::Snapshot& now;
  const cluster::Sample& sample;  // the node's latest sample; must include /varz
  platform::Resources resources;
  // Disk space used by staging the release, if on the same disk as the store.
  std::uint64_t release_bytes = 0;
  std::optional<nats::Version> release{};  // the version the server will start with
};

// Checks the node's current usage against the disk, memory and open file limits that will apply
// after a restart. No I/O.
findings::Findings check_resource_limits(const NextStart& next);

}  // namespace checks
