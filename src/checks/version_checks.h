// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check.h"

// The checks that compare the running releases with the plan's.
namespace checks {

// Checks that the plan's release is the change that the playbook requires.
findings::Findings check_release_change(const Input& input);

// Checks that a restart would not install another image than the plan's.
findings::Findings check_pending_release(const Input& input);

// Applies the compatibility rules (src/rules) to the change. Unless that is itself a rollback, it
// also applies them to the way back, and tests each config with the binary that runs now.
findings::Findings check_versions(const Input& input);

}  // namespace checks
