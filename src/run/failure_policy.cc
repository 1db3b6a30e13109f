// SPDX-License-Identifier: Apache-2.0
#include "run/failure_policy.h"

#include <fmt/core.h>

namespace run {

namespace {

const char* log_name(Evidence value) {
  switch (value) {
    case Evidence::none:
      return "none";
    case Evidence::disturbed:
      return "disturbed";
    case Evidence::exited:
      return "exited";
    case Evidence::change_rejected:
      return "change-rejected";
    case Evidence::failed_health_check:
      return "failed-health-check";
    case Evidence::cannot_rejoin:
      return "cannot-rejoin";
    case Evidence::crashed:
      return "crashed";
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

const char* log_name(StepState value) {
  switch (value) {
    case StepState::revertible:
      return "revertible";
    case StepState::applied:
      return "applied";
    case StepState::not_revertible:
      return "untouchable";
    case StepState::all_or_nothing:
      return "all-or-nothing";
  }
  return "";
}

const char* log_name(Response value) {
  switch (value) {
    case Response::wait:
      return "wait";
    case Response::pause:
      return "pause";
    case Response::back_out:
      return "back-out";
    case Response::revert:
      return "revert";
    case Response::roll_back:
      return "roll-back";
    case Response::abort:
      return "abort";
  }
  return "";
}

// Returns whether the step's server must be reverted even if no rollback is requested. Its exit or
// its refusal is its own doing. A failed health check may be a symptom of a peer's fault.
bool blames_server(const Incident& incident) {
  const bool is_recovering = incident.store == StoreState::recovering;
  switch (incident.evidence) {
    case Evidence::exited:  // even if a supervisor has started the server again
      return true;
    case Evidence::change_rejected:
      return !is_recovering;
    case Evidence::failed_health_check:
      return !is_recovering && !incident.has_faulty_peer;
    default:
      return false;
  }
}

bool calls_for_rollback(const Incident& incident) {
  if (!incident.can_roll_back || incident.has_faulty_peer) return false;
  if (blames_server(incident)) return incident.is_rollback_requested;
  const auto evidence = incident.evidence;
  const bool is_confirmed = evidence == Evidence::cannot_rejoin || evidence == Evidence::regression;
  return incident.store == StoreState::ready && evidence != Evidence::inconclusive &&
         (incident.is_rollback_requested || (is_confirmed && incident.is_rollback_safe));
}

}  // namespace

Response response_to(const Incident& incident) {
  if (incident.evidence == Evidence::disturbed) return Response::wait;
  if (incident.step == StepState::not_revertible) return Response::pause;
  if (incident.step == StepState::all_or_nothing) return Response::abort;

  auto as_requested = incident;
  as_requested.can_roll_back = true;
  const bool reverts = blames_server(incident) ||
                       (incident.is_rollback_requested && calls_for_rollback(as_requested));
  const bool rolls_back = calls_for_rollback(incident);
  if (!reverts && !rolls_back)
    return incident.step == StepState::applied ? Response::pause : Response::back_out;
  if (incident.is_needed_for_quorum) return Response::pause;
  return rolls_back ? Response::roll_back : Response::revert;
}

std::string describe_decision(const Incident& incident) {
  return fmt::format(
      "response={} evidence={} store={} rollback_requested={} rollback_safe={} can_roll_back={} "
      "step={} faulty_peer={} needed_for_quorum={}",
      log_name(response_to(incident)),
      log_name(incident.evidence),
      log_name(incident.store),
      incident.is_rollback_requested,
      incident.is_rollback_safe,
      incident.can_roll_back,
      log_name(incident.step),
      incident.has_faulty_peer,
      incident.is_needed_for_quorum);
}

}  // namespace run
