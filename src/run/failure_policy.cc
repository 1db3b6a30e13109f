// SPDX-License-Identifier: Apache-2.0
#include "run/failure_policy.h"

#include <fmt/core.h>

namespace run {

namespace {

const char* log_name(Evidence value) {
  switch (value) {
    case Evidence::none:
      return "none";
    case Evidence::recovering:
      return "recovering";
    case Evidence::exited:
      return "exited";
    case Evidence::change_rejected:
      return "change-rejected";
    case Evidence::failed_health_check:
      return "failed-health-check";
    case Evidence::cannot_rejoin:
      return "cannot-rejoin";
    case Evidence::inconclusive:
      return "inconclusive";
    case Evidence::regression:
      return "regression";
  }
  return "";
}

const char* log_name(StoreState value) {
  switch (value) {
    case StoreState::ready:
      return "ready";
    case StoreState::recovering:
      return "recovering";
    case StoreState::unknown:
      return "unknown";
  }
  return "";
}

const char* log_name(Response value) {
  switch (value) {
    case Response::wait:
      return "wait";
    case Response::pause:
      return "pause";
    case Response::revert:
      return "revert";
    case Response::roll_back:
      return "roll-back";
  }
  return "";
}

}  // namespace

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
  return fmt::format("response={} evidence={} store={} rollback_requested={} rollback_safe={}",
                     log_name(response_to(incident)),
                     log_name(incident.evidence),
                     log_name(incident.store),
                     incident.is_rollback_requested,
                     incident.is_rollback_safe);
}

}  // namespace run
