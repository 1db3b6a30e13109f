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

// The data needed to decide whether a server will have enough resources the next time it starts.
struct NextStart {
  const plan::Plan& plan;
  const plan::Node& node;
  const config::ServerConfig& config;  // the config on disk
  const cluster::Snapshot& now;
  const cluster::Sample& sample;  // the node's latest sample; must include /varz
  platform::Resources resources;
  // The disk space that the new release will occupy, if it shares a disk with the JetStream store.
  std::uint64_t release_bytes = 0;
  std::optional<nats::Version> release{};  // the version the server will start with
};

// Checks the node's current usage against the disk, memory and open file limits that will apply
// after a restart. No I/O.
findings::Findings check_resource_limits(const NextStart& next);

}  // namespace checks
