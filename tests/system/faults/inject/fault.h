// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "playbook/step.h"
#include "run/event.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace faults {

// A fault and the journal record at which it begins. The record is on disk then, and its effect has
// not started.
struct Fault {
  std::string kind;       // a row of fault_kinds()
  std::string node = {};  // the affected node; empty for faults of natsctl or of the gateways
  std::string_view event = run::StepStarted::kName;
  std::string step = {};          // empty: any event of that kind
  std::size_t later_records = 0;  // begins this many records after that event, whatever their kind

  std::string text() const;  // "server-killed B at step_started A/move-clients"
  bool operator==(const Fault&) const = default;
};

// Chooses the faults of a run, between one and three. The same seed and steps, in any order, result in the same
// faults. At most one of them takes a server away, and never the last one of a cluster. Pure.
std::vector<Fault> draw_faults(std::uint64_t seed,
                               const plan::Plan& plan,
                               const playbook::Steps& steps);

}  // namespace faults
