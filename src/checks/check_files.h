// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/preflight.h"
#include "platform/executor.h"

// Checks the files to which a config refers, where `nats-server -t` does not.
namespace checks {

// Reports directories that the next start of a plain process would not find: those of its log file
// and pid file, and that of its streams.
std::vector<Finding> check_directories(const plan::Node& node,
                                       platform::Executor& executor,
                                       const cluster::Sample& sample,
                                       const nats::ConfigValue& config);

}  // namespace checks
