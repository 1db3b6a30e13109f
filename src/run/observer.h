// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/sample.h"
#include "run/event.h"

namespace run {

// Receives every event after it has been journaled. Cannot fail or influence the run.
class Observer {
 public:
  virtual ~Observer() = default;

  virtual void on_event(const Event& event) = 0;

  // Called several times per second while the run waits, with the latest snapshot for live views.
  // Not journaled.
  virtual void on_snapshot(const cluster::Snapshot& snapshot) = 0;
};

}  // namespace run
