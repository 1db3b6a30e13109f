// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/scoped_entry.h"
#include "plan/plan.h"

#include <functional>
#include <string>
#include <vector>

// Makes a change check the run's lease where it takes effect (invariant I41). A check in natsctl cannot
// do that, because a laptop may sleep between the check and the change. The lease also proves the
// target, since no other cluster holds it.
//
// A run publishes a fence for each RecordStore that holds its lease. A command on a host then reads
// that store first, and a patch of a StatefulSet is conditional on the version that has the lease.
// Thread-safe.
namespace platform {

struct Fence {
  std::string
      place;         // a host, as in Transport::host(), or a StatefulSet, as in RecordStore::name()
  std::string mark;  // the text that the store's document contains while the run holds the lease
  // How the host script reads the document: the privileges, and the verb with its words.
  plan::ExecutorSpec privileges = {};
  std::vector<std::string> verb = {};
  plan::fs::path directory = {};  // of the node; tells the stores of one host apart
};

using PublishedFence = base::ScopedEntry<Fence>;

// Calls `attempt`, which makes a change at `place`. It returns false instead if the fence's mark is
// missing there. The lease is then renewed, which tells a takeover from a lost copy, and the change is
// attempted once more. The fence is null if that place holds no lease, and base::confirm_lease()
// applies instead.
base::Result<void> change_under_lease(
    const std::string& place,
    const plan::fs::path& directory,
    const std::function<base::Result<bool>(const Fence* fence)>& attempt);

}  // namespace platform
