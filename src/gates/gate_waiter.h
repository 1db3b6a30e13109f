// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "gates/conditions.h"

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace gates {

// One wait for a gate. Referenced objects must outlive it.
struct GateRequest {
  const plan::Plan& plan;
  const playbook::Step& step;  // provides the gate
  const cluster::Baseline& before;
  bool temp_node_expected = false;
  std::stop_token stop = {};
  // Called after every poll.
  std::function<void(const std::vector<ConditionResult>&)> on_results = nullptr;
  // Called before every poll. Returns the reason why the gate can no longer pass; empty if it can.
  std::function<std::string()> find_failure = nullptr;
  // The end of natsctl's last change, whose effects may show late. Earlier samples do not count.
  std::optional<base::Time> last_change = {};
};

// The outcome of a wait.
struct GateResult {
  enum class End { passed, timed_out, canceled, failed };

  End end = End::canceled;
  std::vector<ConditionResult> results = {};  // the latest of each condition and node
  base::nanoseconds took{};
  std::string failure = {};  // why the gate can no longer pass, if `failed`

  // "timed out after 2m: B: routes to A, expected routes to A, C"
  std::string sentence(const playbook::Gate& gate) const;

  // Errors: timeout; io if the gate can no longer pass; canceled.
  base::Result<void> status(const playbook::Gate& gate) const;
};

// Waits until all conditions of a gate have been met at every poll for `stable_for`; a poll at
// which one is not met restarts that period. Polls before the wait count, too, so a gate passes at
// once if its conditions have held meanwhile. The wait ends when the gate's timeout has passed, or at
// once when a condition reports damage or `find_failure`
// returns a reason. A stable period in progress at the timeout may still complete.
//
// Not thread-safe.
class GateWaiter {
 public:
  // Polls every node (cluster::Poller::poll_now); tests replace it.
  using Poll = std::function<cluster::Snapshot()>;

  // Returns the samples that were the latest at that time (cluster::Poller::latest_at).
  using Recall = std::function<cluster::Snapshot(base::Time)>;

  GateWaiter(base::Clock& clock, Poll poll, Recall recall = nullptr)
      : clock_(clock), poll_(std::move(poll)), recall_(std::move(recall)) {}

  GateResult wait(const GateRequest& request);

 private:
  base::Time met_since(const GateRequest& request, base::Time now) const;

  base::Clock& clock_;
  Poll poll_;
  Recall recall_;
  std::shared_ptr<cluster::RaftGroupCache> cache_ = std::make_shared<cluster::RaftGroupCache>();
};

}  // namespace gates
