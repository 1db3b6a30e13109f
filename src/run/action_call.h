// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/log.h"
#include "run/approval.h"
#include "run/provisions/provisions.h"
#include "run/step_runner.h"

namespace run {

// The context of an action, and the services that it refers to.
class StepRunner::ActionCall final : actions::RunServices {
 public:
  ActionCall(StepRunner& runner, const playbook::Step& step, const std::stop_token& stop)
      : context{.plan = runner.context_.plan,
                .step = step,
                .before = runner.recorder_.state().before,
                .executors = runner.context_.executors,
                .poller = runner.context_.poller,
                .clock = runner.context_.clock,
                .run = *this,
                .stop = stop,
                .run_id = runner.recorder_.run()},
        runner_(runner) {
    const auto& state = runner.recorder_.state();
    add_provisions(context, state);
    context.has_node_failed = state.phase_of(step.node) == NodePhase::recovering;
    context.is_on_trial = is_on_trial(state, step);
    context.add_note = [&runner](const std::string& note) {
      runner.attempt_.notes.push_back(note);
    };
    context.steps = &state.steps;
    context.run_directory = runner.recorder_.directory();
    context.found = &state.findings;
    context.canary = runner.context_.canary;
  }

  actions::Context context;

 private:
  StepResult wait_until_safe_to_stop() override {
    return runner_.wait_until_safe_to_stop(context.step, context.stop);
  }

  base::Result<void> expect_exit(const std::string& node) override {
    return runner_.exits_.expect_exit(node);
  }

  bool may_have_unexpected_restart() override {
    const auto& state = runner_.recorder_.state();
    return !runner_.exits_.update(context.poller.cached()) || !state.exits.empty() ||
           state.may_have_missed_exit;
  }

  void report_conditions(const std::vector<gates::ConditionResult>& results) override {
    runner_.report_conditions(context.step, results, gates::main_cause(results).text);
  }

  void record_findings(const findings::Findings& found) override {
    if (found.empty()) return;
    if (const auto recorded = record(FindingsRecorded{found}); !recorded)
      base::log::warn("{}", recorded.error().what);
  }

  base::Result<void> record_scaled(const actions::ScaledGroups& scaled) override {
    TRY(runner_.recorder_.record({.data = ReplicasRecorded{scaled}}));
    return runner_.guard_.before_effect(context.step);
  }

  base::Result<void> record_eviction_safety(bool is_safe, const std::string& text) override {
    return record(EvictionSafetyChanged{is_safe}, text);
  }

  actions::Disruptions& disruptions() override { return *runner_.context_.disruptions; }

  base::Result<void> record(EventData data, const std::string& text = {}) {
    const auto& step = context.step;
    return runner_.recorder_.record(
        {.step = step.id, .node = step.node, .text = text, .data = std::move(data)});
  }

  StepRunner& runner_;
};

}  // namespace run
