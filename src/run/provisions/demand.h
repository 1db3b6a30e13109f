// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/run_state.h"

// Decides what a run needs of its provisions (provisions.h). No I/O.
namespace run {

struct Outcome;

struct Occasion {
  enum class Kind {
    step,   // `next` is about to be executed
    wait,   // for an approval, or while the run is on hold
    pause,  // with `outcome`
    end,    // before the last step, or after a rollback
  };

  Kind kind = Kind::step;
  const playbook::Step* next = nullptr;
  const Outcome* outcome = nullptr;
};

enum class Need { indifferent, wanted, unwanted };

struct ProvisionDemand {
  Need need = Need::indifferent;
  const playbook::Step* declaration = nullptr;  // that adds what is wanted, if the run has one
};

struct Demand {
  ProvisionDemand temp_node = {};
  ProvisionDemand extra_replicas = {};
};

Demand demand_of(const RunState& state, const Occasion& occasion);

}  // namespace run
