// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/workload.h"

// Migrates the annotations of format 0 (invariant I43). They had no history, and identified a change
// by the template revision and the resource versions of the mounted files. No I/O.
namespace controller {

// Only format 0 has this annotation.
inline constexpr const char* kLastGoodAnnotation = "natsctl/last-good-revision";

// Carries a refusal, a failure, a lockout and the loaded files over into the workload's status and
// history. Does nothing for later formats. The workload's sources, inputs and versions must be set.
void migrate_earlier_status(Workload& workload);

}  // namespace controller
