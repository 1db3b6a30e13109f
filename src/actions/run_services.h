// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/common/disruptions.h"
#include "actions/failure.h"
#include "actions/jetstream/scaled_group.h"
#include "findings/finding.h"
#include "gates/condition.h"

#include <string>
#include <vector>

namespace actions {

// What a run does for the action of its current step. Call it from the action's own thread.
class RunServices {
 public:
  virtual ~RunServices() = default;

  // Waits until fresh monitoring data shows that the step's server is safe to stop. Call this
  // immediately before stopping the server, because another server may have failed, or a stream may
  // have been placed on this server, since the last health gate. On failure, leave the server
  // running.
  virtual StepResult wait_until_safe_to_stop() = 0;

  // Call this before stopping a server without wait_until_safe_to_stop(). Otherwise, the run reports
  // its exit as unexpected.
  virtual base::Result<void> expect_exit(const std::string& node) = 0;

  // Returns whether a member has exited unexpectedly, as of the latest poll, or may have done so while
  // no natsctl was watching it.
  virtual bool may_have_unexpected_restart() = 0;

  // Reports the health conditions that the action is waiting for, as a health gate does.
  virtual void report_conditions(const std::vector<gates::ConditionResult>& results) = 0;

  // Journals findings that the operator should see but that do not stop the run, such as a leaf
  // node that did not reconnect. The report lists them, and the run summary counts them.
  virtual void record_findings(const findings::Findings& found) = 0;

  // Persists the list of temporarily scaled streams and consumers, both in the local journal and in
  // the run record stored in the cluster.
  virtual base::Result<void> record_scaled(const ScaledGroups& scaled) = 0;

  // Journals whether the step's server may be evicted now, with a sentence for the operator.
  virtual base::Result<void> record_eviction_safety(bool is_safe, const std::string& text) = 0;

  // Returns the object that sends all step-downs and disconnects. Any thread may call this.
  virtual Disruptions& disruptions() = 0;
};

// For actions on a temporary node or a sandbox, which need neither a journal nor a quorum. Refuses
// whatever would need one of them.
class OutsideRun : public RunServices {
 public:
  OutsideRun(const plan::Plan& plan, const playbook::Step& step) : plan_(plan), step_(step) {}

  StepResult wait_until_safe_to_stop() override;

  base::Result<void> expect_exit(const std::string&) override { return {}; }

  bool may_have_unexpected_restart() override { return true; }

  void report_conditions(const std::vector<gates::ConditionResult>&) override {}

  void record_findings(const findings::Findings&) override {}

  base::Result<void> record_scaled(const ScaledGroups&) override { return needs_run(); }

  base::Result<void> record_eviction_safety(bool, const std::string&) override {
    return needs_run();
  }

  Disruptions& disruptions() override { return disruptions_; }

 private:
  base::Error needs_run() const;

  const plan::Plan& plan_;
  const playbook::Step& step_;
  Disruptions disruptions_;
};

}  // namespace actions
