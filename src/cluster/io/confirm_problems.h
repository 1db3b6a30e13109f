// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/io/poller.h"

namespace cluster {

// Polls until `now` has no unconfirmed problem (cluster_diagnosis.h), or the wait is canceled. Returns
// the last snapshot, which for a healthy cluster is usually `now` itself.
Snapshot confirm_problems(Poller& poller, const plan::Plan& plan, Snapshot now);

}  // namespace cluster
