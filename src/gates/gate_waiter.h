// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "cluster/diagnosis.h"
#include "cluster/freshness.h"
#include "gates/conditions.h"
#include "gates/recovery_watch.h"

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace gates {

// The parameters of GateWaiter::wait(). Referenced objects must outlive the request.
struct GateRequest {
  const plan::Plan& plan;
  const playbook::Step& step;  // provides the gate
  const cluster::Baseline& before;
  bool temp_node_expected = false;
  std::stop_token stop = {};
  // An optional callback that receives the condition results after every poll, and the cause of
  // those that are not met.
  std::function<void(const std::vector<ConditionResult>&, const std::string& cause)> on_results =
      nullptr;
  // An optional check that runs before every poll. It returns the reason why the gate can no longer
  // pass, or an empty string to keep waiting.
  std::function<std::string()> find_failure = nullptr;
  // The time when natsctl last finished changing the cluster. Earlier samples do not count toward
  // the period for which the conditions must hold.
  std::optional<base::Time> last_change = {};
  // An optional watch through which the callbacks can follow a recovery. The gate updates it.
  RecoveryWatch* recovery = nullptr;
};

// The outcome of waiting at a health gate.
struct GateResult {
  enum class End { passed, timed_out, canceled, failed };

  End end = End::canceled;
  std::vector<ConditionResult> results = {};  // the latest result per condition and node
  base::nanoseconds took{};
  std::string failure = {};         // why the gate can no longer pass, if `failed`
  std::string store_recovery = {};  // describes a server that is still recovering its store
  bool has_progressed = false;      // a recovery has extended the timeout
  // The other servers whose faults explain why conditions are not met.
  std::vector<cluster::Diagnosis> faults = {};
  // A result with ConditionResult::blames_change has persisted while all peers were available.
  bool blames_change = false;

  // Returns why conditions are not met. A fault has no hint, since the summary gives its remedy.
  Cause cause() const;

  // Describes the outcome, e.g. "timed out after 2m: B: routes to A, expected routes to A, C".
  std::string sentence(const playbook::Gate& gate) const;

  // Returns success if the gate passed, ErrorCode::io if it can no longer pass, and otherwise
  // ErrorCode::timeout or ErrorCode::canceled.
  base::Result<void> status(const playbook::Gate& gate) const;
};

// Waits until all conditions of a health gate have held continuously for `stable_for`. Polls from
// before the wait also count, so an already stable cluster passes immediately. The wait fails when
// the gate times out, or as soon as a condition reports damage or `find_failure` returns a reason.
// The timeout counts only time in which no server makes progress (recovery_watch.h). A stable period
// that is in progress at the timeout may still complete.
//
// While it waits, the gate reuses large /jsz responses. It passes or times out only on data that it
// has just requested; see Condition::needs_fresh_jsz.
//
// Not thread-safe.
class GateWaiter {
 public:
  using Poll =
      std::function<cluster::Snapshot(const cluster::Freshness&)>;  // cluster::Poller::fetch()

  // A function that returns the monitoring data as it was at a given past time
  // (cluster::Poller::cached_at()).
  using SnapshotLookup = std::function<cluster::Snapshot(base::Time)>;

  GateWaiter(base::Clock& clock, Poll poll, SnapshotLookup recall = nullptr)
      : clock_(clock), poll_(std::move(poll)), recall_(std::move(recall)) {}

  GateResult wait(const GateRequest& request);

 private:
  class Wait;

  base::Clock& clock_;
  Poll poll_;
  SnapshotLookup recall_;
};

}  // namespace gates
