// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "run/run_store.h"

namespace run {

// Fails with ErrorCode::invalid unless the operator alone controls the state directory, and the runs,
// locks, drafts and saved plans in it (base/ownership.h). They decide which commands natsctl runs.
base::Result<void> check_state_owner(const RunStore& store);

}  // namespace run
