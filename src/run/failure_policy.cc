// SPDX-License-Identifier: Apache-2.0
#include "run/failure_policy.h"

#include <fmt/core.h>

namespace run {

namespace {

constexpr auto names_of(StoreState) {
  return std::to_array<std::string_view>({"ready", "recovering", "unknown"});
}

constexpr auto names_of(StepState) {
  return std::to_array<std::string_view>(
      {"revertible", "applied", "untouchable", "all-or-nothing"});
}

using run::names_of;

template <class Enum>
std::string_view log_name(Enum value) {
  return names_of(value).at(static_cast<std::size_t>(value));
}

// A gate has already waited until progress stopped, and a pending request must not be sent twice.
bool is_worth_waiting(const Incident& incident) {
  return incident.is_disturbed && incident.evidence == Evidence::none && incident.is_repeatable &&
         !incident.has_waited && incident.progress != Progress::pending &&
         !incident.is_connection_lost;
}

// Returns whether the step's server must be reverted even if no rollback is requested. Its exit or
// its refusal is its own doing. A failed health check may be a symptom of a peer's fault.
bool blames_server(const Incident& incident) {
  if (incident.is_evidence_stored) return false;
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

// A rollback would disconnect clients again, which does not help those that are missing.
bool calls_for_rollback(const Incident& incident) {
  if (incident.has_faulty_peer) return false;
  if (blames_server(incident)) return incident.is_rollback_requested;
  const auto evidence = incident.evidence;
  if (incident.store != StoreState::ready || evidence == Evidence::inconclusive ||
      evidence == Evidence::clients_missing)
    return false;
  const bool is_confirmed = !incident.is_evidence_stored && (evidence == Evidence::cannot_rejoin ||
                                                             evidence == Evidence::regression);
  return incident.is_rollback_requested || (is_confirmed && incident.is_rollback_safe);
}

Response choose_response(const Incident& incident) {
  if (is_worth_waiting(incident)) return Response::wait;
  if (incident.is_connection_lost || incident.step == StepState::not_revertible)
    return Response::pause;
  if (incident.step == StepState::all_or_nothing) return Response::abort;

  const bool wants_rollback = calls_for_rollback(incident);
  const bool rolls_back = wants_rollback && incident.can_roll_back && !incident.is_aborting;
  const bool reverts =
      blames_server(incident) ||
      (wants_rollback && (incident.is_rollback_requested || incident.can_roll_back));
  if (reverts && incident.is_needed_for_quorum) return Response::pause;
  if (rolls_back) return Response::roll_back;
  // An untouched server has nothing to undo, and only a rollback stops a changed one again (I23).
  if (incident.phase && (*incident.phase == NodePhase::pending || is_changed(*incident.phase)))
    return Response::pause;
  if (reverts) return Response::revert;
  return incident.step == StepState::applied ? Response::pause : Response::back_out;
}

}  // namespace

Response response_to(const Incident& incident) {
  const auto response = choose_response(incident);
  const bool proceeds = response == Response::pause && incident.is_aborting &&
                        !incident.is_starting && !incident.is_connection_lost;
  return proceeds ? Response::proceed : response;
}

std::string describe_decision(const Incident& incident) {
  auto text = fmt::format("response={} evidence={} progress={} store={} step={}",
                          log_name(response_to(incident)),
                          log_name(incident.evidence),
                          log_name(incident.progress),
                          log_name(incident.store),
                          log_name(incident.step));
  const auto add = [&](bool applies, std::string_view name) {
    if (applies) text += fmt::format(" {}", name);
  };
  add(incident.phase == NodePhase::pending, "server_untouched");
  add(incident.phase && is_changed(*incident.phase), "server_changed");
  add(incident.is_rollback_requested, "rollback_requested");
  add(incident.is_rollback_safe, "rollback_safe");
  add(!incident.can_roll_back, "cannot_roll_back");
  add(incident.has_faulty_peer, "faulty_peer");
  add(incident.is_needed_for_quorum, "needed_for_quorum");
  add(incident.is_evidence_stored, "stored_evidence");
  add(incident.is_aborting, "aborting");
  add(incident.is_starting, "starting");
  add(incident.is_disturbed, "disturbed");
  add(incident.has_waited, "waited");
  add(!incident.is_repeatable, "not_repeatable");
  add(incident.is_connection_lost, "connection_lost");
  return text;
}

}  // namespace run
