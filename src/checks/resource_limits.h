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
  const cluster::Sample& sample;  // of the node, with /varz
  platform::Resources resources;
  // Disk space used by staging the release, if on the same disk as the store.
  std::uint64_t release_bytes = 0;
  std::optional<nats::Version> release{};  // the release of the next start
};

// Compares disk space, memory and open files with the node's current usage. Pure.
findings::Findings check_resource_limits(const NextStart& next);

}  // namespace checks
