// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace run {

// A cluster member's progress within a run. Recovery and rollback reset it to `pending`.
enum class NodePhase {
  pending,
  preparing,   // hooks are running and clients are moving; the server is still unchanged
  activated,   // the next start will use the new version or config
  restarting,  // a restart may have been requested, and its health gate has not passed yet
  verifying,   // checks and hooks remain; only a rollback stops the server again (invariant I23)
  done,
  recovering,    // the node failed and is being restored to its previous version
  rolling_back,  // the node is serving clients and is being rolled back
};

// Returns whether all changes to the member have been applied.
constexpr bool is_changed(NodePhase phase) {
  return phase == NodePhase::verifying || phase == NodePhase::done;
}

constexpr bool is_returning(NodePhase phase) {
  return phase == NodePhase::recovering || phase == NodePhase::rolling_back;
}

}  // namespace run
