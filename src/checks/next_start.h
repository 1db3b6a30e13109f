// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/preflight.h"
#include "nats/version.h"
#include "platform/resources.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace checks {

// Data to decide whether a node has sufficient resources for its next start.
struct NextStart {
  const plan::Plan& plan;
  const plan::Node& node;
  const nats::ConfigValue& config;  // the config on disk
  const cluster::Snapshot& now;
  const cluster::Sample& sample;  // of the node
  platform::Resources resources;
  // Disk space used by staging the release, if on the same disk as the store.
  std::uint64_t release_bytes = 0;
  std::optional<nats::Version> release{};  // the release of the next start
};

// Compares disk space, memory and open files with the node's current usage. Pure.
std::vector<Finding> check_next_start(const NextStart& next);

}  // namespace checks
