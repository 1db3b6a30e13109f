// SPDX-License-Identifier: Apache-2.0
#pragma once

// Exit codes of natsctl. Scripts and CI jobs depend on these numbers: they never change.
namespace run {

inline constexpr int kSuccess = 0;  // every node runs the target version and the cluster is healthy
inline constexpr int kInternalError = 1;
inline constexpr int kUsageError = 2;  // invalid arguments, plan or playbook
inline constexpr int kRefused = 3;     // nothing was changed
inline constexpr int kPaused = 4;      // waits for an operator
inline constexpr int kFailed = 5;      // a gate failed; the cluster serves, with two versions
inline constexpr int kRolledBack = 6;
inline constexpr int kManualIntervention = 7;  // recovery failed, too
inline constexpr int kLocked = 8;              // another run holds the lock
inline constexpr int kMessagesLost = 9;        // lost, or not confirmed in time
inline constexpr int kAborted = 10;
inline constexpr int kDrift = 11;  // the cluster no longer matches the plan
// A rehearsal succeeded, but not with the plan's releases, or without its change of the config.
inline constexpr int kOtherReleases = 12;
inline constexpr int kClientsMissing = 13;  // the run is complete, but clients have not reconnected
inline constexpr int kDeadlineExceeded = 124;
inline constexpr int kInterrupted = 130;  // at a safe point; resumable

}  // namespace run
