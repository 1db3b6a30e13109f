// SPDX-License-Identifier: Apache-2.0
#include "run/failure_policy.h"

#include <array>

#include <fmt/core.h>

namespace run {

Response response_to(const Incident& incident) {
  const auto unless_rollback_requested = [&](Response response) {
    return incident.is_rollback_requested ? Response::roll_back : response;
  };
  switch (incident.evidence) {
    case Evidence::recovering:
      return Response::wait;
    case Evidence::inconclusive:
      return Response::pause;
    case Evidence::exited:  // even if a supervisor has started the server again
      return unless_rollback_requested(Response::revert);
    case Evidence::change_rejected:
    case Evidence::failed_health_check:
      if (incident.store == StoreState::recovering) return Response::pause;
      return unless_rollback_requested(Response::revert);
    case Evidence::cannot_rejoin:
    case Evidence::regression:
      if (incident.store == StoreState::ready && incident.is_rollback_safe)
        return Response::roll_back;
      break;
    case Evidence::none:
      break;
  }
  return incident.store == StoreState::ready ? unless_rollback_requested(Response::pause)
                                             : Response::pause;
}

std::string describe_decision(const Incident& incident) {
  constexpr std::array kEvidence = {"none",
                                    "recovering",
                                    "exited",
                                    "change-rejected",
                                    "failed-health-check",
                                    "cannot-rejoin",
                                    "inconclusive",
                                    "regression"};
  constexpr std::array kStoreStates = {"ready", "recovering", "unknown"};
  constexpr std::array kResponses = {"wait", "pause", "revert", "roll-back"};
  return fmt::format("response={} evidence={} store={} rollback_requested={} rollback_safe={}",
                     kResponses.at(static_cast<std::size_t>(response_to(incident))),
                     kEvidence.at(static_cast<std::size_t>(incident.evidence)),
                     kStoreStates.at(static_cast<std::size_t>(incident.store)),
                     incident.is_rollback_requested,
                     incident.is_rollback_safe);
}

}  // namespace run
