// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/faults/verify/evidence.h"

#include <optional>
#include <string>
#include <vector>

namespace verify {

// An executed step according to a journal. A step of a killed natsctl ends when the run continues.
struct StepSpan {
  std::size_t run = 0;  // position in Evidence::runs
  std::string id;
  std::string action;
  std::string node;
  bool changes = false;
  bool recovery = false;
  bool failed = false;
  base::WallTime started;
  base::WallTime ended;

  bool covers(base::WallTime time) const { return started <= time && time <= ended; }
};

// Answers questions about the evidence: what ran, and what natsctl intended, at a given time.
class Timeline {
 public:
  explicit Timeline(const Evidence& evidence);

  const Evidence& evidence() const { return evidence_; }

  const plan::Plan& plan() const { return evidence_.plan; }

  const std::vector<StepSpan>& steps() const { return steps_; }

  // Members of the same cluster except `node`.
  std::vector<const plan::Node*> other_members(const std::string& node) const;
  std::vector<const ServerProcess*> processes_of(const std::string& node) const;

  // Returns when the process ended; nothing if it was running at the end.
  std::optional<base::WallTime> end_of(const ServerProcess& process) const;
  const ServerProcess* running(const std::string& node, base::WallTime time) const;

  // Returns the changing step of the node that was in progress; nullptr if there was none.
  const StepSpan* intent(const std::string& node, base::WallTime time) const;

  // Returns whether two servers had a route at any time of the period. Ignores routes that were
  // closed at once, which are duplicates or rejected.
  bool linked(const plan::Node& a,
              const plan::Node& b,
              base::WallTime from,
              base::WallTime until) const;

  // Returns a disturbance with this effect that lasted for the whole period.
  const Disturbance* disturbed(Disturbance::Effect effect,
                               const std::string& node,
                               base::WallTime from,
                               base::WallTime until) const;

  // Returns whether messages in flight may have been lost in the period for external reasons.
  bool lost_servers(base::WallTime from, base::WallTime until) const;

  // How long natsctl may need to notice a failure: the permitted age of a sample.
  base::nanoseconds notice_time() const;

 private:
  const Evidence& evidence_;
  std::vector<StepSpan> steps_;
};

std::string clock_time(base::WallTime time);  // UTC: "12:18:10.894"

}  // namespace verify
