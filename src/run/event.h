// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/json.h"

#include <string>

// Events of a run. Each event is written to the journal before it is reported to anyone. The live
// view, reports, resume and rollback are folds over the events.
namespace run {

enum class EventKind {
  run_started,        // data: natsctl, plan text and digest, playbook, steps, user, host
  baseline_recorded,  // data: state of the nodes before their change
  order_changed,      // data: the remaining nodes in their new order; text: the reason
  replicas_recorded,  // data: original state of all scaled streams and consumers to be restored
  loss_recorded,  // data: lost, the messages that the traffic probe of this process has lost so far
  step_started,   // the intent, synced before the effect
  step_skipped,   // its effect was already present
  step_waiting,   // text: what the step waits for; data: the gate's condition results, if they
                  // changed
  step_finished,  // text: notes for the user, if any
  step_failed,    // text: the error
  recovery_started,
  recovery_finished,
  run_paused,       // text: the reason; continues with `natsctl resume`
  run_interrupted,  // at a safe point
  run_resumed,
  request_received,  // data: request, the control request "abort" or "rollback"
  run_finished,      // data: exit code
};

struct Event {
  std::uint64_t seq = 0;  // starts at 1, without gaps
  base::WallTime time = {};
  std::string run = {};  // run ID
  EventKind kind = EventKind::run_started;
  std::string step = {};  // step ID; empty: the run as a whole
  std::string node = {};
  std::string text = {};  // message for the user
  base::Json data = {};

  bool operator==(const Event&) const = default;
};

std::string name_of(EventKind kind);
base::Json to_json(const Event& event);
base::Result<Event> event_from_json(const base::Json& json);

}  // namespace run
