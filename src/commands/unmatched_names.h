// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "commands/session.h"

namespace commands {

// Fails if a stream pattern or an excluded server of the plan file or the options matches nothing,
// because a misspelled name would leave the intended one unprotected. The error has one line for
// each name, which starts with its option or its position in the plan.
base::Result<void> verify_names_match(const Session& session, const cluster::Snapshot& now);

}  // namespace commands
