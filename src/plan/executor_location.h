// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

namespace plan {

// Returns only the fields of `spec` that say where a server runs. The result has no commands, paths
// or privileges, so it may come from an untrusted source.
inline ExecutorSpec location_of(const ExecutorSpec& spec) {
  return {.type = spec.type,
          .host = spec.host,
          .container = spec.container,
          .pod = spec.pod,
          .copy_from = spec.copy_from};
}

}  // namespace plan
