// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "gates/recovery_watch.h"

#include <optional>
#include <string>
#include <utility>

// The result of an action or a step. A failure carries everything that the failure policy
// (run/failure_policy.h) needs to know about it, and the code that observes a fact sets it.
namespace actions {

// What a failure shows about the change that a run rolls out (invariants I35 and I38).
enum class Evidence {
  none,                 // a timeout, or an error that says nothing about the change
  exited,               // the server exited before its change was complete
  change_rejected,      // the server or its platform refused to start or to load the config
  failed_health_check,  // see gates::GateResult::blames_change
  cannot_rejoin,        // see gates::Lag::cannot_rejoin()
  crashed,              // the server crashed after its change was complete
  clients_missing,      // applications have not reconnected
  inconclusive,         // applications fail or would fail, but not demonstrably due to the change
  regression,           // confirmed by canary analysis
  target_rejected,      // the target has failed its test on servers that are no members
};

// How far the step's action got.
enum class Progress {
  incomplete,    // it has not begun, or it gave up
  pending,       // it requested a change, which may still take effect
  start_failed,  // the server could not be started, or has exited since
  applied,       // it took effect, and the health gate failed
};

struct Failure {
  // A plain error is no evidence. There is no conversion back, so the compiler reports any function
  // that would drop the evidence.
  Failure(base::Error cause, Evidence shown = Evidence::none, std::string about = {})
      : error(std::move(cause)),
        evidence(shown),
        server(std::move(about)),
        progress(error.code == base::ErrorCode::inconclusive ? Progress::pending
                                                             : Progress::incomplete) {}

  bool is_canceled() const { return error.code == base::ErrorCode::canceled; }

  // Returns whether the step has stopped at a risk, so that no request has failed.
  bool needs_acceptance() const { return !error.risks.empty(); }

  base::Error error;
  Evidence evidence;
  std::string server;  // that the evidence is about; empty if it is not about one server
  Progress progress;
  bool has_waited = false;  // a health gate has already waited for as long as there was progress
  gates::Lag lag = {};      // of the server that was restarted last, when that gate ended
  bool has_missing_interest = false;  // a server was found to be unaware of subscriptions
  std::string provision = {};  // the ID of the step that failed to provide what this step needs
};

// Success or a Failure. Works with TRY, like base::Result<void>.
class [[nodiscard]] StepResult {
 public:
  StepResult() = default;

  StepResult(Failure failure) : failure_(std::move(failure)) {}

  StepResult(base::Error error) : failure_(std::move(error)) {}

  StepResult(base::Result<void> result) {
    if (!result) failure_ = std::move(result).error();
  }

  explicit operator bool() const noexcept { return !failure_; }

  void operator*() const noexcept {}

  const Failure& failure() const { return *failure_; }

  Failure& failure() { return *failure_; }

  Failure&& error() && { return std::move(*failure_); }  // for TRY

 private:
  std::optional<Failure> failure_;
};

// Returns `result`, with this evidence about `server` if it has failed. A timeout, a cancellation and
// an unknown outcome are never evidence.
StepResult with_evidence(base::Result<void> result,
                         Evidence evidence,
                         const std::string& server = {});

}  // namespace actions
