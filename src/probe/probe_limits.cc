// SPDX-License-Identifier: Apache-2.0
#include "probe/probe_limits.h"

#include <fmt/core.h>

namespace probe {

namespace {

std::string format_milliseconds(base::nanoseconds duration) {
  return base::format_duration(std::chrono::duration_cast<base::milliseconds>(duration));
}

}  // namespace

std::optional<std::string> find_probe_violation(const ProbeResult& result,
                                                const plan::Probe& limits,
                                                bool final) {
  const auto& handover = result.handover;
  if (handover.lost > limits.max_lost) {
    return fmt::format("{} of {} confirmed messages were lost", handover.lost, result.confirmed);
  }
  if (final && result.confirmed == 0) {
    return fmt::format("none of the {} messages sent was confirmed", result.sent);
  }
  if (final && handover.lost + result.unconfirmed() > limits.max_lost) {
    return fmt::format("{} of {} messages were never confirmed", result.unconfirmed(), result.sent);
  }
  if (handover.longest_gap > limits.max_gap) {
    return fmt::format(
        "test subscriber {} received nothing for {}, starting {} after the first message; "
        "probe.max_gap allows {}",
        handover.gap_subscriber,
        format_milliseconds(handover.longest_gap),
        format_milliseconds(handover.gap_start),
        format_milliseconds(limits.max_gap));
  }
  return std::nullopt;
}

}  // namespace probe
