// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"

#include <functional>
#include <memory>

namespace platform {

// Creates the executor that a node's spec selects. Does no I/O.
std::unique_ptr<Executor> make_executor(const plan::Node& node);

// Returns a function that reads files from the host of the node's server.
std::function<base::Result<std::string>(const plan::fs::path&)> reader_for(const plan::Node& node);

}  // namespace platform
