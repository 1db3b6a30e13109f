// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "platform/executor.h"

#include <string>

namespace checks {

// Tests the node's config with the staged release `version`. Returns the risk `config-untested` if
// the test is inconclusive. Fails if the release rejects the config, or if the test cannot run.
base::Result<findings::Findings> test_config(platform::Executor& executor,
                                             const plan::Node& node,
                                             const std::string& version);

}  // namespace checks
