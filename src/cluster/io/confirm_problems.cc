// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/confirm_problems.h"

#include "base/wait.h"
#include "cluster/cluster_diagnosis.h"

namespace cluster {

Snapshot confirm_problems(Poller& poller, const plan::Plan& plan, Snapshot now) {
  if (!has_unconfirmed_problem(plan, now)) return now;
  static_cast<void>(base::wait_until({.timeout = kMaxElectionTime + std::chrono::seconds(2),
                                      .interval = std::chrono::milliseconds(500)},
                                     [&] {
                                       now = poller.fetch();
                                       return !has_unconfirmed_problem(plan, now);
                                     }));
  return now;
}

}  // namespace cluster
