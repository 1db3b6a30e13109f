// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/cluster_diagnosis.h"
#include "rules/behavior.h"

#include <fmt/core.h>

namespace checks {

findings::Findings check_consumers_ahead(const Input& input) {
  findings::Findings found;
  if (!rules::Behavior("resets-consumer-ahead").is_in(input.plan.release.version)) return found;
  for (const auto& [consumer, position, last_seq] : cluster::find_consumers_ahead(input.now)) {
    if (consumer.expected_replicas() > 1 || !is_restarted(input, consumer.leader()->node)) continue;
    found.push_back(cluster::kConsumerAhead.at(
        consumer.path(),
        fmt::format(
            "The consumer is at sequence {}, but its stream ends at {}.", position, last_seq),
        "Create the consumer again, so that it delivers these messages."));
  }
  return found;
}

}  // namespace checks
